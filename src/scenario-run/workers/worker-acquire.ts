/** A worker's acquire and confirm operations, with their mutations, and its retries in a failover. */
import { setTimeout as delay } from 'node:timers/promises';
import { stringToText } from '../../base/domain/text.ts';
import type { AcquireRequest, LockClient, Reply } from '../../chaos/protocol/protocol.ts';
import type { WorkerMutation } from './worker-mutations.ts';
import { retryWhile } from '../../base/platform/retry.ts';

/** Longer than any run. */
const endlessMs = 3_600_000;
/** Long enough for a polling client to miss the moment when the lock is free. */
const pollIntervalMs = 5000;

/** Refusals that end when a failover or an election does. */
const failoverCodes: ReadonlySet<string> = new Set([
  'connect-failed',
  'CLUSTERDOWN',
  'LOADING',
  'MASTERDOWN',
  'READONLY',
  'no-leader',
  'target-not-serving',
  'target-unreachable',
]);

/** Repeats an operation only while it certainly had no effect. An unknown outcome is final. */
export function throughFailover<T>(
  attempt: (leftMs: number) => Promise<Reply<T>>,
  withinMs: number,
): Promise<Reply<T>> {
  const isRefused = (reply: Reply<T>): boolean =>
    reply.outcome === 'fail' && failoverCodes.has(reply.code);
  return retryWhile(attempt, isRefused, withinMs);
}

/** @param retryMs how long an acquire that does not wait for the lock waits for a failover */
export function acquireAs(
  mutation: WorkerMutation | undefined,
  client: LockClient,
  request: AcquireRequest,
  retryMs: number,
): ReturnType<LockClient['acquire']> {
  if (mutation === 'waits-without-end') return client.acquire({ ...request, waitMs: endlessMs });
  if (mutation === 'polls-instead-of-queueing') return poll(client, request);
  if (request.waitMs === 0) return throughFailover(() => client.acquire(request), retryMs);
  return throughFailover(
    (leftMs) => client.acquire({ ...request, waitMs: Math.ceil(leftMs) }),
    request.waitMs,
  );
}

/** Resolves an acquire with an unknown outcome by reading the lock with the same owner token. */
export function confirmAs(
  mutation: WorkerMutation | undefined,
  client: LockClient,
  request: AcquireRequest,
  retryMs: number,
): ReturnType<LockClient['confirm']> {
  if (mutation !== 'retries-with-new-token')
    return throughFailover(() => client.confirm(request), retryMs);
  const owner = stringToText(`${request.owner}.again`);
  return client.acquire({ ...request, owner, waitMs: 0 });
}

async function poll(
  client: LockClient,
  request: AcquireRequest,
): ReturnType<LockClient['acquire']> {
  const deadlineMs = performance.now() + request.waitMs;
  for (;;) {
    const reply = await client.acquire({ ...request, waitMs: 0 });
    const busy = reply.outcome === 'fail' && reply.code === 'busy';
    if (!busy || performance.now() + pollIntervalMs > deadlineMs) return reply;
    await delay(pollIntervalMs);
  }
}
