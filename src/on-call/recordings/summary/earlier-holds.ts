/** Counts the holds that ended normally, for each lock and for each family of names. */
import { createLRU } from 'lru.min';
import type { EarlierHolds } from '../../../locks/model/recorded.ts';
import { withoutIds } from '../../watch/lock-groups.ts';
import { shortKey } from './keys.ts';

export interface EndedHolds {
  readonly count: number;
  /** Longest first. There are several, because a reader omits those that its release log explains. */
  readonly longest: readonly (readonly [heldMs: number, endedMs: number])[];
  readonly hasId?: true | undefined;
}

export interface ReleaseMoment {
  readonly lock: string;
  readonly atMs: number;
}

const maxLongest = 8;

export class EarlierHoldCounts {
  readonly #families = createLRU<string, EndedHolds>({ max: 2000 });
  /** Names with an ID have a limit of their own, so that they never displace a nightly job. */
  readonly #withIds = createLRU<string, EndedHolds>({ max: 1000 });

  constructor(entries: readonly (readonly [string, EndedHolds])[] = []) {
    for (const [key, ended] of entries)
      (ended.hasId ? this.#withIds : this.#families).set(key, ended);
  }

  add(name: string, heldMs: number, endedMs: number): void {
    const added = (before: EndedHolds | undefined): EndedHolds => ({
      count: (before?.count ?? 0) + 1,
      longest: [...(before?.longest ?? []), [heldMs, endedMs] as const]
        .sort(([a], [b]) => b - a)
        .slice(0, maxLongest),
    });
    const [own, family] = [shortKey(name), shortKey(withoutIds(name))];
    this.#families.set(family, added(this.#families.peek(family)));
    if (own !== family) this.#withIds.set(own, { ...added(this.#withIds.peek(own)), hasId: true });
  }

  /** Least recently changed first. */
  entries(): readonly (readonly [string, EndedHolds])[] {
    return [...this.#families.entries(), ...this.#withIds.entries()].reverse();
  }
}

/** With fewer holds of its own, a lock is compared with its family. */
const minOwnHolds = 5;
/** The recorder notices a release within this time of its entry in the log. */
const releaseSkewMs = 5000;

/** @param forced by the family of the released lock */
export function earlierHoldsOf(
  name: string,
  counts: ReadonlyMap<string, EndedHolds>,
  forced: ReadonlyMap<string, readonly ReleaseMoment[]>,
): EarlierHolds | undefined {
  const pattern = withoutIds(name);
  const releases = forced.get(pattern) ?? [];
  const own = withoutForced(
    counts.get(shortKey(name)),
    releases.filter(({ lock }) => lock === name),
  );
  if (pattern === name || (own?.count ?? 0) >= minOwnHolds) return own;
  const family = withoutForced(counts.get(shortKey(pattern)), releases);
  return family === undefined || family.count === own?.count ? own : { ...family, pattern };
}

function withoutForced(
  ended: EndedHolds | undefined,
  releases: readonly ReleaseMoment[],
): EarlierHolds | undefined {
  if (ended === undefined) return undefined;
  const left = [...ended.longest];
  for (const { atMs } of releases) {
    const index = left.findIndex(([, endedMs]) => Math.abs(endedMs - atMs) < releaseSkewMs);
    if (index >= 0) left.splice(index, 1);
  }
  const [longest] = left;
  const count = ended.count - ended.longest.length + left.length;
  return longest && { count, longestMs: longest[0] };
}
