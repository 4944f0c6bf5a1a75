/** Groups and selects locks by the worker that holds them. Pure. */
import { escapeRegExp } from '../../base/domain/glob.ts';
import { valueOf } from '../../base/domain/known.ts';
import { parseText, stringToText } from '../../base/domain/text.ts';
import { holdingSessions } from '../../locks/model/diagnosis.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import { workerOf } from '../reports/owners.ts';

/** Only whole words match, so that `worker-1` does not select the locks of `worker-10`. */
export function ownerTest(wanted: string | undefined): (lock: LockSnapshot) => boolean {
  if (wanted === undefined) return () => true;
  const spellings = [parseText(wanted), stringToText(wanted)].map(escapeRegExp).join('|');
  const expression = new RegExp(`(?<![\\p{L}\\d])(?:${spellings})(?![\\p{L}\\d])`, 'u');
  return (lock) =>
    holdingSessions(lock).has(wanted) ||
    (valueOf(lock.holders) ?? []).some((one) =>
      [one.owner, workerOf(one), valueOf(one.place)?.host, one.application].some(
        (text) => text !== undefined && expression.test(text),
      ),
    );
}

/** An owner's fourth lock loses as much as a lock that is a third as old. */
const pointsPerDoubling = 0.5;

/**
 * Lowers the score of each further lock of an owner, so that about equal locks alternate between owners.
 * @returns a function to call for each lock, the most suspicious first
 */
export function ownerTurns(): (worker: string | undefined, score: number) => number {
  const counts = new Map<string, number>();
  return (worker, score) => {
    if (worker === undefined) return score;
    const count = (counts.get(worker) ?? 0) + 1;
    counts.set(worker, count);
    return score - pointsPerDoubling * Math.log2(count);
  };
}

export function firstWorker({ holders }: LockSnapshot): string | undefined {
  const [first] = valueOf(holders) ?? [];
  return first && workerOf(first);
}

/** Most owners are random tokens. One that has many locks appears among the first of a scan. */
const maxCounted = 10_000;
const manyLocks = 10;

export class OwnerCounts {
  readonly #counts = new Map<string, number>();

  add({ holders }: LockSnapshot): void {
    for (const worker of new Set(valueOf(holders)?.map(workerOf))) {
      if (worker !== undefined && (this.#counts.size < maxCounted || this.#counts.has(worker)))
        this.#counts.set(worker, (this.#counts.get(worker) ?? 0) + 1);
    }
  }

  /** The owners with many locks, the greatest first. */
  many(): readonly { readonly owner: string; readonly locks: number }[] {
    return [...this.#counts]
      .filter(([, locks]) => locks >= manyLocks)
      .sort(([, a], [, b]) => b - a)
      .map(([owner, locks]) => ({ owner, locks }));
  }
}
