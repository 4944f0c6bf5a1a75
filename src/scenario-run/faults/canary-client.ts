/**
 * A client that uses a worker's proxies, and so meets the same faults. It holds a private lock,
 * so that its requests reach the server in every protocol.
 */
import { randomBytes } from 'node:crypto';
import { FaultNotApplied, FencepostError } from '../../base/domain/errors.ts';
import { stringToText } from '../../base/domain/text.ts';
import type { AcquireRequest } from '../../chaos/protocol/protocol.ts';
import type { FaultContext } from './fault.ts';

export interface CanaryClient {
  /** Sends one request. @returns whether it was answered in time */
  request(): Promise<boolean>;
  close(): Promise<void>;
}

/** Longer than any fault. The lock is removed on close or with the run's keys. */
const leaseMs = 60_000;

/** @throws {FaultNotApplied} if the route was already blocked before the fault */
export async function openCanaryClient(
  context: FaultContext,
  requestTimeoutMs: number,
): Promise<CanaryClient> {
  const { protocol, prefix, id, worker } = context;
  const notOpen = (cause: unknown): FaultNotApplied =>
    new FaultNotApplied(`worker ${worker.id} could not reach the server before the fault`, {
      code: 'fault-not-applied',
      cause,
      definite: true,
    });
  const target = worker.proxies.probeTarget;
  const clientName = `fencepost-probe-${worker.id}`;
  const client = await protocol
    .connect({ target, requestTimeoutMs, clientName, mutation: undefined })
    .catch((error: unknown) => {
      throw error instanceof FencepostError ? notOpen(error) : error;
    });
  const request: AcquireRequest = {
    lock: `${prefix}/probe-${id}`,
    owner: stringToText(`probe.${randomBytes(6).toString('hex')}`),
    leaseMs,
    waitMs: 0,
  };
  const taken = await client.acquire(request);
  if (taken.outcome !== 'ok') {
    await client.close();
    throw notOpen(taken.detail ?? taken.code);
  }
  return {
    async request() {
      const reply = await client.confirm(request);
      return reply.outcome !== 'unknown' && !(reply.outcome === 'fail' && isNotSent(reply.code));
    },
    async close() {
      await client.release(request.lock, taken.grant);
      await client.close();
    },
  };
}

function isNotSent(code: string): boolean {
  return code === 'connect-failed' || code === 'target-unreachable';
}
