/** Compares how long B waited for a busy lock with `lock.waitTimeout`. */
import { formatDuration } from '../../base/domain/duration.ts';
import type { TrialFacts } from '../record/trial.ts';
import { lagGuess } from './guess.ts';
import type { InvariantJudgement } from './invariant-judgement.ts';
import { lastWaitedMs, lockNameOf, noProgress, waiterOf } from './waits.ts';

/** A wait may differ from the timeout by this share, and last for one more back-off. */
const tolerance = 0.5;
const lastBackOffMs = 2000;

export function longestWaitMs(waitTimeoutMs = 0): number {
  return waitTimeoutMs * (1 + tolerance) + lastBackOffMs;
}

/** The timeout is in the user's file, so it must be kept even if no data is damaged. */
export function judgeTimedWait(facts: TrialFacts): InvariantJudgement {
  const { observation, timing } = facts;
  if (observation?.kind !== 'timed-wait') return {};
  const judge = observation.isOverdue ? judgeOverdueWait : judgeEndedWait;
  return judge(facts, timing?.waitTimeoutMs ?? 0);
}

function judgeEndedWait(facts: TrialFacts, timeoutMs: number): InvariantJudgement {
  const waiter = waiterOf(facts);
  const { requests, endedMs, failed } = waiter;
  const attempt = requests.find(({ contests }) => contests);
  if (attempt === undefined || endedMs === undefined)
    return { unreached: 'instance B did not give up a wait for the lock' };
  // The client's timer may have started at its first lock request, which fencepost delayed on standby.
  const beganMs = (requests.find(({ role }) => role === 'lock') ?? attempt).arrivedMs;
  const earliestMs = beganMs + timeoutMs * (1 - tolerance);
  if (lastWaitedMs(waiter) >= earliestMs) return { checked: 'progress' };
  if (endedMs >= earliestMs)
    return {
      unreached: 'instance B was not seen to wait that long, and may have been slow to exit',
    };
  const usedData = requests.some(({ role, atMs }) => role === 'data' && atMs > attempt.atMs);
  return usedData && !failed
    ? { unreached: 'instance B ended early, and may have found that it no longer needed the lock' }
    : mistimed(`B gave up after ${formatDuration(endedMs - beganMs)}`, facts, timeoutMs);
}

/** Only work after the release of A proves that B was still waiting. */
function judgeOverdueWait(facts: TrialFacts, timeoutMs: number): InvariantJudgement {
  const { requests } = waiterOf(facts);
  const askedMs = requests.find(({ contests }) => contests)?.sentMs ?? Infinity;
  const work = requests.find(
    ({ guarded, lockEffect }) => guarded === true || lockEffect === 'release',
  );
  const waitedMs = (work?.atMs ?? 0) - askedMs;
  if (waitedMs < longestWaitMs(timeoutMs))
    return { unreached: 'instance B neither ended in time, nor took the lock after its release' };
  return {
    ...mistimed(`B was still waiting after ${formatDuration(waitedMs)}`, facts, timeoutMs),
    guess: lagGuess(facts, waitedMs),
  };
}

function mistimed(fact: string, facts: TrialFacts, timeoutMs: number): InvariantJudgement {
  const detail = `${fact}, but lock.waitTimeout is ${formatDuration(timeoutMs)}`;
  const text = `B did not keep to its timeout while it waited for ${lockNameOf(facts)}.`;
  return { violation: noProgress(detail, { code: 'wrong-wait-timeout', text }) };
}
