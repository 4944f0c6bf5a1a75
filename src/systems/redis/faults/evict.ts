/**
 * Evicts the lock's key before its lease ends by briefly lowering `maxmemory`. Volatile policies
 * evict keys that have a TTL. `allkeys-lru` also evicts the fencing counter.
 */
import { z } from 'zod';
import type { Evidence } from '../../../base/domain/evidence.ts';
import type { SystemFault, SystemFaultContext } from '../../../chaos/server-faults/system-fault.ts';
import { type ActiveFault, declaredFault } from '../../../chaos/server-faults/fault.ts';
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
export interface MemoryTaker {
  readonly take: (connection: ServerConnection, lock: string, policy: string) => Promise<void>;
  readonly giveBack: (
    connection: ServerConnection,
    maxmemory: string,
    policy: string,
  ) => Promise<void>;
}

const byConfig: MemoryTaker = {
  take: (connection, _lock, policy) => setMemory(connection, '1', policy),
  giveBack: setMemory,
};

const policies = ['volatile-ttl', 'volatile-lru', 'volatile-random', 'allkeys-lru'] as const;

const evictedWithinMs = 3000;

/**
 * @param broken overrides for the default injector
 * @param withinMs timeout for the eviction
 */
export function createEvict(
  broken: Partial<MemoryTaker> = {},
  withinMs = evictedWithinMs,
): SystemFault {
  return {
    ...declaredFault('evict'),
    title: "make a full server evict the lock's key before its lease ends",
    options: z.strictObject({ policy: z.enum(policies).optional() }),
    unavailable: withoutDecidingRedis,
    undo: 'restore maxmemory and its policy; if fencepost crashes, stop the server',
    begin: (context) => beginEvict(context, { ...byConfig, ...broken }, withinMs),
  };
}

export const evict: SystemFault = createEvict();

async function beginEvict(
  context: SystemFaultContext,
  taker: MemoryTaker,
  withinMs: number,
): Promise<ActiveFault> {
  const { observer, lock, options, nowNs, signal } = context;
  const one = await openOneRedis(context);
  const { name, held } = one;
  const connection = one.connect();
  try {
    const before = await infoOf(connection);
    const [limit, policy] = memoryLimits(before);
    await context.willDo(`maxmemory of ${name} reduced`, { type: 'ends-with-run' });
    await taker.take(connection, lock, String(options['policy'] ?? policies[0]));
    const gone = async (): Promise<boolean> => (await observer.state(lock)).kind === 'absent';
    const absent = await untilTrue(gone, withinMs, signal);
    const after = await infoOf(connection);
    await taker.giveBack(connection, limit, policy);
    const back = memoryLimits(await infoOf(connection));
    const grew = (field: string): number => Number(after(field)) - Number(before(field));
    const evidence: readonly Evidence[] = [
      {
        source: name,
        atNs: nowNs(),
        fact: `${grew('evicted_keys')} keys evicted, ${grew('expired_keys')} expired`,
        proves: 'keys were evicted, and none expired',
        holds: grew('evicted_keys') > 0 && grew('expired_keys') === 0,
      },
      {
        source: 'observer connection',
        atNs: nowNs(),
        fact: `${absent ? 'no lock' : 'the lock exists'}; its TTL was ${held.ttlMs} ms before`,
        proves: 'the lock was removed before its lease expired',
        holds: absent && held.ttlMs > 0,
      },
      {
        source: name,
        atNs: nowNs(),
        fact: `afterwards maxmemory ${back.join(', policy ')}`,
        proves: 'the memory limit is restored',
        holds: back[0] === limit && back[1] === policy,
      },
    ];
    return { target: name, evidence, end: () => Promise.resolve([]) };
  } finally {
    connection.close();
  }
}
