/** The actions that affect an instance which waits for the lock. Each adds evidence only if it took effect. */
import { amount } from '../../base/domain/amount.ts';
import type { Action } from '../record/action.ts';
import { lockPollMs, proxyActionMs } from '../testbed/timing.ts';
import type { TrialExecutor } from './trial-executor.ts';

export function disconnect(trial: TrialExecutor, { instance }: Action<'disconnect'>): void {
  let closed = 0;
  for (const proxy of trial.instance(instance).process.lockProxies) closed += proxy.refuse(true);
  if (closed === 0) return;
  trial.addEvent(instance, 'fault', 'lost its connection to the lock service');
  trial.addEvidence(
    `${instance} was disconnected`,
    true,
    `${amount(closed, 'connection')} to the lock service closed`,
  );
}

export function reconnect(trial: TrialExecutor, { instance }: Action<'reconnect'>): void {
  for (const proxy of trial.instance(instance).process.lockProxies) proxy.refuse(false);
}

export async function endSession(
  trial: TrialExecutor,
  { instance }: Action<'end-session'>,
): Promise<void> {
  const { tracker, testbed } = trial;
  const atMs = performance.now();
  await tracker.refresh();
  const places = tracker.entriesOf(instance).flatMap(({ id, waiting }) => (waiting ? id : []));
  let hasEnded = await tracker.endLeases(instance, ({ waiting }) => waiting);
  // A client that polls has no entry, but may already have the lease that it will use.
  for (const session of tracker.sessions.filter(
    ({ owner }) => owner === instance && places.length === 0,
  ))
    if (await testbed.store.endSession?.({ timeoutMs: 0, ...session })) hasEnded = true;
  const hasLeftQueue = async (): Promise<boolean> => {
    await tracker.refresh();
    return !tracker.entriesOf(instance).some(({ id }) => places.includes(id));
  };
  if (!hasEnded || !(await trial.waitFor(hasLeftQueue, proxyActionMs, lockPollMs))) return;
  const text = `lost its session${places.length > 0 ? ', and its place in the queue' : ''}`;
  trial.events.push({ atMs, instance, kind: 'fault', text });
  addServerEvidence(trial, `${instance} ${text}`);
}

export async function prolong(
  { tracker, testbed }: TrialExecutor,
  { instance }: Action<'prolong'>,
): Promise<void> {
  await tracker.refresh();
  for (const { record, leaseMs } of tracker.heldBy(instance)) {
    const entries = tracker
      .entriesOf(instance, record)
      .filter(
        ({ expiry, verified }) => expiry === 'server' && (verified === true || !testbed.live),
      );
    if (leaseMs === undefined || entries.length === 0) continue;
    // During a request of the waiter, it would look like a renewal by the waiter.
    await tracker.suspend(async () => testbed.store.prolong?.(record, entries, leaseMs));
  }
}

export async function enqueue(
  trial: TrialExecutor,
  { instance }: Action<'enqueue'>,
): Promise<void> {
  const { tracker, testbed } = trial;
  const [grant] = tracker.heldBy(instance);
  if (grant === undefined || testbed.live) return;
  const { record, entry } = grant;
  const remove = await tracker.suspend(async () => testbed.store.enqueue?.(record, entry));
  if (remove === undefined) return;
  const readQueue = async (): Promise<string> => {
    await tracker.refresh();
    return queueText(trial, record);
  };
  trial.undo.enqueue = async () => {
    const before = await readQueue();
    trial.addEvent('B', 'fault', 'moved up in the queue, because the waiter ahead of it left');
    await tracker.suspend(remove);
    const after = await readQueue();
    if (after !== before) addServerEvidence(trial, `the queue changed from ${before} to ${after}`);
  };
}

/** Such as `[A (holder), B (waiter)]`. */
export function queueText({ tracker }: TrialExecutor, record: string): string {
  const places = tracker
    .entriesIn(record)
    .map(({ owner = 'another client', waiting }) => `${owner} (${waiting ? 'waiter' : 'holder'})`);
  return `[${places.join(', ')}]`;
}

function addServerEvidence(trial: TrialExecutor, fact: string): void {
  trial.addEvidence('the wait was disturbed', true, fact, 'lock service');
}
