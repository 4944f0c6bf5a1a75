/**
 * The Redis server that has the lock answers no write for a while (CLIENT PAUSE … WRITE), as when it
 * waits for its disk or for a failover: who renews or releases then waits, or gives up and does not
 * know. The server ends it by itself, also when nobody else does. A Sentinel that waits for less long
 * takes the primary for dead, as it would then: its pings wait behind a message that counts as a write.
 */
import { z } from 'zod';
import { parseDuration } from '../../../domain/duration.ts';
import { FaultNotApplied, TargetError } from '../../../domain/errors.ts';
import type { Evidence } from '../../../domain/lock/evidence.ts';
import { urlWithoutPassword } from '../../../domain/full-url.ts';
import { displayEndpoint, type Endpoint, type Target } from '../../../domain/target.ts';
import { waitShape } from '../../../platform/files/shapes.ts';
import type { ActiveFault, Fault, FaultContext } from '../../../chaos/faults/fault.ts';
import { infoOf, isWatched, reachOneRedis, withoutOneRedis } from './one-redis.ts';
import { connectionTo, order } from './redis-servers.ts';
import type { ServerConnection } from '../client/outcomes.ts';

/** How it is done; tests break it to see that the evidence notices. */
type WritePauser = (connection: ServerConnection, name: string, forMs: number) => Promise<void>;

const byCommand: WritePauser = (connection, name, forMs) =>
  order({ name, connection }, 'CLIENT', 'PAUSE', String(forMs), 'WRITE');

const deposed = "Sentinel would start a failover, and other clients' writes would be lost";

/** The server looks at its clock ten times a second. */
const earlyMs = 150;
const lateMs = 2000;

/** @param pause the injector instead of the shipped one */
export function createPauseWrites(pause: WritePauser = byCommand): Fault {
  return {
    name: 'pause-writes',
    title: 'temporarily block writes on the Redis server that has the lock',
    options: z.strictObject({
      server: z.int().min(1).max(99).optional(),
      for: waitShape
        .refine((span) => span >= 500 && span <= 30_000, 'from 500ms to 30s')
        .transform((span) => `${span}ms`),
    }),
    kind: 'instant',
    silences: false,
    needsServers: 1,
    unavailable: withoutOneRedis,
    live: ({ kind }) => (kind === 'redis-sentinel' ? deposed : []),
    undo: 'CLIENT UNPAUSE; the pause also expires automatically',
    begin: (context) => beginPause(context, pause),
  };
}

export const pauseWrites: Fault = createPauseWrites();

async function beginPause(context: FaultContext, pause: WritePauser): Promise<ActiveFault> {
  const { options, target, lock, worker, nowNs } = context;
  const { servers, name, endpoint, connect } = await reachOneRedis(context);
  const forMs = parseDuration(String(options['for']));
  const [operator, writer] = [connect(), connect(forMs + lateMs)];
  try {
    if (servers.shared && (await isWatched(operator))) {
      throw new FaultNotApplied(`${name} may be monitored by Sentinel: ${deposed}`, {
        code: 'fault-not-applied',
        definite: true,
      });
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
      // Deletes nothing, but the server cannot know that beforehand; in the lock's slot of a Cluster.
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
      // Whose lease runs out by it.
      return { target: worker.id, evidence, end: () => Promise.resolve([]) };
    });
  } finally {
    operator.close();
    writer.close();
  }
}

/** Ends such a pause before its time. @throws {TargetError} when the server does not answer */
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
