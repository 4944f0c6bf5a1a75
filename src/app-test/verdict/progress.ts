/** The `progress` invariant: a lock that is no longer needed must reach the instance that waits for it. */
import { formatDuration } from '../../base/domain/duration.ts';
import { otherInstance } from '../../chaos/model/app-report.ts';
import type { TrialObservation } from '../record/observation.ts';
import type { RecordedViolation, TrialFacts } from '../record/trial.ts';
import { tolerateLine } from '../../chaos/model/app-faults.ts';
import { lagGuess } from './guess.ts';
import type { InvariantJudgement } from './invariant-judgement.ts';
import { codeText } from './outcomes.ts';
import type { Reference } from './reference.ts';
import {
  idledInQueue,
  lockNameOf,
  noProgress,
  sentBy,
  waitedThroughout,
  waiterOf,
} from './waits.ts';

/** A timeout that is due this soon after a release may have come first. */
const wakeUpMs = 2000;
/** A waiter that leaves a free lock unused for this share of a lease seems to have missed the release. */
const stalledLeases = 0.8;

export function judgeProgress(
  facts: TrialFacts,
  reference: Reference,
): readonly InvariantJudgement[] {
  const outcome = facts.result?.operations.B?.outcome;
  const endsAsUsual =
    outcome && reference.usual('B').some((one) => codeText(one.outcome) === codeText(outcome));
  return [judgeObservation(facts)].filter(
    ({ violation }) =>
      violation !== undefined && !(endsAsUsual && violation.cause?.code === 'failed-after-wait'),
  );
}

function judgeObservation(facts: TrialFacts): InvariantJudgement {
  const { observation } = facts;
  if (observation?.kind === 'handover') return judgeHandover(facts);
  if (observation?.kind === 'long-wait') return failureAfterWait(facts);
  if (observation?.kind === 'endless-wait') return endlessWait(observation, facts);
  return observation?.kind === 'kept-lock' ? keptLock(observation, facts) : {};
}

/** Whether B waited for a free lock: until it gave up, or for about a lease. */
function judgeHandover(facts: TrialFacts): InvariantJudgement {
  const holder = sentBy('A', facts);
  const freedMs = holder.findLast(({ lockEffect }) => lockEffect === 'release')?.atMs;
  if (freedMs === undefined) return unreleasedLock(facts);
  const waiter = waiterOf(facts);
  if (!holder.some(({ guarded }) => guarded)) return {};
  if (waitedThroughout(waiter, freedMs, freedMs + wakeUpMs)) return missedRelease(freedMs, facts);
  if (!idledInQueue(waiter, freedMs, freedMs + wakeUpMs)) return {};
  const { violation } = missedRelease(freedMs, facts);
  const claim = 'B missed the release, or had given up and was slow to leave the queue';
  return violation ? unlessIntended(violation, claim, facts) : {};
}

function missedRelease(freedMs: number, facts: TrialFacts): InvariantJudgement {
  const waiter = waiterOf(facts);
  const { leaseMs = Infinity, workMs = 0 } = facts.timing ?? {};
  const work = waiter.requests.find(({ guarded }) => guarded);
  const waitedMs = (work?.arrivedMs ?? waiter.endedMs ?? 0) - freedMs;
  const lock = lockNameOf(facts);
  const missed = (what: string): RecordedViolation =>
    noProgress(`B ${what} ${formatDuration(waitedMs)} after A had released ${lock}`, {
      code: 'missed-wakeup',
      text: `B went on waiting for ${lock} after A had released it.`,
    });
  if (work === undefined)
    return waiter.failed && waitedMs >= wakeUpMs
      ? { violation: missed('gave up'), guess: lagGuess(facts, waitedMs) }
      : {};
  return waitedMs > Math.max(stalledLeases * leaseMs, 2 * wakeUpMs) + workMs
    ? unlessIntended(missed('began its work'), 'B missed the release, or only backs off', facts)
    : {};
}

/**
 * Judges a job that never releases. If it is meant to run once per lease, the next job gives up. Here, the next
 * job waits.
 */
function unreleasedLock(facts: TrialFacts): InvariantJudgement {
  const isTaken = sentBy('B', facts).some(({ lockEffect }) => lockEffect === 'acquire');
  if (facts.timing?.outwaitsLock !== true || facts.instances?.A?.failed || !isTaken) return {};
  const lock = lockNameOf(facts);
  const violation = noProgress(`A had exited, but B got ${lock} only when its lease ended`, {
    code: 'unused-lock',
    text: `The job never releases ${lock}, so the next one waits for the whole lease.`,
  });
  return unlessIntended(violation, 'the job is meant to release its lock', facts);
}

function failureAfterWait(facts: TrialFacts): InvariantJudgement {
  const { failed, requests, failure = 'an error' } = waiterOf(facts);
  if (!failed || !requests.some(({ lockEffect }) => lockEffect === 'acquire')) return {};
  const lock = lockNameOf(facts);
  const violation = noProgress(`B acquired ${lock}, but failed (${failure})`, {
    code: 'failed-after-wait',
    text: `B waited for longer than a lease, and then failed although the server had granted it ${lock}.`,
  });
  return unlessIntended(violation, 'the lock client failed, or a deadline of B had passed', facts);
}

function unlessIntended(
  violation: RecordedViolation,
  claim: string,
  { fault }: TrialFacts,
): InvariantJudgement {
  const hint = `Correct the lock client. If it is meant to behave so, add to the file: ${tolerateLine(['progress'], fault)}`;
  return { violation, guess: { claim, hint } };
}

function endlessWait(
  { instance, forMs }: TrialObservation<'endless-wait'>,
  facts: TrialFacts,
): InvariantJudgement {
  const detail = `${instance} had neither begun its work nor given up after ${formatDuration(forMs)}`;
  const text = `${instance} went on waiting for ${lockNameOf(facts)}, although ${otherInstance(instance)} did not hold it.`;
  return {
    violation: noProgress(detail, { code: 'missed-wakeup', text }),
    guess: lagGuess(facts, forMs),
  };
}

function keptLock(
  { instance, lock, forMs }: TrialObservation<'kept-lock'>,
  facts: TrialFacts,
): InvariantJudgement {
  const detail = `${instance} still held ${lock} ${formatDuration(forMs)} after it had answered`;
  const text = `${instance} kept ${lock} alive after its work had ended, so no other instance could get it.`;
  return {
    violation: noProgress(detail, { code: 'unused-lock', text }),
    guess: lagGuess(facts, forMs),
  };
}
