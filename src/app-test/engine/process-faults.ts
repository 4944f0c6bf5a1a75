/** The actions on the processes of an instance, with their evidence. */
import { amount } from '../../base/domain/amount.ts';
import { lockChannel, type InstanceName } from '../../chaos/model/app-report.ts';
import type { Action } from '../record/action.ts';
import { heldPlace } from './proxy-faults.ts';
import type { TrialExecutor } from './trial-executor.ts';
import { disconnectMs, lateRequestMs, promptReplyMs, reactionMs } from '../testbed/timing.ts';
import { checkBeforeResume } from './trial-result.ts';
import { deferred } from '../../base/domain/deferred.ts';
import type { InstanceValve } from '../instance/valve.ts';
import type { Exchange } from '../traffic/trace.ts';

export async function pause(
  trial: TrialExecutor,
  { instance: name, timersFirst }: Action<'pause'>,
): Promise<void> {
  const { program, valve } = trial.instance(name);
  const beforeRequest = valve.isHolding && valve.hold?.at === 'request';
  trial.addFault(name, 'pause', beforeRequest ? heldPlace(valve) : 'its next step');
  if (timersFirst === true) valve.partition.delayIncoming([lockChannel]);
  const renewal = beforeRequest ? heldRenewal(trial, valve) : undefined;
  const readEvidence = await program.pause();
  const stoppedMs = performance.now();
  trial.undo.pause = async () => {
    const { hold, trace } = valve;
    const late = trace.exchanges.filter(({ arrivedMs }) => arrivedMs > stoppedMs + lateRequestMs);
    trial.evidence.push(...(await readEvidence()));
    // Silence proves nothing, because most pauses are too short. A request shows an escaped process.
    if (late.length > 0)
      trial.addEvidence(
        'A was silent',
        false,
        `${amount(late.length, 'request')} during the pause`,
      );
    trial.addEvent(name, 'resume', '');
    const withheld = deferred<undefined>();
    if (renewal !== undefined) valve.withheld = withheld.promise;
    if (beforeRequest || !valve.isHolding) valve.proceed();
    else valve.suspend(undefined);
    // It stays stopped until the reply, so that it cannot cancel the request.
    await trial.waitForEvent(
      () => hold?.exchange.sentMs !== undefined && !trace.inFlight.has(hold.exchange),
      promptReplyMs,
    );
    await checkBeforeResume(trial);
    await program.resume();
    if (renewal !== undefined) renewal.overtaken = await worksWithoutReply(trial, name, renewal);
    withheld.resolve(undefined);
    if (timersFirst === true) {
      await trial.waitForEvent(() => !valve.partition.delaysIncoming, reactionMs);
      valve.partition.heal();
    }
    // The time that a container takes to resume is not idle time.
    trace.progressMs = performance.now();
  };
}

function heldRenewal({ baseline }: TrialExecutor, { hold }: InstanceValve): Exchange | undefined {
  const isRenewal = baseline.faultFree.some(
    ({ renewing, signature }) => renewing && signature === hold?.exchange.signature,
  );
  return isRenewal ? hold?.exchange : undefined;
}

/** Work that does not wait for the reply to a renewal cannot be blamed for ignoring it. */
async function worksWithoutReply(
  trial: TrialExecutor,
  name: InstanceName,
  renewal: Exchange,
): Promise<boolean> {
  const { program, valve } = trial.instance(name);
  const resumedMs = performance.now();
  // This includes a request from before the pause, which has waited behind the renewal.
  const hasSent = (): boolean =>
    valve.trace.exchanges.some(
      ({ arrivedMs, signature }) => arrivedMs > renewal.arrivedMs && trial.guarded.has(signature),
    );
  // Its next request may follow a part of its usual work.
  const { sectionMs } = trial.baseline.profile;
  const isWaiting = (): boolean =>
    performance.now() > resumedMs + sectionMs && program.isAsleep(resumedMs);
  const hasReacted = await trial.waitFor(() => hasSent() || isWaiting(), sectionMs + reactionMs);
  return hasSent() || !hasReacted;
}

export async function crash(
  trial: TrialExecutor,
  { instance: name }: Action<'crash'>,
): Promise<void> {
  const { program, valve, process } = trial.instance(name);
  const side = valve.hold?.at === 'reply' ? 'after' : 'before';
  trial.addFault(
    name,
    'fault',
    `was killed${valve.isHolding ? ` ${side} ${heldPlace(valve)}` : ''}`,
  );
  await program.kill();
  const isDead = (): boolean => program.closed && process.valves.openConnections === 0;
  await trial.waitForEvent(isDead, disconnectMs);
  const fact = `${amount(process.valves.openConnections, 'connection')} open after the kill (${program.ended ?? 'still running'})`;
  trial.addEvidence(`${name} is dead`, isDead(), fact);
  valve.close();
}

export function stop(trial: TrialExecutor, { instance: name }: Action<'stop'>): void {
  const { program, valve } = trial.instance(name);
  const holds = program.terminate();
  trial.instance(name).isStopping = true;
  trial.addFault(name, 'fault', 'received SIGTERM');
  valve.trace.progressMs = performance.now();
  const fact = holds ? 'SIGTERM was sent to the running program' : 'the program had already ended';
  trial.addEvidence(`${name} was asked to stop`, holds, fact, 'process');
}
