/** What the record of a trial shows about the built-in invariants. */
import { formatDuration } from '../../base/domain/duration.ts';
import type { BuiltInInvariant } from '../../chaos/model/app-report.ts';
import {
  databaseLock,
  testedLock,
  type RecordedViolation,
  type TrialFacts,
} from '../record/trial.ts';
import type { TrialObservation } from '../record/observation.ts';
import { requestedLeaseMs } from '../record/requested-lease.ts';
import { lagGuess, type Guess } from './guess.ts';
import type { InvariantJudgement } from './invariant-judgement.ts';
import { endedMutualWait } from './observations.ts';
import { refusedRenewals } from './renewals.ts';

/** A deadline in the value of a lock is rounded up. */
const leaseTolerance = 1.02;

export function leaseViolations({
  grants,
  maxLeaseMs = Infinity,
}: TrialFacts): readonly RecordedViolation[] {
  const grant = grants.find(
    ({ expires, leaseMs = expires === true ? 0 : Infinity }) =>
      leaseMs > maxLeaseMs * leaseTolerance,
  );
  if (grant === undefined) return [];
  const { instance, name, leaseMs, fromMs } = grant;
  const lease = leaseMs && `a lease of ${formatDuration(requestedLeaseMs(leaseMs))}`;
  const text = `If ${instance} dies, no other instance can take the lock until its lease ends.`;
  return [
    {
      invariant: 'lock-expires',
      kind: 'lock',
      detail: `${name} had ${lease ?? 'no expiry'}, but lock.maxLease is ${formatDuration(maxLeaseMs)}`,
      atMs: fromMs,
      cause: { code: 'lease-too-long', text },
    },
  ];
}

/**
 * A lock that stays behind after an error is a violation if it outlasts the limit in the file, has no
 * expiry, or is kept alive for longer than its lease. Otherwise it is a warning.
 */
export function judgeSkippedRelease(facts: TrialFacts): InvariantJudgement {
  const { observation, timing } = facts;
  if (observation?.kind !== 'skipped-release') return {};
  const { lock, after, leftMs, heldMs } = observation;
  const text = `A did not release the lock after ${after} failed.`;
  if (!staysTooLong(observation, timing)) {
    const remedy =
      timing?.maxLeftBehindMs === undefined
        ? '. To make that a violation, set lock.releaseWithin'
        : '';
    return {
      warning: `A did not release ${lock} after an error, so others must wait for its lease${remedy}`,
    };
  }
  const left = leftMs === undefined ? 'without an expiry' : `for ${formatDuration(leftMs)}`;
  const detail =
    heldMs === undefined
      ? `A left ${lock} behind ${left}`
      : `A still held ${lock} ${formatDuration(heldMs)} after the error`;
  const cause = { code: 'release-skipped', text } as const;
  return {
    violation: { invariant: 'lock-released', kind: 'lock', detail, cause },
    guess: lagGuess(facts, heldMs ?? Infinity),
  };
}

function staysTooLong(
  { leftMs, heldMs }: TrialObservation<'skipped-release'>,
  timing: TrialFacts['timing'],
): boolean {
  const { maxLeftBehindMs: limitMs, leaseMs = Infinity } = timing ?? {};
  if (leftMs === undefined) return true;
  return heldMs === undefined ? leftMs > (limitMs ?? Infinity) : heldMs >= (limitMs ?? leaseMs);
}

export function judgeOrphanedLock(facts: TrialFacts): InvariantJudgement {
  if (facts.observation?.kind !== 'orphaned-lock') return {};
  const { lock, forMs } = facts.observation;
  const detail = `A kept ${lock} alive for ${formatDuration(forMs)} after the lost reply, and neither used nor released it`;
  return {
    violation: { invariant: 'lock-expires', kind: 'lock', detail },
    guess: lagGuess(facts, forMs),
  };
}

/** A deadlock that no server has reported is a wait that was watched for at least half of `app.timeout`. */
export function judgeObserved(violation: RecordedViolation, facts: TrialFacts): InvariantJudgement {
  const isWatched = violation.invariant === 'no-deadlock' && violation.atMs === undefined;
  const watchedMs = (facts.timing?.timeoutMs ?? Infinity) / 2;
  const guess = isWatched ? lagGuess(facts, watchedMs) : sharedHostGuess(violation, facts);
  return { violation, guess };
}

/** A and B run on one machine, so an owner that differs between hosts is the same for both. */
function sharedHostGuess(
  { kind, atMs }: RecordedViolation,
  { lockObservations = [] }: TrialFacts,
): Guess | undefined {
  const seen = lockObservations.find((one) => one.kind === 'foreign-write' && one.atMs === atMs);
  if (kind !== 'lock' || seen?.kind !== 'foreign-write' || !seen.ownerIsHostName) return undefined;
  return {
    claim:
      'two of your instances share a host name, as A and B do: that name is the owner of the lock',
    hint: 'Give each process an owner of its own, such as a UUID. In ShedLock, pass it to withLockedByValue.',
  };
}

/** A mutual wait that ends is no deadlock if both instances then succeed, as after a back-off. */
export function judgeMutualWait(facts: TrialFacts): InvariantJudgement {
  const [mutualWait, instances] = [endedMutualWait(facts), facts.instances ?? {}];
  if (mutualWait === undefined) return {};
  return Object.values(instances).some(({ failed }) => failed)
    ? { violation: mutualWait }
    : { warning: `${mutualWait.detail}. One of them gave way, and neither failed` };
}

/**
 * Whether an instance removed a lock whose lease was still valid, which no timeout or late timer excuses. A
 * lease that fencepost has prolonged does not count, because the clients do not know about that.
 */
export function takesLiveLock(
  { invariant, atMs = Infinity }: RecordedViolation,
  { schedule, grants }: TrialFacts,
): boolean {
  return (
    invariant === 'no-foreign-release' &&
    !schedule.some(({ type }) => type === 'prolong') &&
    grants.every(
      ({ expires, end, toMs = 0 }) => expires === true && (end !== 'expired' || toMs > atMs),
    )
  );
}

/** The invariants that a trial which ran to its end could have violated. */
export function exercisedInvariants(
  { requests, grants, events, checked, maxLeaseMs, sharesOwner = false }: TrialFacts,
  renewals: readonly string[],
): readonly string[] {
  const busy = requests.filter(({ busyLock, sentMs }) => busyLock && sentMs !== undefined);
  const waited = events.some(
    ({ kind, text }) => kind === 'blocked' && [testedLock, databaseLock].includes(text),
  );
  const builtIn: Partial<Record<BuiltInInvariant, boolean>> = {
    'no-foreign-release': !sharesOwner && busy.some(({ writes }) => writes),
    'no-foreign-renewal':
      !sharesOwner && busy.some(({ signature }) => renewals.includes(signature)),
    'lock-expires': maxLeaseMs !== undefined && grants.length > 0,
    'no-deadlock': waited || busy.length > 0,
    'no-effect-without-grant': busy.length > 0 && requests.some(({ guarded }) => guarded),
    'no-work-after-known-loss': refusedRenewals(requests, renewals).some(({ signature }) =>
      renewals.includes(signature),
    ),
  };
  return [...checked, ...Object.entries(builtIn).flatMap(([name, is]) => (is ? name : []))];
}
