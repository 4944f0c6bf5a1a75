/**
 * Blocks writes with CLIENT PAUSE … WRITE, like a disk stall or failover. Renewals and releases
 * wait, or time out with an unknown outcome. The pause expires automatically. A Sentinel with a
 * shorter timeout marks the primary as down, because its pings queue behind a write.
 */
import { z } from 'zod';
import { parseDuration } from '../../../base/domain/duration.ts';
import { TargetError, notApplied } from '../../../base/domain/errors.ts';
import type { Evidence } from '../../../base/domain/evidence.ts';
import { urlWithoutPassword } from '../../../base/domain/full-url.ts';
import { displayEndpoint, type Endpoint, type Target } from '../../../base/domain/target.ts';
import { waitShape } from '../../../base/platform/files/shapes.ts';
import type { SystemFault, SystemFaultContext } from '../../../chaos/server-faults/system-fault.ts';
import { type ActiveFault, declaredFault } from '../../../chaos/server-faults/fault.ts';
import { infoOf, reachOneRedis, withoutOneRedis } from './one-redis.ts';
import { connectionTo, order, isWatched } from './redis-servers.ts';
import type { ServerConnection } from '../client/outcomes.ts';

/** Pauses writes. Tests replace it to verify the evidence checks. */
type WritePauser = (connection: ServerConnection, name: string, forMs: number) => Promise<void>;

const byCommand: WritePauser = (connection, name, forMs) =>
  order({ name, connection }, 'CLIENT', 'PAUSE', String(forMs), 'WRITE');

const deposed =
  "Sentinel would start a failover, and other clients' writes would be lost; `chaos: destructive` accepts that";

/** The server checks its clock ten times a second. */
const earlyMs = 150;
const lateMs = 2000;

/** @param pause replaces the default injector */
export function createPauseWrites(pause: WritePauser = byCommand): SystemFault {
  return {
    ...declaredFault('pause-writes'),
    title: 'temporarily block writes on the Redis server that has the lock',
    options: z.strictObject({
      server: z.int().min(1).max(99).optional(),
      for: waitShape
        .refine((span) => span >= 500 && span <= 30_000, 'use a duration from 500ms to 30s')
        .transform((span) => `${span}ms`),
    }),
    unavailable: withoutOneRedis,
    undo: 'CLIENT UNPAUSE; the pause also expires automatically',
    begin: (context) => beginPause(context, pause),
  };
}

export const pauseWrites: SystemFault = createPauseWrites();

async function beginPause(context: SystemFaultContext, pause: WritePauser): Promise<ActiveFault> {
  const { options, target, lock, worker, nowNs } = context;
  const { servers, name, endpoint, connect } = await reachOneRedis(context);
  const forMs = parseDuration(String(options['for']));
  const [operator, writer] = [connect(), connect(forMs + lateMs)];
  try {
    if (servers.source.protectsData && (await isWatched(operator))) {
      throw notApplied(`${name} may be monitored by Sentinel: ${deposed}`);
    }
    await context.willDo(`writes to ${name} blocked for ${forMs} ms`, {
      type: 'unpause-writes',
      target: urlWithoutPassword(target),
      ...endpoint,
    });
    return await context.withoutPolling(async () => {
      const sinceMs = performance.now();
      await pause(operator, name, forMs);
      const read = await operator.send('PING');
      const readMs = performance.now() - sinceMs;
      // A write with no effect, in the lock's Cluster slot.
      const written = await writer.send('DEL', `{${lock}}paused`);
      const tookMs = Math.round(performance.now() - sinceMs);
      await operator.send('CLIENT', 'UNPAUSE');
      const info = await infoOf(operator);
      const evidence: readonly Evidence[] = [
        {
          source: name,
          atNs: nowNs(),
          fact: `a write of another connection was answered after ${tookMs} ms`,
          proves: `writes were blocked for ${forMs} ms, and then resumed`,
          holds: written.outcome === 'ok' && tookMs >= forMs - earlyMs,
        },
        {
          source: name,
          atNs: nowNs(),
          fact: `a read was answered after ${Math.round(readMs)} ms; ${info('connected_slaves') ?? '?'} replicas are connected`,
          proves: 'the server kept running, and only writes were blocked',
          holds: read.outcome === 'ok' && readMs < forMs - earlyMs,
        },
      ];
      // The target is the worker whose lease is affected.
      return { target: worker.id, evidence, end: () => Promise.resolve([]) };
    });
  } finally {
    operator.close();
    writer.close();
  }
}

/**
 * Ends a write pause early.
 * @throws {TargetError} if the request fails
 */
export async function unpauseWrites(target: Target, endpoint: Endpoint): Promise<void> {
  const connection = connectionTo(target, endpoint);
  const reply = await connection.send('CLIENT', 'UNPAUSE');
  connection.close();
  if (reply.outcome === 'ok') return;
  const name = displayEndpoint(endpoint);
  throw new TargetError(`${name} still blocks writes: ${reply.detail ?? reply.code}`, {
    code: 'target-unreachable',
    hint: 'writes resume automatically within 30 s',
  });
}
