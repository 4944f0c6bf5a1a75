/**
 * Checks that each refusal of a read/write lock or semaphore had enough conflicting holders.
 * Definite holders explain almost all refusals. The rest depend on possible overlaps and lost
 * acquires, which requires a search for a valid order.
 */
import { grantSharing } from '../../locks/history/model/build-grants.ts';
import { count, type Findings } from './conclude.ts';
import type { IndexedLock, Operation } from '../../locks/history/model/history.ts';
import { IntervalList } from '../../locks/history/model/interval-list.ts';
import {
  isExplained,
  isInTheWay,
  type BlockedAcquire,
  type Share,
  type Stay,
} from './order-search.ts';
import {
  findCrowd,
  findIntrusion,
  permitLimit,
  sharedHolds,
} from '../../locks/history/model/shared-holds.ts';
import { bothSeqs } from '../../locks/history/model/witness.ts';

interface Refused extends BlockedAcquire {
  readonly operation: Operation;
}

/** @param refused acquires that were refused as busy */
export function judgeSharedRefusals(lock: IndexedLock, refused: readonly Operation[]): Findings {
  const refusals = refused.map((operation) => ({
    ...shareOf(operation),
    at: { from: operation.startNs, to: operation.replyNs },
    operation,
  }));
  const surelyOut = crowdOverTime(lock);
  const open = refusals.filter(
    // Intervals are closed, so touching counts as overlapping.
    (one) =>
      surelyOut.firstMeeting(one.at.from - 1, one.at.to + 1, (crowd) => isKeptOut(one, crowd)) ===
      undefined,
  );
  return {
    ...(open.length === 0 ? {} : searched(lock, open)),
    exercised: refusals.length,
    held: `${count(refusals.length, 'refusal')}, each while a conflicting holder may have had the lock`,
    idle: 'no acquire was refused',
  };
}

function searched(
  lock: IndexedLock,
  refusals: readonly Refused[],
): Pick<Findings, 'violation' | 'doubt'> {
  const holds = sharedHolds(lock, ({ endNs }) => endNs);
  const permits = holds.filter((hold) => hold.permits > 0);
  if (
    findIntrusion(holds) !== undefined ||
    findCrowd(permits, permitLimit(lock)).holds.length > 0
  ) {
    return {
      doubt: 'the recorded holders are inconsistent, so refused acquires cannot be checked',
    };
  }
  const stays = staysOf(lock);
  const inOrder = refusals.toSorted((a, b) => a.at.to - b.at.to);
  const all = isExplained(stays, inOrder);
  if (all === undefined) {
    return { doubt: `too many operations overlap to check ${refusals.length} refused acquires` };
  }
  return all ? {} : unexplained(lock, stays, inOrder);
}

/** Reports the first refusal that cannot be explained together with the earlier ones. */
function unexplained(
  lock: IndexedLock,
  stays: readonly Stay[],
  refusals: readonly Refused[],
): Pick<Findings, 'violation' | 'doubt'> {
  let [explained, not] = [0, refusals.length];
  while (not - explained > 1) {
    const middle = (explained + not) >> 1;
    const found = isExplained(stays, refusals.slice(0, middle));
    if (found === undefined) break;
    if (found) explained = middle;
    else not = middle;
  }
  const first = refusals[not - 1];
  if (first === undefined) return {};
  const { operation } = first;
  const note = `the acquire request of ${operation.invoke.worker} was refused although there was no conflicting holder`;
  const queued = lock.acquires.find((one) => one !== operation && waitedBeside(one, first));
  return queued === undefined
    ? { violation: { witness: bothSeqs(operation), note } }
    : {
        doubt: `possible violation: ${note}; this is correct only if ${queued.invoke.worker} was ahead in a queue`,
      };
}

/** Whether `one` was pending during the refusal and conflicts with it. */
function waitedBeside(one: Operation, wanted: Refused): boolean {
  const end = one.complete?.timeNs ?? Infinity;
  const together = one.startNs <= wanted.at.to && end >= wanted.at.from;
  return together && (wanted.limit < Infinity || isInTheWay([shareOf(one)], wanted));
}

function shareOf({ invoke }: Operation): Share {
  const { permits, limit } = grantSharing(invoke) ?? { permits: 0, limit: Infinity };
  return { identity: `${invoke.worker} ${invoke.owner ?? ''}`, permits, limit };
}

/** Grants, and acquires that may have been granted. */
function staysOf(lock: IndexedLock): readonly Stay[] {
  const limit = permitLimit(lock);
  const holds = sharedHolds(lock, ({ endNs }) => endNs);
  const known = lock.grants.map((grant, at) => ({
    identity: holds[at]?.identity ?? '',
    permits: grant.sharing?.permits ?? 0,
    limit,
    begin: { from: grant.startNs, to: grant.grantedNs },
    end: {
      from: grant.endNs,
      to: grant.release?.outcome === 'ok' ? grant.release.replyNs : Infinity,
    },
  }));
  // These acquires already became grants through a later confirm.
  const confirmed = new Set(lock.grants.map(({ owner, startNs }) => `${owner} ${startNs}`));
  const lost = lock.acquires.filter(
    ({ outcome, invoke, startNs }) =>
      outcome === 'unknown' && !confirmed.has(`${invoke.owner} ${startNs}`),
  );
  return [
    ...known,
    ...lost.map((one) => {
      const ever = { from: one.startNs, to: Infinity };
      return { ...shareOf(one), limit, begin: ever, end: ever };
    }),
  ];
}

/** Definite concurrent holders: the number of exclusive holders, and the permits of the rest. */
interface Crowd {
  readonly whole: number;
  readonly permits: number;
}

/** Like `isInTheWay`, but uses counts. Lists of thousands of holders would not fit in memory. */
function isKeptOut({ permits, limit }: Share, crowd: Crowd): boolean {
  if (permits === 0) return crowd.whole + crowd.permits > 0;
  return crowd.whole > 0 || crowd.permits + permits > limit;
}

/** Returns the holder counts for each interval between changes. */
function crowdOverTime(lock: IndexedLock): IntervalList<Crowd> {
  const holds = sharedHolds(lock, ({ endNs }) => endNs).filter((one) => one.endNs > one.startNs);
  const changes = holds
    .flatMap(({ startNs, endNs, permits }) => [
      { atNs: startNs, permits, by: 1 },
      { atNs: endNs, permits, by: -1 },
    ])
    .sort((a, b) => a.atNs - b.atNs);
  let [whole, out] = [0, 0];
  const stretches = changes.map(({ atNs, permits, by }, at) => {
    if (permits === 0) whole += by;
    else out += by * permits;
    return { from: atNs, to: changes[at + 1]?.atNs ?? Infinity, value: { whole, permits: out } };
  });
  return new IntervalList(stretches);
}
