/**
 * Which lines a recorder writes, and which it repeats at the top of a new file: the last word about
 * each lock, so that what is old and still true outlives the file that it stood in.
 */
import type { ChangeKind } from '../watch/changes.ts';
import { recordedKey, type KeptChange, type KeptLockChange } from './recording-format.ts';

/** The grant that a lock has, or the end of its last one. */
const lastWords: ReadonlySet<ChangeKind> = new Set<ChangeKind>([
  'seen',
  'taken',
  'retaken',
  'handed-over',
  'freed',
]);

/** Locks of which the last word is kept; the longest silent are forgotten first. */
const maxLocks = 10_000;

interface Carried {
  /** Line of the grant. */
  grant: string | undefined;
  /** Line of its renewal with the lowest TTL before it. */
  renewal: string | undefined;
  lowestTtlMs: number;
}

/** What one recorder remembers of its own lines. */
export class CarriedLines {
  readonly #locks = new Map<string, Carried>();

  /**
   * Whether the change is worth a line. Of the renewals of one grant only those are that came
   * later in their lease than any before: a lock is renewed a thousand times in a quiet night.
   */
  isNews(change: KeptChange): boolean {
    if (change.kind !== 'renewed') return true;
    const carried = this.#locks.get(recordedKey(change));
    return carried === undefined || change.lowestTtlMs < carried.lowestTtlMs;
  }

  keep(change: KeptLockChange, line: string): void {
    const key = recordedKey(change);
    const isGrant = lastWords.has(change.kind);
    if (!isGrant && change.kind !== 'renewed') return;
    const before = this.#locks.get(key);
    this.#locks.delete(key);
    this.#locks.set(key, {
      grant: isGrant ? line : before?.grant,
      renewal: change.kind === 'renewed' ? line : undefined,
      lowestTtlMs: change.kind === 'renewed' ? change.lowestTtlMs : Infinity,
    });
    for (const oldest of this.#locks.keys()) {
      if (this.#locks.size <= maxLocks) return;
      this.#locks.delete(oldest);
    }
  }

  /** Lines to repeat, the longest silent first. */
  lines(): readonly string[] {
    return [...this.#locks.values()].flatMap(({ grant, renewal }) =>
      [grant, renewal].filter((line) => line !== undefined),
    );
  }
}
