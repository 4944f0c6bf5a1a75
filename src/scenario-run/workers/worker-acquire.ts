/** A worker's acquire and confirm operations, with their mutations. */
import { setTimeout as delay } from 'node:timers/promises';
import { stringToText } from '../../domain/text.ts';
import type { AcquireRequest, LockClient } from '../../chaos/protocol/protocol.ts';
import type { WorkerMutation } from './worker-mutations.ts';

/** Longer than any run. */
const endlessMs = 3_600_000;
/** Long enough for a polling client to miss the moment when the lock is free. */
const pollIntervalMs = 5000;

export function acquireAs(
  mutation: WorkerMutation | undefined,
  client: LockClient,
  request: AcquireRequest,
): ReturnType<LockClient['acquire']> {
  if (mutation === 'waits-without-end') return client.acquire({ ...request, waitMs: endlessMs });
  return mutation === 'polls-instead-of-queueing' ? poll(client, request) : client.acquire(request);
}

/** Resolves an acquire with an unknown outcome by reading the lock with the same owner token. */
export function confirmAs(
  mutation: WorkerMutation | undefined,
  client: LockClient,
  request: AcquireRequest,
): ReturnType<LockClient['confirm']> {
  if (mutation !== 'retries-with-new-token') return client.confirm(request);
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
