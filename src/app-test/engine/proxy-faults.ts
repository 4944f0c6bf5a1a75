/** The actions of an instance's proxies, with their evidence. */
import { setImmediate } from 'node:timers/promises';
import { amount } from '../../base/domain/amount.ts';
import { lockChannel, type InstanceName } from '../../chaos/model/app-report.ts';
import { pointText } from '../../chaos/model/trial-names.ts';
import type { Action, Trap } from '../record/action.ts';
import type { InstanceValve } from '../instance/valve.ts';
import type { TrialExecutor } from './trial-executor.ts';
import { proxyActionMs } from '../testbed/timing.ts';

export function heldPlace({ hold }: InstanceValve): string {
  return hold === undefined ? '' : pointText(hold.point);
}

/** Records that an instance has reached a breakpoint, if it has. */
export function noteHold(trial: TrialExecutor, name: InstanceName): void {
  const { hold } = trial.instance(name).valve;
  if (hold === undefined || !trial.isHeld(name) || trial.notedHolds.has(hold)) return;
  if (trial.notedHolds.size === 0) {
    // At the reply to a release, the lock is already free.
    const isFree = hold.at === 'reply' && hold.exchange.lockEffect === 'release';
    const held = trial.heldBy(name);
    const grants = isFree && held.length === 0 ? trial.tracker.grantsOf(name) : held;
    trial.contested = grants.map(({ record }) => record);
  }
  trial.notedHolds.add(hold);
  const { channel, request, reply } = hold.exchange;
  if (hold.at === 'request') {
    trial.addEvent(name, 'hold', pointText(hold.point));
    return;
  }
  if (['overlap', 'slow-holder'].includes(trial.fault))
    trial.addEvent(name, 'hold', `the reply to ${pointText(hold.point)}`);
  const fact =
    reply === undefined
      ? `"${channel}" closed the connection without answering ${request.text}`
      : `"${channel}" answered ${request.text} (${reply.text})`;
  trial.addEvidence('the server executed the request', reply !== undefined, fact);
}

const trapTexts: Readonly<Record<Trap['effect'], string>> = {
  delay: 'was delayed before',
  error: 'received an error for',
  'lost-reply': 'did not receive the reply to',
};

/** Records that a trap has sprung, if it has. */
export function noteTrap(trial: TrialExecutor): void {
  for (const [instance, { valve }] of trial.actors) {
    const { trap } = valve;
    if (trap?.sprungMs === undefined || trial.isTrapped) continue;
    const text = `${trapTexts[trap.plan.effect]} ${pointText(trap.plan.point)}`;
    trial.isTrapped = true;
    trial.events.push({ atMs: trap.sprungMs, instance, kind: 'fault', text });
    trial.addEvidence('the request of the lock client was disturbed', true, `${instance} ${text}`);
  }
}

export function deliver(
  trial: TrialExecutor,
  { instance: name, breakpoint }: Action<'deliver'>,
): void {
  const instance = trial.instance(name);
  const { valve } = instance;
  if (instance.name !== name) return;
  const own = trial.events.filter((event) => event.instance === name).map(({ kind }) => kind);
  if (own.lastIndexOf('hold') > own.lastIndexOf('resume')) trial.addEvent(name, 'resume', '');
  if (own.includes('blocked') && !instance.program.closed)
    valve.trace.progressMs = performance.now();
  valve.actor = name;
  valve.breakpoint = breakpoint;
  valve.proceed();
  instance.allowTrigger();
}

export async function fail(
  trial: TrialExecutor,
  { instance, breakpoint }: Action<'fail'>,
): Promise<void> {
  const { valve } = trial.instance(instance);
  const { exchange } = valve.hold ?? {};
  trial.addFault(instance, 'fault', `received an error for ${heldPlace(valve)}`);
  valve.breakpoint = breakpoint;
  valve.proceed('fail');
  await trial.waitForEvent(() => exchange?.repliedMs !== undefined, proxyActionMs);
  const { text = 'no reply', injected = false } = exchange?.reply ?? {};
  const fact = `${exchange?.request.text ?? 'the request'} ${injected ? 'failed' : 'did not fail'} (${text})`;
  trial.addEvidence('the request was not executed', injected, fact);
}

export async function loseReply(
  trial: TrialExecutor,
  { instance: name }: Action<'lose-reply'>,
): Promise<void> {
  const { valve } = trial.instance(name);
  let closed = false;
  trial.addFault(name, 'fault', `did not receive the reply to ${heldPlace(valve)}`);
  valve.proceed({
    onClosed() {
      closed = true;
      trial.wakeups.up();
    },
  });
  const holds = await trial.waitForEvent(() => closed, proxyActionMs);
  const fact = holds
    ? 'the connection was closed before the reply'
    : 'the connection was not closed';
  trial.addEvidence(`${name} did not receive the reply`, holds, fact);
}

export function cut(trial: TrialExecutor, { instance: name }: Action<'cut'>): void {
  const { trace, partition, hold } = trial.instance(name).valve;
  const first =
    hold === undefined ? trace.exchanges.length : trace.exchanges.indexOf(hold.exchange);
  partition.begin([lockChannel]);
  trial.addFault(name, 'fault', 'was cut off from the lock service');
  trial.undo.cut = async () => {
    const forwarded = trace.exchanges
      .slice(first)
      .filter(({ channel, sentMs }) => channel === lockChannel && sentMs !== undefined).length;
    const fact = `${amount(partition.heldRequests, 'request')} to the lock service delayed, ${forwarded} forwarded`;
    trial.addEvidence(`${name} could not reach the lock service`, forwarded === 0, fact);
    trial.addEvent(name, 'fault', 'could reach the lock service again');
    trace.progressMs = performance.now();
    partition.heal();
    // The held requests must be in flight before the instance can count as finished.
    await setImmediate();
  };
}
