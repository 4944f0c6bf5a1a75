/** Groups and selects locks by the worker that holds them. Pure. */
import { escapeRegExp } from '../../base/domain/glob.ts';
import { valueOf } from '../../base/domain/known.ts';
import { parseText, stringToText } from '../../base/domain/text.ts';
import { holdingSessions } from '../../locks/model/diagnosis.ts';
import type { Holder } from '../../locks/model/holder.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import { withoutRandomParts, workerOf } from '../reports/owners.ts';

const maxSimilar = 5;

/**
 * Selects the locks of `--owner`, which may feed a deletion. `api-1` matches `api-1:4711` and `7@api-1`.
 * It does not match `admin-api-1`, `api-1-canary` or `api-1.eu`, which are only remembered as similar.
 */
export class OwnerSelection {
  readonly similar = new Set<string>();
  readonly #wanted: string;
  readonly #asName: RegExp;
  readonly #asWord: RegExp;

  constructor(wanted: string) {
    const spellings = [parseText(wanted), stringToText(wanted)].map(escapeRegExp).join('|');
    const between = (joined: string): RegExp =>
      new RegExp(`(?<![${joined}])(?:${spellings})(?![${joined}])`, 'u');
    this.#wanted = wanted;
    this.#asName = between(String.raw`\p{L}\d_.\-`);
    this.#asWord = between(String.raw`\p{L}\d`);
  }

  has(lock: LockSnapshot): boolean {
    const holders = valueOf(lock.holders) ?? [];
    const isNamed = (text: string): boolean =>
      this.#asName.test(text) || this.#asName.test(withoutRandomParts(text));
    if (holdingSessions(lock).has(this.#wanted) || holders.flatMap(namesOf).some(isNamed))
      return true;
    for (const holder of this.similar.size < maxSimilar ? holders : []) {
      const name = namesOf(holder).find((text) => this.#asWord.test(text));
      if (name !== undefined) this.similar.add(name);
    }
    return false;
  }
}

function namesOf(holder: Holder): readonly string[] {
  const names = [workerOf(holder), valueOf(holder.place)?.host, holder.application, holder.owner];
  return names.filter((name) => name !== undefined);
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
