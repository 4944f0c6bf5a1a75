/** Says whether the work that a lock blocked has resumed. A free lock alone does not show that. Pure. */
import { valueOf } from '../../base/domain/known.ts';
import { isWanted } from '../../locks/model/demand.ts';
import { demandOf } from '../../locks/model/holder.ts';
import { hasSignOfLife, seemsDead } from '../../locks/model/liveness.ts';
import type { LockDetail } from '../../locks/model/lock.ts';
import {
  retryingClients,
  type LockRequests,
  type SampledClient,
} from '../../locks/model/requests.ts';
import { clientSentence, clientWords } from '../reports/requests.ts';
import type { ReleasePlan } from './plan.ts';
import type { Expectation, Resumption, Verification } from './verify.ts';

export function expectationOf({ request, detail, sample }: ReleasePlan): Expectation {
  const isStated = request.holderStopped !== undefined && !hasSignOfLife(detail, sample);
  return {
    holdOwner: request.holdMs === undefined ? undefined : request.holdOwner,
    hasHolderStopped: isStated || seemsDead(detail, sample),
  };
}

/**
 * Leaves the verification unchanged if no client was known to need the lock.
 * @param after what a sample has seen since the release
 */
export function withResumption(
  before: LockDetail,
  read: Verification,
  after?: LockRequests,
): Verification {
  const seen = read.outcome === 'came-back' ? (sampledTakeover(before, after) ?? read) : read;
  // A record need not name its holder.
  const isTaken = seen.outcome === 'unknown' && waitingTaker(before, after) !== undefined;
  const isReleased = isTaken || releasedOutcomes.includes(seen.outcome);
  if (seen.stillBlocked !== undefined || !isReleased) return seen;
  const work = (after && sampledResumption(before, seen, after)) ?? resumptionOf(before, seen);
  return work === undefined ? seen : { ...seen, work };
}

const releasedOutcomes: readonly Verification['outcome'][] = ['free', 'taken-over', 'others-hold'];

/** A value that every holder writes cannot tell who has taken the lock, but a sample can. */
function sampledTakeover(
  before: LockDetail,
  after: LockRequests | undefined,
): Verification | undefined {
  const owner = before.ref.holder ?? valueOf(before.holders)?.[0]?.owner;
  const isWeak = before.notes.some(({ code }) => code === 'weak-owner');
  if (owner === undefined || !isWeak || waitingTaker(before, after)?.role !== 'attempts')
    return undefined;
  const note = `taken again with the value ${owner}, which is not unique`;
  return { outcome: 'taken-over', owner, higherFence: 'unknown', note };
}

function waitingTaker(
  { requests }: LockDetail,
  after: LockRequests | undefined,
): SampledClient | undefined {
  return retryingClients(requests).find((one) => after?.takers?.some((taker) => isAt(one, taker)));
}

function sampledResumption(
  before: LockDetail,
  { outcome }: Verification,
  after: LockRequests,
): Resumption | undefined {
  const { takers = [], sampledMs } = after;
  const waiter = waitingTaker(before, after);
  if (waiter !== undefined)
    return { state: 'resumed', text: `${clientWords(waiter)}, which was waiting, took the lock` };
  // Another holder of a shared lock writes to its record too.
  if (takers[0] !== undefined && before.mode === 'exclusive')
    return { state: 'resumed', text: `${takers[0]} took the lock` };
  const failing = retryingClients(after).find(
    ({ role, count }) => role === 'attempts' && count > 1,
  );
  if (failing === undefined || outcome === 'taken-over' || takers.length > 0) return undefined;
  return { state: 'failing', text: `clients still fail: ${clientSentence(failing, sampledMs)}` };
}

/** A client that connects for each attempt has a new port each time. */
function isAt({ address, connections }: SampledClient, other: string): boolean {
  return connections === undefined ? other === address : other.startsWith(`${address}:`);
}

function resumptionOf(before: LockDetail, seen: Verification): Resumption | undefined {
  const wasWanted = isWanted(before) && demandOf(before.waiters)?.isAmbiguous !== true;
  if (seen.outcome === 'taken-over' || (seen.outcome === 'free' && seen.takeovers !== undefined))
    return wasWanted ? takeover(before, seen) : unannouncedTakeover(before);
  if (before.recognition.convention === unknownLibrary)
    return {
      state: 'not-seen',
      text: 'the library is unknown, and work stays blocked if it also counts its holders in another key; check the application',
    };
  // The server hands a lock to the next in its queue, who can finish between two polls.
  if (!wasWanted || before.waiters.kind === 'exact') return undefined;
  return {
    state: 'not-seen',
    text: 'clients wanted the lock, but no new holder was seen; one may have finished between two reads, so check the application',
  };
}

/** The convention that removes one member of any collection. */
const unknownLibrary = 'member';

/** A script does not wait to see the clients that poll, and some leave no sign. */
function unannouncedTakeover({ waiters }: LockDetail): Resumption | undefined {
  return waiters.kind === 'exact'
    ? undefined
    : { state: 'resumed', text: 'a new holder took the lock' };
}

function takeover({ waiters, requests }: LockDetail, seen: Verification): Resumption {
  const owner = seen.outcome === 'taken-over' ? seen.owner : undefined;
  const queue = waiters.kind === 'exact' ? waiters.list : [];
  const waiting = [
    ...queue.map((one) => one.owner),
    ...retryingClients(requests).map((one) => one.session),
  ];
  const hasWaited = owner !== undefined && waiting.includes(owner);
  return {
    state: 'resumed',
    text: hasWaited
      ? `${owner}, which was waiting, now holds the lock`
      : 'clients were waiting, and a new holder took the lock',
  };
}
