/** Intervals in which a lock was definitely held, and a sweep that finds overlaps. */
import type { HistoryGrant, IndexedLock } from './history.ts';
import { IntervalList } from './interval-list.ts';
import { grantName, holdSeqs } from './witness.ts';

export interface Hold {
  /** Holds with the same identity have the same holder and never conflict. */
  readonly identity: string;
  readonly name: string;
  readonly startNs: number;
  readonly endNs: number;
  /** The events that prove the hold. The first proves its start. */
  readonly seqs: readonly number[];
}

/** The hold of one grant until `endNs`. */
export function holdOf(grant: HistoryGrant, endNs: number, identity = String(grant.index)): Hold {
  return {
    identity,
    name: grantName(grant),
    startNs: grant.grantedNs,
    endNs,
    seqs: holdSeqs(grant),
  };
}

/** The holds that a foreign renewal or release can affect. Shared holds end independently. */
export function exclusiveHolds(grants: readonly HistoryGrant[]): IntervalList<HistoryGrant> {
  const exclusive = grants.filter(({ sharing }) => sharing === undefined);
  return new IntervalList(
    exclusive.map((grant) => ({ from: grant.grantedNs, to: grant.endNs, value: grant })),
  );
}

/**
 * Checks in one pass for the common case that no holds overlap. `grants` must be in reply order. If
 * this returns false, `findOverlap` decides.
 */
export function areApart(grants: readonly HistoryGrant[]): boolean {
  let latestEndNs = -Infinity;
  for (const { grantedNs, endNs } of grants) {
    if (endNs <= grantedNs) continue;
    if (grantedNs < latestEndNs) return false;
    latestEndNs = endNs;
  }
  return true;
}

/**
 * Returns the first two overlapping holds with different identities, in start order. Ignores empty
 * holds (the lease expired before the reply). Holds that only touch do not overlap.
 */
export function findOverlap(holds: readonly Hold[]): readonly [Hold, Hold] | undefined {
  const sorted = holds
    .filter((hold) => hold.endNs > hold.startNs)
    .sort((a, b) => a.startNs - b.startNs);
  let open: readonly Hold[] = []; // the two that end last, of two identities
  for (const hold of sorted) {
    const other = open.find(
      ({ identity, endNs }) => identity !== hold.identity && hold.startNs < endNs,
    );
    if (other !== undefined) return [other, hold];
    open = longestTwo(open, hold);
  }
  return undefined;
}

/** Like `findOverlap`, for two holds that still overlap if either moves by up to `marginNs`. */
export function findOverlapBeyond(
  holds: readonly Hold[],
  marginNs: number,
): readonly [Hold, Hold] | undefined {
  if (marginNs === 0) return findOverlap(holds);
  const held = holds.filter((hold) => hold.endNs > hold.startNs);
  const notBegun = held.toSorted((a, b) => b.startNs - a.startNs);
  let open: readonly Hold[] = [];
  for (const hold of held.toSorted((a, b) => a.endNs - b.endNs)) {
    for (let next = notBegun.at(-1); next !== undefined; next = notBegun.at(-1)) {
      if (next.startNs + marginNs >= hold.endNs) break;
      open = longestTwo(open, next);
      notBegun.pop();
    }
    const other = open.find(
      ({ identity, endNs }) => identity !== hold.identity && hold.startNs + marginNs < endNs,
    );
    if (other !== undefined) return other.startNs <= hold.startNs ? [other, hold] : [hold, other];
  }
  return undefined;
}

/** The parts of the holds that remain if each clock is wrong by half of `marginNs`. */
export function narrowHolds<Item extends Hold>(
  holds: readonly Item[],
  marginNs: number,
): readonly Item[] {
  if (marginNs === 0) return holds;
  const halfNs = marginNs / 2;
  return holds
    .map((hold) => ({ ...hold, startNs: hold.startNs + halfNs, endNs: hold.endNs - halfNs }))
    .filter((hold) => hold.endNs > hold.startNs);
}

/** Keeps the two latest-ending holds with distinct identities. Only they matter to later holds. */
export function longestTwo<Item extends Hold>(open: readonly Item[], hold: Item): readonly Item[] {
  const same = open.find(({ identity }) => identity === hold.identity);
  if (same !== undefined && same.endNs >= hold.endNs) return open;
  return [...open.filter((one) => one !== same), hold]
    .sort((a, b) => b.endNs - a.endNs)
    .slice(0, 2);
}

/**
 * Returns the holds that observers saw on the service. An observer reads sequentially, so a record
 * seen repeatedly existed from the first read to the second-to-last. The last read may have been
 * served at any time after that.
 */
export function sightings(lock: IndexedLock): readonly Hold[] {
  const open = new Map<string, Hold & { lastNs: number }>();
  const done: Hold[] = [];
  for (const fact of lock.observations) {
    if (fact.fact !== 'lock-state') continue;
    const at = fact.timeNs;
    const seen = open.get(fact.process);
    const identity = fact.absent === true ? undefined : recordIdentity(fact.owner, fact.fence);
    if (seen !== undefined && seen.identity === identity) {
      open.set(fact.process, { ...seen, endNs: seen.lastNs, lastNs: at });
      continue;
    }
    if (seen !== undefined) done.push(seen);
    open.delete(fact.process);
    if (identity === undefined) continue;
    const name = `the record of ${fact.owner ?? '?'}`;
    open.set(fact.process, {
      identity,
      name,
      startNs: at,
      endNs: at,
      lastNs: at,
      seqs: [fact.seq],
    });
  }
  return [...done, ...open.values()];
}

/** Identifies a record by owner and token. Returns undefined if the owner is unknown. */
export function recordIdentity(
  owner: string | undefined,
  fence: bigint | undefined,
): string | undefined {
  return owner === undefined ? undefined : `${fence ?? ''} ${owner}`;
}
