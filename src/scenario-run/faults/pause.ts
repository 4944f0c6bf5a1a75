/**
 * Pauses a worker's process group with SIGSTOP until SIGCONT. The evidence is the process state and
 * the gap in its heartbeats.
 */
import { z } from 'zod';
import { notApplied } from '../../base/domain/errors.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import {
  idleEvidence,
  readProcesses,
  stoppedEvidence,
  waitUntilRunning,
  waitUntilStopped,
} from '../../base/platform/processes/pause-evidence.ts';
import { openProcessReader } from '../../base/platform/processes/process-evidence.ts';
import type { Fault, FaultContext } from './fault.ts';
import { endOnce, type ActiveFault } from '../../chaos/server-faults/fault.ts';
import { HeartbeatWatch } from './heartbeat-watch.ts';
import type { Participant } from './participant.ts';

export const pause: Fault = createPause((worker, name) => worker.signal(name));

type SendSignal = (worker: Participant, name: 'SIGSTOP' | 'SIGCONT') => Promise<boolean>;

/** @param send sends the signals; tests replace it to verify the evidence */
export function createPause(send: SendSignal): Fault {
  return {
    name: 'pause',
    title: "pause a worker's process, including its timers (SIGSTOP)",
    options: z.strictObject({}),
    kind: 'lasting',
    silences: true,
    undo: 'resume the worker (SIGCONT); if fencepost crashes, kill the worker so that it cannot write',
    begin: (context) => beginPause(context, send),
  };
}

async function beginPause(context: FaultContext, send: SendSignal): Promise<ActiveFault> {
  const { worker, nowNs } = context;
  await context.willDo(`worker ${worker.id} stopped by SIGSTOP`, {
    type: 'kill-group',
    group: worker.group,
  });
  if (!(await send(worker, 'SIGSTOP'))) {
    throw notApplied(`worker ${worker.id} exited before it could be paused`);
  }
  const subject = `worker ${worker.id}`;
  const before = await waitUntilStopped(await openProcessReader().readGroup(worker.group.pid));
  const beats = worker.channel && new HeartbeatWatch(worker.channel);
  const evidence = [{ ...stoppedEvidence(subject, before), atNs: nowNs() }];
  const end = async (): Promise<readonly Evidence[]> => {
    const after = await readProcesses(await openProcessReader().readGroup(worker.group.pid));
    const still = { ...stoppedEvidence(subject, after), atNs: nowNs() };
    const idle = { ...idleEvidence(subject, before, after), atNs: nowNs() };
    const resumingNs = process.hrtime.bigint();
    await send(worker, 'SIGCONT');
    await waitUntilRunning(after);
    if (beats === undefined) return [still, idle];
    return [still, idle, await beats.evidence('pause', resumingNs, nowNs)];
  };
  return { target: worker.id, evidence, end: endOnce(end) };
}
