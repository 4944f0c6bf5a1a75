/** Returns the keys of a test on one of the user's lock servers to an earlier state. */
import type { KeyLedger } from './key-ledger.ts';

interface SavedKey {
  /** That of the key while it has this content. */
  digest: string | undefined;
  readonly copy: Uint8Array;
}

export type KeySnapshot = ReadonlyMap<string, SavedKey>;

export class KeyRestorer {
  readonly ledger: KeyLedger;
  /** The counters that are never set back. */
  readonly keptCounters = new Set<string>();
  /** The keys that runs rely on being restored. */
  readonly #restored = new Set<string>();
  readonly #tokensCanEscape: () => boolean;

  /** @param tokensCanEscape whether the program can store a fencing token where no restore removes it */
  constructor(ledger: KeyLedger, tokensCanEscape: () => boolean) {
    this.ledger = ledger;
    this.#tokensCanEscape = tokensCanEscape;
  }

  /** The keys that a restore without a snapshot would delete, with their digests. */
  get deletable(): readonly [string, string][] {
    return [...this.ledger.ownKeys].flatMap(([key, { digest, mayCount }]) =>
      this.#isKept(key, mayCount) ? [] : [[key, digest]],
    );
  }

  /** Those that were restored for earlier runs, and that someone else has changed since. */
  get lostKeys(): readonly string[] {
    return [...this.#restored].filter((key) => this.ledger.isForeign(key));
  }

  /** @returns undefined if a key cannot be copied */
  snapshot(): Promise<KeySnapshot | undefined> {
    const { ledger } = this;
    return ledger.withCurrentKeys([], async () => {
      const saved = new Map<string, SavedKey>();
      for (const [key, { digest, expires }] of ledger.ownKeys) {
        const copy = await ledger.access.copy(key);
        if (copy === undefined) return undefined;
        // Each run must get the whole time to live.
        saved.set(key, { digest: expires ? undefined : digest, copy });
      }
      return saved;
    });
  }

  /** Deletes the keys of the test that the snapshot lacks. @returns false if a saved key was not written */
  restore(saved: KeySnapshot = new Map()): Promise<boolean> {
    const { ledger } = this;
    return ledger.withCurrentKeys([...saved.keys(), ...this.lostKeys], async () => {
      const own = ledger.ownKeys;
      // A node can exist only below its parent.
      const keys = [...new Set([...own.keys(), ...saved.keys()])].sort(
        (a, b) => a.length - b.length,
      );
      const changed = keys.filter((key) => {
        const { digest = '', mayCount = false } = own.get(key) ?? {};
        if (digest === saved.get(key)?.digest) return false;
        if (this.#isKept(key, mayCount)) this.keptCounters.add(key);
        return !this.keptCounters.has(key);
      });
      for (const key of changed.filter((one) => !saved.has(one)).reverse())
        if (await ledger.replace(key)) this.#restored.add(key);
      let isWhole = true;
      for (const key of changed) isWhole = (await this.#write(key, saved.get(key))) && isWhole;
      return isWhole;
    });
  }

  /** @returns false if the server refused it */
  async #write(key: string, saved: SavedKey | undefined): Promise<boolean> {
    if (saved === undefined) return true;
    this.#restored.add(key);
    if (!(await this.ledger.replace(key, saved.copy))) return this.ledger.isForeign(key);
    saved.digest &&= this.ledger.ownKeys.get(key)?.digest;
    return true;
  }

  /** The first decision about a key holds, so that all runs begin alike. */
  #isKept(key: string, mayCount: boolean): boolean {
    if (this.keptCounters.has(key)) return true;
    return mayCount && !this.#restored.has(key) && this.#tokensCanEscape();
  }
}
