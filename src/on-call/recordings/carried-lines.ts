/**
 * Selects the lines that a recorder writes and those it repeats at the top of a new file, so that
 * each lock's latest state survives rotation.
 */
import { createLRU } from 'lru.min';
import type { ChangeKind } from '../watch/changes.ts';
import { recordedKey, type KeptChange, type KeptLockChange } from './recording-format.ts';

/** Changes that describe a lock's current grant or the end of its last one. */
const lastWords: ReadonlySet<ChangeKind> = new Set<ChangeKind>([
  'seen',
  'taken',
  'retaken',
  'rewritten',
  'handed-over',
  'freed',
]);

/** The limit on tracked locks. The least recently changed is evicted first. */
const maxLocks = 10_000;
/** Free locks have limits of their own, so that they never displace a held one. */
const maxFreeLocks = 1000;

interface Carried {
  /** The grant's line. */
  grant: string | undefined;
  /** The line of the renewal with the lowest remaining TTL. */
  renewal: string | undefined;
  lowestTtlMs: number;
}

export class CarriedLines {
  readonly #locks = createLRU<string, Carried>({ max: maxLocks });
  readonly #free = createLRU<string, string>({ max: maxFreeLocks });
  readonly #freeWithToken = createLRU<string, string>({ max: maxLocks });

  /**
   * Whether to record the change. Renewals are very frequent, so one is recorded only if it had
   * less TTL remaining than any earlier renewal of the grant.
   */
  isNews(change: KeptChange): boolean {
    if (change.kind !== 'renewed') return true;
    const carried = this.#locks.peek(recordedKey(change));
    return carried === undefined || change.lowestTtlMs < carried.lowestTtlMs;
  }

  keep(change: KeptLockChange, line: string): void {
    const key = recordedKey(change);
    const isGrant = lastWords.has(change.kind);
    if (!isGrant && change.kind !== 'renewed') return;
    const freed = this.#free.peek(key) ?? this.#freeWithToken.peek(key);
    this.#free.delete(key);
    this.#freeWithToken.delete(key);
    if (change.kind === 'freed') {
      this.#locks.delete(key);
      (change.oldFence === undefined ? this.#free : this.#freeWithToken).set(key, line);
      return;
    }
    const carried = {
      grant: isGrant ? line : (this.#locks.peek(key)?.grant ?? freed),
      renewal: change.kind === 'renewed' ? line : undefined,
      lowestTtlMs: change.kind === 'renewed' ? change.lowestTtlMs : Infinity,
    };
    this.#locks.set(key, carried);
  }

  /** Returns the lines to repeat. */
  lines(): readonly string[] {
    const lines = [...this.#locks.values()].flatMap(({ grant, renewal }) => [renewal, grant]);
    return [...lines, ...this.#free.values(), ...this.#freeWithToken.values()]
      .filter((line) => line !== undefined)
      .reverse();
  }
}
