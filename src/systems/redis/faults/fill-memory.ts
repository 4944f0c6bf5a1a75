/**
 * Simulates a full Redis server with eviction disabled. Holders can renew and release their locks,
 * but new acquires fail.
 */
import { z } from 'zod';
import type { Evidence } from '../../../base/domain/evidence.ts';
import type { SystemFault, SystemFaultContext } from '../../../chaos/server-faults/system-fault.ts';
import { endOnce, type ActiveFault, declaredFault } from '../../../chaos/server-faults/fault.ts';
import {
  infoOf,
  memoryLimits,
  openOneRedis,
  setMemory,
  withoutDecidingRedis,
} from './one-redis.ts';
import { untilTrue } from '../../../base/platform/until-true.ts';
import type { ServerConnection } from '../client/outcomes.ts';

/** Lowers and restores the memory limit. Tests replace it to verify the evidence checks. */
export interface MemoryFiller {
  readonly fill: (connection: ServerConnection) => Promise<void>;
  readonly giveBack: (
    connection: ServerConnection,
    maxmemory: string,
    policy: string,
  ) => Promise<void>;
}

const byConfig: MemoryFiller = {
  fill: (connection) => setMemory(connection, '1', 'noeviction'),
  giveBack: setMemory,
};

const changedWithinMs = 3000;

/**
 * @param broken overrides for the default injector
 * @param withinMs timeout for each state change
 */
export function createFillMemory(
  broken: Partial<MemoryFiller> = {},
  withinMs = changedWithinMs,
): SystemFault {
  return {
    ...declaredFault('fill-memory'),
    title: "fill a server's memory, so that it rejects writes",
    options: z.strictObject({}),
    unavailable: withoutDecidingRedis,
    undo: 'restore maxmemory and its policy; if fencepost crashes, stop the server',
    begin: (context) => beginFill(context, { ...byConfig, ...broken }, withinMs),
  };
}

export const fillMemory: SystemFault = createFillMemory();

async function beginFill(
  context: SystemFaultContext,
  filler: MemoryFiller,
  withinMs: number,
): Promise<ActiveFault> {
  const { observer, lock, owner, nowNs, signal } = context;
  const one = await openOneRedis(context);
  const { name } = one;
  const connection = one.connect();
  const before = await infoOf(connection);
  const [limit, policy] = memoryLimits(before);
  /** Writes an expiring probe key in the lock's slot. Returns OK or the error code. */
  const answered = async (): Promise<string> => {
    const reply = await connection.send('SET', `{${lock}}/full`, '1', 'PX', '60000');
    return reply.outcome === 'ok' ? 'OK' : reply.code;
  };
  const writes = async (wanted: string, proves: string): Promise<Evidence> => {
    let reported = '';
    const holds = await untilTrue(
      async () => (reported = await answered()) === wanted,
      withinMs,
      signal,
    );
    return { source: name, atNs: nowNs(), fact: `a write returned ${reported}`, proves, holds };
  };
  const keeps = async (): Promise<Evidence> => {
    const state = await observer.state(lock);
    const grew =
      Number((await infoOf(connection))('evicted_keys')) - Number(before('evicted_keys'));
    const held = state.kind === 'held' && state.owner === owner;
    const fact = `${held ? 'the lock exists' : 'the lock is gone'}, ${grew} keys evicted`;
    const proves = 'a full server keeps its existing locks';
    return { source: name, atNs: nowNs(), fact, proves, holds: held && grew === 0 };
  };
  const end = async (): Promise<readonly Evidence[]> => {
    const lasted = await writes('OOM', 'the server stayed full during the fault');
    await filler.giveBack(connection, limit, policy);
    const evidence = [lasted, await writes('OK', 'the memory limit is restored')];
    connection.close();
    return evidence;
  };
  try {
    await context.willDo(`memory of ${name} used up`, { type: 'ends-with-run' });
    await filler.fill(connection);
    const evidence = [await writes('OOM', 'the server is full'), await keeps()];
    return { target: name, evidence, end: endOnce(end) };
  } catch (error) {
    await setMemory(connection, limit, policy);
    connection.close();
    throw error;
  }
}
