/**
 * Exhausts a worker's connection pool. The worker keeps running, but its lock requests wait for a
 * free connection and do not reach the service.
 */
import { z } from 'zod';
import type { Evidence } from '../../base/domain/evidence.ts';
import { heartbeatEveryMs } from '../../chaos/protocol/timing.ts';
import type { Received, WorkerHandle } from '../workers/worker.ts';
import type { Fault, FaultContext } from './fault.ts';
import { endOnce, type ActiveFault, type FaultPlace } from '../../chaos/server-faults/fault.ts';
import { workerBytes } from '../workers/worker-proxies.ts';
import { untilTrue } from '../../base/platform/until-true.ts';
import { channelOf } from './participant.ts';

/** Exhausts or frees the pool. Tests replace it to verify the evidence. */
type PoolExhauster = (worker: WorkerHandle, exhausted: boolean) => void;

const byMessage: PoolExhauster = (worker, exhausted) => {
  worker.exhaustPool(exhausted);
};

/** The required fraction of expected heartbeats. A busy machine delays some. */
const minBeats = 0.25;
const freeWithinMs = 2000;

/** @param setExhausted replaces the default injector */
export function createExhaustPool(setExhausted: PoolExhauster = byMessage): Fault {
  return {
    name: 'exhaust-pool',
    title: "exhaust a worker's connection pool, so that its lock requests queue",
    options: z.strictObject({}),
    kind: 'lasting',
    needsProxies: true,
    undo: 'free the connections; if fencepost crashes, kill the worker',
    capability: 'exhaust-pool',
    unavailable,
    begin: (context) => beginExhaustion(context, setExhausted),
  };
}

export const exhaustPool: Fault = createExhaustPool();

function unavailable({ support }: FaultPlace): string | undefined {
  return support.renewsInBackground === true
    ? 'the client has a dedicated session connection, so it has no pool to exhaust'
    : undefined;
}

async function beginExhaustion(
  context: FaultContext,
  setExhausted: PoolExhauster,
): Promise<ActiveFault> {
  const { nowNs, signal } = context;
  const worker = channelOf(context.worker);
  await context.willDo(`connections of worker ${worker.id} used up`, { type: 'ends-with-run' });
  setExhausted(worker, true);
  // One round trip ensures that the worker's earlier requests have been sent.
  await worker.checkClock(2000);
  const sent = (): number => workerBytes(context.worker.proxies.service);
  const [sentBefore, sinceMs, sinceNs] = [sent(), performance.now(), process.hrtime.bigint()];
  const waiting = new Set<string>();
  let beats = 0;
  const unsubscribe = worker.onMessage(({ message, receivedAtNs }: Received) => {
    if (receivedAtNs < sinceNs) return;
    if (message.type === 'invoked' && message.action !== 'business') waiting.add(message.id);
    if (message.type === 'result') waiting.delete(message.id);
    if (message.type === 'heartbeat') beats += 1;
  });
  const end = async (): Promise<readonly Evidence[]> => {
    const [bytes, lastedMs] = [sent() - sentBefore, performance.now() - sinceMs];
    const [wanted, lived] = [waiting.size, beats];
    setExhausted(worker, false);
    // A client that knows its lease has expired completes the request without sending data.
    const freed = await untilTrue(() => waiting.size < wanted, freeWithinMs, signal);
    unsubscribe();
    return [
      {
        source: `proxies of ${worker.id}`,
        atNs: nowNs(),
        fact:
          `the worker started ${wanted} requests to the lock service and sent ${bytes} bytes; ` +
          (freed ? 'the requests then completed' : 'the requests remained blocked afterwards'),
        proves: 'its requests waited for a connection until the end',
        holds: wanted > 0 && bytes === 0 && freed,
      },
      {
        source: 'heartbeats',
        atNs: nowNs(),
        fact: `${lived} in ${lastedMs.toFixed(0)} ms`,
        proves: `worker ${worker.id} kept running`,
        holds: lived >= (lastedMs / heartbeatEveryMs) * minBeats,
      },
    ];
  };
  return { target: worker.id, evidence: [], end: endOnce(end) };
}
