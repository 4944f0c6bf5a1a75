/**
 * Sets the wall clock of a lab's Redis server forward. Redis stores each expiry as a wall-clock
 * time, so all its leases end that much earlier, and no holder is notified.
 */
import { z } from 'zod';
import type { SystemFault, SystemFaultContext } from '../../../chaos/server-faults/system-fault.ts';
import {
  type ActiveFault,
  type FaultPlace,
  declaredFault,
} from '../../../chaos/server-faults/fault.ts';
import { parseDuration } from '../../../base/domain/duration.ts';
import type { Evidence } from '../../../base/domain/evidence.ts';
import { durationShape } from '../../../base/platform/files/shapes.ts';
import type { ServerConnection } from '../client/outcomes.ts';
import { items } from '../client/replies.ts';
import { holdOn, infoOf, openOneRedis, withoutOneRedis, type OneRedis } from './one-redis.ts';

/** Moves the clock. Tests replace it to verify the evidence checks. */
export type ClockMover = (one: OneRedis, byMs: number) => void | Promise<void>;

const byLab: ClockMover = ({ servers, name }, byMs) => servers.source.lab?.advanceClock(name, byMs);

const minMs = 500;
const maxMs = 365 * 24 * 3600 * 1000;
/** Covers rounding. The time that the requests take is measured. */
const toleranceMs = 20;

/** @param move replaces the default injector */
export function createServerClockJump(move: ClockMover = byLab): SystemFault {
  return {
    ...declaredFault('server-clock-jump'),
    title: "set a Redis server's wall clock forward, so that its leases end early",
    options: z.strictObject({
      by: durationShape
        .refine((by) => by >= minMs && by <= maxMs, 'use a duration from 500ms to 365 days')
        .transform((by) => `${by}ms`),
      server: z.int().min(1).max(99).optional(),
    }),
    unavailable: (place, options) => withoutOneRedis(place, options) ?? withoutClock(place),
    undo: 'nothing to undo: the server stops with the run',
    begin: (context) => beginJump(context, move),
  };
}

export const serverClockJump: SystemFault = createServerClockJump();

function withoutClock({ kind }: FaultPlace): string | undefined {
  if (kind !== 'redis' && kind !== 'redlock')
    return 'on Sentinel and Cluster, a clock jump can also cause a failover; use redis or redlock';
  return process.platform === 'linux' ? undefined : 'this fault requires Linux';
}

/** NaN if the server does not answer. */
async function wallClockMs(connection: ServerConnection): Promise<number> {
  const reply = await connection.send('TIME');
  const [seconds, micros] = reply.outcome === 'ok' ? items(reply.value) : [];
  return Number(seconds) * 1000 + Number(micros) / 1000;
}

async function beginJump(context: SystemFaultContext, move: ClockMover): Promise<ActiveFault> {
  const { options, nowNs } = context;
  const byMs = parseDuration(String(options['by']));
  const one = await openOneRedis(context);
  const { name, held } = one;
  const connection = one.connect();
  const expiredKeys = async (): Promise<number> =>
    Number((await infoOf(connection))('expired_keys'));
  try {
    const expiredBefore = await expiredKeys();
    await context.willDo(`clock of ${name} set forward`, { type: 'ends-with-run' });
    const startNs = nowNs();
    const beforeMs = await wallClockMs(connection);
    await move(one, byMs);
    const movedMs = (await wallClockMs(connection)) - beforeMs;
    const elapsedMs = Number(nowNs() - startNs) / 1e6;
    const evidence: Evidence[] = [
      {
        source: name,
        atNs: nowNs(),
        fact: `TIME advanced by ${Math.round(movedMs)} ms within ${Math.ceil(elapsedMs)} ms`,
        proves: "the server's clock jumped",
        holds: movedMs >= byMs - toleranceMs && movedMs <= byMs + elapsedMs + toleranceMs,
      },
    ];
    // A shorter jump only shortens the lease.
    if (byMs > held.ttlMs) {
      const isHeld = (await holdOn(connection, context)) !== undefined;
      const expired = (await expiredKeys()) - expiredBefore;
      evidence.push({
        source: name,
        atNs: nowNs(),
        fact: `${expired} keys expired; the record is ${isHeld ? 'still there' : 'gone'}; its TTL was ${held.ttlMs} ms before`,
        proves: 'the lease expired early',
        holds: !isHeld && expired > 0 && held.ttlMs > elapsedMs,
      });
    }
    // The runner expects only the lease of a fault's target to expire.
    return { target: context.worker.id, evidence, end: () => Promise.resolve([]) };
  } finally {
    connection.close();
  }
}
