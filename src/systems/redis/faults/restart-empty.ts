/**
 * Restarts a Redis server without its data. All locks are lost, and fencing tokens restart at 1. If
 * the downtime (`down`) exceeds the longest lease, the lost locks would have expired anyway.
 */
import { setTimeout as delay } from 'node:timers/promises';
import { z } from 'zod';
import { parseDuration } from '../../../base/domain/duration.ts';
import type { Evidence } from '../../../base/domain/evidence.ts';
import { waitShape } from '../../../base/platform/files/shapes.ts';
import type { SystemFault, SystemFaultContext } from '../../../chaos/server-faults/system-fault.ts';
import { type ActiveFault, declaredFault } from '../../../chaos/server-faults/fault.ts';
import { keyExists, infoOf, openOneRedis, withoutOneRedis, type OneRedis } from './one-redis.ts';
import { untilFound } from '../../../base/platform/until-true.ts';
import type { ServerConnection } from '../client/outcomes.ts';
import { observeAgain } from '../../../chaos/server-faults/effects.ts';

/** Restarts the server. Tests replace it to verify the evidence checks. */
export type Restarter = (one: OneRedis, downMs: number, signal: AbortSignal) => Promise<void>;

const byKilling: Restarter = async ({ servers, name }, downMs, signal) => {
  await servers.kill(name);
  await delay(downMs, undefined, { signal });
  await servers.restartInLab(name, { empty: true });
};

const answersWithinMs = 10_000;

/** @param restart replaces the default injector */
export function createRestartEmpty(restart: Restarter = byKilling): SystemFault {
  return {
    ...declaredFault('restart-empty'),
    title: 'kill a server and restart it without its data',
    options: z.strictObject({
      server: z.int().min(1).max(99).optional(),
      down: waitShape
        .refine((span) => span <= 60_000, 'use a duration of at most 60s')
        .transform((span) => `${span}ms`)
        .optional(),
    }),
    unavailable: withoutOneRedis,
    undo: 'nothing to undo: the server is running again; if fencepost crashes, stop it',
    begin: (context) => beginRestart(context, restart),
  };
}

export const restartEmpty: SystemFault = createRestartEmpty();

async function beginRestart(context: SystemFaultContext, restart: Restarter): Promise<ActiveFault> {
  const { options, nowNs, signal } = context;
  const one = await openOneRedis(context);
  const { held, name } = one;
  const downMs = parseDuration(String(options['down'] ?? '0ms'));
  const request = async <T>(question: (connection: ServerConnection) => Promise<T>): Promise<T> => {
    const connection = one.connect();
    const answer = await question(connection);
    connection.close();
    return answer;
  };
  const runId = (): Promise<string | undefined> =>
    request(async (connection) => (await infoOf(connection))('run_id'));
  const before = await runId();
  await context.willDo(`${name} restarted empty`, { type: 'ends-with-run' });
  return context.withoutPolling(async () => {
    const killedNs = nowNs();
    await restart(one, downMs, signal);
    const awayMs = Number((nowNs() - killedNs) / 1_000_000n);
    const after = await untilFound(runId, answersWithinMs, signal);
    const hasRecord = () => request((connection) => keyExists(connection, held.key));
    const has = await untilFound(hasRecord, answersWithinMs, signal);
    const sees = (await observeAgain(context, answersWithinMs)) !== undefined;
    const another = before !== undefined && after !== undefined && after !== before;
    const evidence: readonly Evidence[] = [
      {
        source: name,
        atNs: nowNs(),
        fact: another ? `run id is new after ${awayMs} ms` : 'run id is unchanged or unknown',
        proves: 'the server restarted',
        holds: another && awayMs >= downMs,
      },
      {
        source: name,
        atNs: nowNs(),
        fact: `${shareText(has)} of the lock; its TTL was ${held.ttlMs} ms before`,
        proves: 'the server lost the lock',
        holds: has === false && held.ttlMs > 0,
      },
      {
        source: 'observer connection',
        atNs: nowNs(),
        fact: sees ? 'the lock can be observed again' : 'the lock cannot be observed',
        proves: 'the service is back',
        holds: sees,
      },
    ];
    return { target: name, evidence, end: () => Promise.resolve([]) };
  });
}

function shareText(has: boolean | undefined): string {
  if (has === undefined) return 'the server does not report its record';
  return has ? 'the server has the record' : 'the server has no record';
}
