/**
 * Kills a Redis server and restarts it with the data that `keep-data` saved, simulating a snapshot
 * restore or a lost append-only file tail. Later grants are lost and the fencing counter decreases.
 * Queries before and after the restart provide the evidence.
 */
import { z } from 'zod';
import { notApplied } from '../../../base/domain/errors.ts';
import type { Evidence } from '../../../base/domain/evidence.ts';
import { fencedKeys } from '../conventions/fenced-layout.ts';
import type { SystemFault, SystemFaultContext } from '../../../chaos/server-faults/system-fault.ts';
import { type ActiveFault, declaredFault } from '../../../chaos/server-faults/fault.ts';
import { cutTail, isDataKept, putBack } from './kept-data.ts';
import { keyExists, infoOf, openOneRedis, withoutDecidingRedis } from './one-redis.ts';
import { untilTrue } from '../../../base/platform/until-true.ts';
import type { ServerConnection } from '../client/outcomes.ts';
import { settingOf } from '../client/setting.ts';
import { observeAgain } from '../../../chaos/server-faults/effects.ts';

/**
 * Rolls back a stopped server's data. Tests replace it.
 * @returns bytes lost
 */
export type Ager = (data: string, lost: 'snapshot' | 'aof-tail') => number;

const byFiles: Ager = (data, lost) => (lost === 'snapshot' ? putBack(data) : cutTail(data));
const routes = ['snapshot', 'aof-tail'] as const;
const answersWithinMs = 10_000;

/** @param age replaces the default injector */
export function createRestartOlder(age: Ager = byFiles): SystemFault {
  return {
    ...declaredFault('restart-older'),
    title: 'kill a server and restart it with the data that keep-data saved',
    options: z.strictObject({ from: z.enum(routes) }),
    unavailable: withoutDecidingRedis,
    undo: 'nothing to undo: the server is running again; if fencepost crashes, stop it',
    begin: (context) => beginRestart(context, age),
  };
}

export const restartOlder: SystemFault = createRestartOlder();

/** The server's run ID and lock state. */
interface Reported {
  readonly runId: string | undefined;
  readonly has: boolean | undefined;
  /** The fencing counter, if any. */
  readonly counter: bigint | undefined;
}

async function beginRestart(context: SystemFaultContext, age: Ager): Promise<ActiveFault> {
  const { lock, options, signal } = context;
  const one = await openOneRedis(context);
  const { name, servers, held } = one;
  const first = one.connect();
  const data = await settingOf(first, 'dir');
  const before = await tellsOf(first, held.key, lock);
  first.close();
  if (data === undefined || !isDataKept(data)) {
    throw notApplied(
      `cannot restart ${name} with older data: no copy of its data was saved`,
      'add a `keep-data` step before this one',
    );
  }
  const route = routes.find((known) => known === options['from']) ?? 'snapshot';
  await context.willDo(`${name} restarted with older data`, { type: 'ends-with-run' });
  return context.withoutPolling(async () => {
    await servers.kill(name);
    const lostBytes = age(data, route);
    await servers.restartInLab(name, { empty: false });
    const connection = one.connect();
    let after = await tellsOf(connection, held.key, lock);
    await untilTrue(
      async () => (after = await tellsOf(connection, held.key, lock)).has !== undefined,
      answersWithinMs,
      signal,
    );
    connection.close();
    await observeAgain(context, answersWithinMs);
    const evidence = agedEvidence(name, { before, after, lostBytes }, held.ttlMs, context);
    return { target: name, evidence, end: () => Promise.resolve([]) };
  });
}

async function tellsOf(connection: ServerConnection, key: string, lock: string): Promise<Reported> {
  const counter = await connection.send('GET', fencedKeys(lock).fence);
  const value = counter.outcome === 'ok' ? counter.value : undefined;
  return {
    runId: (await infoOf(connection))('run_id'),
    has: await keyExists(connection, key),
    counter: typeof value === 'string' ? BigInt(value) : undefined,
  };
}

function agedEvidence(
  name: string,
  { before, after, lostBytes }: { before: Reported; after: Reported; lostBytes: number },
  ttlMs: number,
  { nowNs }: SystemFaultContext,
): readonly Evidence[] {
  const another = after.runId !== undefined && after.runId !== before.runId;
  const about = { source: name, atNs: nowNs() };
  const counted: Evidence = {
    ...about,
    fact: `fence counter ${before.counter ?? 'none'} before, ${after.counter ?? 'none'} after`,
    proves: 'the counter decreased',
    holds: before.counter !== undefined && (after.counter ?? 0n) < before.counter,
  };
  return [
    {
      ...about,
      fact: `${another ? 'run id is new' : 'run id is unchanged'}, ${lostBytes} bytes of data lost`,
      proves: 'the server restarted with older data',
      holds: another && lostBytes > 0,
    },
    {
      ...about,
      fact: `the lock is ${after.has === false ? 'gone' : 'there'}; its TTL was ${ttlMs} ms before`,
      proves: 'the server lost the lock',
      holds: after.has === false && ttlMs > 0,
    },
    ...(before.counter === undefined ? [] : [counted]),
  ];
}
