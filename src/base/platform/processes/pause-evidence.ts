/** Evidence from the operating system that processes were stopped, and did nothing meanwhile. */
import { setTimeout as delay } from 'node:timers/promises';
import type { Evidence } from '../../domain/evidence.ts';
import { openProcessReader, type ProcessFacts } from './process-evidence.ts';

type Members = readonly Pick<ProcessFacts, 'pid'>[];

const stopDeadlineMs = 1000;
const pollEveryMs = 5;
/** Longer than one tick of the processor-time count. */
const restMs = 15;

function isStopped({ state }: ProcessFacts): boolean {
  return state === 'T' || state === 't';
}

/** The members that are still alive. Listing a group would read every process on the machine. */
export async function readProcesses(members: Members): Promise<readonly ProcessFacts[]> {
  const current = await Promise.all(members.map(({ pid }) => openProcessReader().read(pid)));
  return current.filter((facts) => facts !== undefined).filter(({ state }) => state !== 'Z');
}

/** The members once `wanted` is true of each, or as they are at the deadline. */
async function waitUntil(
  members: Members,
  wanted: (facts: ProcessFacts) => boolean,
): Promise<readonly ProcessFacts[]> {
  const deadline = performance.now() + stopDeadlineMs;
  for (;;) {
    const group = await readProcesses(members);
    if (group.every(wanted) || performance.now() > deadline) return group;
    await delay(pollEveryMs);
  }
}

export async function waitUntilRunning(members: Members): Promise<void> {
  await waitUntil(members, (facts) => !isStopped(facts));
}

/** /proc shows the state of the main thread. The others have stopped once CPU time is constant. */
export async function waitUntilStopped(members: Members): Promise<readonly ProcessFacts[]> {
  const deadline = performance.now() + stopDeadlineMs;
  let group = await waitUntil(members, isStopped);
  for (;;) {
    await delay(restMs);
    const again = await readProcesses(members);
    if (cpuMs(again) === cpuMs(group) || performance.now() > deadline) return again;
    group = again;
  }
}

export function cpuMs(group: readonly ProcessFacts[]): number {
  return group.reduce((sum, facts) => sum + facts.cpuMs, 0);
}

export function stoppedEvidence(subject: string, group: readonly ProcessFacts[]): Evidence {
  const stopped = group.filter(isStopped).length;
  return {
    source: openProcessReader().source,
    fact: `${stopped} of ${group.length} ${group.length === 1 ? 'process' : 'processes'} stopped (process state T)`,
    proves: `${subject} is stopped`,
    holds: group.length > 0 && stopped === group.length,
  };
}

export function idleEvidence(
  subject: string,
  before: readonly ProcessFacts[],
  after: readonly ProcessFacts[],
): Evidence {
  const pids = (group: readonly ProcessFacts[]): string => group.map(({ pid }) => pid).join(',');
  const usedMs = cpuMs(after) - cpuMs(before);
  return {
    source: openProcessReader().source,
    fact: `${usedMs} ms of processor time used, ${pids(before) === pids(after) ? 'same processes' : 'other processes'}`,
    proves: `${subject} did nothing while paused`,
    holds: usedMs === 0 && pids(before) === pids(after),
  };
}
