/** Compares how long B waited for a busy lock with `lock.waitTimeout`. */
import { formatDuration } from '../../domain/duration.ts';
import { idleMs, waitTimeoutTolerance } from '../testbed/timing.ts';
import { hasSubscribed, hasWaited, noProgress, showsItsEnd } from './handover.ts';
import { notReached, passed } from './outcomes.ts';
import type { InstanceState } from './state.ts';
import type { ProgramFacts, StrategyResult } from './strategy.ts';

export function longestWaitMs({ waitTimeoutMs = 0 }: ProgramFacts): number {
  return waitTimeoutMs * (1 + waitTimeoutTolerance) + idleMs;
}

export function whyNotTimeWait(program: ProgramFacts): string | undefined {
  if (!showsItsEnd(program)) return 'the program does not show when it gives up a wait';
  const neededMs = longestWaitMs(program) + idleMs;
  return program.kind === 'triggered' && neededMs > program.timeoutMs
    ? `lock.waitTimeout requires an app.timeout of more than ${formatDuration(neededMs)}`
    : undefined;
}

/** @param waiter B, which has stopped waiting while A holds the lock */
export function judgeEndedWait(waiter: InstanceState, program: ProgramFacts): StrategyResult {
  const { requests, endedMs, failed, summary } = waiter;
  const attempt = requests.find(({ contests }) => contests);
  if (attempt === undefined || endedMs === undefined)
    return notReached(`instance B did not give up a wait for the lock (${summary})`);
  // Its timer may have run since an earlier request, which fencepost kept on standby.
  const waitedMs = endedMs - (requests.find(({ role }) => role === 'lock') ?? attempt).arrivedMs;
  const fact = `B gave up after ${formatDuration(waitedMs)}`;
  if (waitedMs >= (program.waitTimeoutMs ?? 0) * (1 - waitTimeoutTolerance))
    return ifWaited(waiter, timed(fact));
  const usedData = requests.some(({ role, atMs }) => role === 'data' && atMs > attempt.atMs);
  return usedData && !failed
    ? notReached('instance B ended early, and may have found that it no longer needed the lock')
    : mistimed(fact, program);
}

/** Silence may be a slow exit. @param waiter B at the end of a trial in which it outlasted the longest wait */
export function judgeOverdueWait(
  { requests }: InstanceState,
  program: ProgramFacts,
): StrategyResult {
  const own = requests.filter(({ rerun }) => rerun !== true);
  const askedMs = own.find(({ contests }) => contests)?.sentMs ?? Infinity;
  const work = own.find(({ guarded, lockEffect }) => guarded === true || lockEffect === 'release');
  const waitedMs = (work?.atMs ?? 0) - askedMs;
  return waitedMs >= longestWaitMs(program)
    ? mistimed(`B was still waiting after ${formatDuration(waitedMs)}`, program)
    : notReached('instance B neither ended in time, nor took the lock after its release');
}

function ifWaited(waiter: InstanceState, result: StrategyResult): StrategyResult {
  return hasWaited(waiter) || hasSubscribed(waiter)
    ? result
    : notReached('instance B asked for the lock only once, and may merely have been slow to exit');
}

function timed(fact: string): StrategyResult {
  const evidence = [{ source: 'proxies', fact, proves: 'the length of the wait', holds: true }];
  return { ...passed, evidence, exercised: ['progress'] };
}

function mistimed(fact: string, { waitTimeoutMs = 0, lockNames }: ProgramFacts): StrategyResult {
  const detail = `${fact}, but lock.waitTimeout is ${formatDuration(waitTimeoutMs)}`;
  const text = `B did not keep to its timeout while it waited for ${lockNames.join(', ')}.`;
  return { ...timed(fact), violation: noProgress(detail, { code: 'wrong-wait-timeout', text }) };
}
