/** What the record shows about the wait of B for the lock. */
import { groupBy } from '../../base/domain/group-by.ts';
import { lockChannel, type InstanceName } from '../../chaos/model/app-report.ts';
import type { ViolationCause } from '../../chaos/model/violation.ts';
import type { InstanceEnd } from '../record/observation.ts';
import type { RecordedRequest, RecordedViolation, TrialFacts } from '../record/trial.ts';

/** A client that has asked this often is polling. */
const attemptsOfPoller = 4;

export interface RecordedWaiter extends InstanceEnd {
  readonly requests: readonly RecordedRequest[];
}

export function sentBy(name: InstanceName, { requests }: TrialFacts): readonly RecordedRequest[] {
  return requests.filter(({ instance, rerun }) => instance === name && rerun !== true);
}

export function waiterOf(facts: TrialFacts): RecordedWaiter {
  const end = facts.instances?.B ?? { failed: false, hasSubscribed: false };
  return { ...end, requests: sentBy('B', facts) };
}

export function lockNameOf({ grants }: TrialFacts): string {
  return [...new Set(grants.map(({ name }) => name))].join(', ');
}

export function noProgress(detail: string, cause: ViolationCause): RecordedViolation {
  return { invariant: 'progress', kind: 'lock', detail, cause };
}

/** The last time at which the waiter was seen to wait. Silence does not count, because it may be a slow exit. */
export function lastWaitedMs(waiter: RecordedWaiter): number {
  const { requests, endedMs = Infinity } = waiter;
  const answersMs = requests
    .filter(({ contests, role }) => contests === true || role === 'lock')
    .map(({ repliedMs = endedMs }) => repliedMs);
  return Math.min(endedMs, Math.max(subscribedUntilMs(waiter), ...answersMs));
}

/** Whether the waiter waited for a whole period: it was subscribed, was blocked in the server, or polled. */
export function waitedThroughout(waiter: RecordedWaiter, fromMs: number, toMs: number): boolean {
  const { requests } = waiter;
  const attempts = requests.filter(({ contests, arrivedMs }) => contests && arrivedMs > fromMs);
  const isBlocked = requests.some(
    ({ channel, sentMs = Infinity, repliedMs = Infinity }) =>
      channel === lockChannel && sentMs < fromMs && repliedMs > toMs,
  );
  const repeats = [...groupBy(attempts, ({ signature }) => signature).values()];
  return (
    isBlocked ||
    subscribedUntilMs(waiter) > toMs ||
    repeats.some(({ length }) => length >= attemptsOfPoller)
  );
}

/** Whether the waiter had an entry in the lock's queue for a whole period, and never worked. */
export function idledInQueue({ requests }: RecordedWaiter, fromMs: number, toMs: number): boolean {
  const entry = requests.find(({ lockEffect }) => lockEffect === 'acquire');
  const exit = requests.find(({ lockEffect }) => lockEffect === 'release');
  const hasWorked = requests.some(({ guarded }) => guarded);
  return !hasWorked && (entry?.atMs ?? Infinity) < fromMs && (exit?.arrivedMs ?? 0) > toMs;
}

/** A waiter that has left the queue no longer waits for its watch, whether or not that is open. */
function subscribedUntilMs({
  requests,
  hasSubscribed,
  unsubscribedMs = Infinity,
}: RecordedWaiter): number {
  if (!hasSubscribed) return -Infinity;
  const last = requests.findLast(({ role }) => role === 'lock');
  return Math.min(unsubscribedMs, last?.lockEffect === 'release' ? last.arrivedMs : Infinity);
}
