/**
 * Blocks a worker's event loop, like a long computation or garbage collection. The process keeps
 * running but sends no renewals.
 */
import { cpuMs } from '../../base/platform/processes/pause-evidence.ts';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import type { Evidence } from '../../base/domain/evidence.ts';
import {
  openProcessReader,
  type ProcessFacts,
} from '../../base/platform/processes/process-evidence.ts';
import type { WorkerHandle } from '../workers/worker.ts';
import { workerBytes } from '../workers/worker-proxies.ts';
import type { Fault, FaultContext } from './fault.ts';
import { endOnce, type ActiveFault } from '../../chaos/server-faults/fault.ts';
import { HeartbeatWatch } from './heartbeat-watch.ts';
import { channelOf } from './participant.ts';

/** Blocks and unblocks the worker. Tests replace it to verify the evidence. */
export interface Starver {
  begin(worker: WorkerHandle, file: string, atMostMs: number): void;
  end(file: string): void;
}

const byFile: Starver = {
  begin(worker, file, atMostMs) {
    writeFileSync(file, '', { mode: 0o600 });
    worker.starve(file, atMostMs);
  },
  end(file) {
    rmSync(file, { force: true });
  },
};

const pollIntervalMs = 10;
/** Several heartbeats long. */
const silenceMs = 200;
/** CPU time is counted in 10 ms ticks. */
const minCpuMs = 20;

/**
 * @param broken overrides parts of the default injector
 * @param beginMs how long to wait for evidence that the fault began
 */
export function createStarve(broken: Partial<Starver> = {}, beginMs = 2000): Fault {
  const starver = { ...byFile, ...broken };
  return {
    name: 'starve',
    title: "block a worker's event loop, so that it cannot renew its lease",
    options: z.strictObject({}),
    kind: 'lasting',
    silences: true,
    needsProxies: true,
    undo: 'unblock the event loop; if fencepost crashes, kill the worker',
    capability: 'starve',
    begin: (context) => beginStarve(context, starver, beginMs),
  };
}

export const starve: Fault = createStarve();

async function beginStarve(
  context: FaultContext,
  starver: Starver,
  beginMs: number,
): Promise<ActiveFault> {
  const worker = channelOf(context.worker);
  const { nowNs, lifetimeMs, folder, id } = context;
  await context.willDo(`worker ${worker.id} starved`, { type: 'kill-group', group: worker.group });
  const file = join(folder, `starving-${id}`);
  const before = await groupOf(worker);
  const sinceMs = performance.now();
  // The worker's time limit is slightly longer, so that the runner ends the fault first.
  starver.begin(worker, file, lifetimeMs + beginMs);
  const [silent, group] = await untilSilent(worker, before, beginMs);
  const beats = new HeartbeatWatch(worker);
  const bytes = bytesToServers(context);
  const evidence = [
    {
      source: 'heartbeats',
      atNs: nowNs(),
      fact: silent ? `none for ${silenceMs} ms` : 'heartbeats continue',
      proves: `the event loop of worker ${worker.id} is blocked`,
      holds: silent,
    },
    runningEvidence(worker, before, group, performance.now() - sinceMs, nowNs()),
  ];
  const end = async (): Promise<readonly Evidence[]> => {
    const after = await groupOf(worker);
    const running = runningEvidence(worker, before, after, performance.now() - sinceMs, nowNs());
    const sent = silenceEvidence(context, bytesToServers(context) - bytes);
    const endingNs = process.hrtime.bigint();
    starver.end(file);
    return [running, sent, await beats.evidence('starvation', endingNs, nowNs)];
  };
  return { target: worker.id, evidence, end: endOnce(end) };
}

function groupOf({ group }: WorkerHandle): Promise<readonly ProcessFacts[]> {
  return openProcessReader().readGroup(group.pid);
}

/** Waits for a gap in the heartbeats and for processor time, or for the deadline. */
async function untilSilent(
  worker: WorkerHandle,
  before: readonly ProcessFacts[],
  withinMs: number,
): Promise<readonly [silent: boolean, group: readonly ProcessFacts[]]> {
  const reportedNs = process.hrtime.bigint();
  const deadline = performance.now() + withinMs;
  for (;;) {
    const lastNs = worker.lastHeartbeat?.receivedAtNs ?? reportedNs;
    const sinceNs = process.hrtime.bigint() - (lastNs > reportedNs ? lastNs : reportedNs);
    const silent = sinceNs > BigInt(silenceMs) * 1_000_000n;
    const group = await groupOf(worker);
    const busy = cpuMs(group) - cpuMs(before) >= minCpuMs;
    if ((silent && busy) || performance.now() > deadline) return [silent, group];
    await delay(pollIntervalMs);
  }
}

function bytesToServers({ worker: { proxies } }: FaultContext): number {
  return workerBytes(proxies.service);
}

/** Shows that the worker is running and using CPU, which rules out a pause or a crash. */
function runningEvidence(
  worker: WorkerHandle,
  before: readonly ProcessFacts[],
  after: readonly ProcessFacts[],
  elapsedMs: number,
  atNs: bigint,
): Evidence {
  const usedMs = cpuMs(after) - cpuMs(before);
  const states = after.map(({ state }) => state);
  const lives = states.length > 0 && !states.some((state) => 'TtZX'.includes(state));
  return {
    source: openProcessReader().source,
    atNs,
    fact: `state ${states.join(',') || 'gone'}, ${usedMs} ms of processor time in ${elapsedMs.toFixed(0)} ms`,
    proves: `worker ${worker.id} runs`,
    holds: lives && usedMs >= minCpuMs,
  };
}

function silenceEvidence({ worker, renewEveryMs, nowNs }: FaultContext, bytes: number): Evidence {
  const due = renewEveryMs === undefined ? 'no renewal timer' : `one due every ${renewEveryMs} ms`;
  return {
    source: `proxies of ${worker.id}`,
    atNs: nowNs(),
    fact: `the worker sent ${bytes} bytes to the lock service; ${due}`,
    proves: `worker ${worker.id} renewed nothing`,
    holds: bytes === 0,
  };
}
