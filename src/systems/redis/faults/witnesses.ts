/** Reads and writes the keys of a witness through the target's address, as a client would. */
import type { WitnessStore } from '../../../chaos/protocol/cluster-access.ts';
import { observationFailed } from '../../../chaos/protocol/observation.ts';
import type { Target } from '../../../base/domain/target.ts';
import type { TargetConnection } from '../client/outcomes.ts';
import type { RedisValue } from '../client/replies.ts';
import { connectToTarget } from '../client/routing.ts';
import { probeKey } from './probe-writes.ts';
import { faultClient, withServer } from './redis-servers.ts';

export const redisWitnesses: WitnessStore = {
  async spread(target, prefix) {
    if (target.kind === 'redlock') return target.endpoints.map((_, at) => `${prefix}${at}`);
    return withTarget(target, async (connection) =>
      Promise.all((await connection.primaries()).map((primary) => probeKey(primary, prefix))),
    );
  },
  async write(target, key, value) {
    await request(target, 'SET', key, value);
  },
  async read(target, key) {
    const value = await request(target, 'GET', key);
    return typeof value === 'string' ? value : undefined;
  },
  async readAt(target, server, key) {
    const reply = await withServer(target, server, (connection) => connection.send('GET', key));
    return reply.outcome === 'ok' && typeof reply.value === 'string' ? reply.value : undefined;
  },
  async remove(target, key) {
    await request(target, 'DEL', key);
  },
};

async function withTarget<T>(
  target: Target,
  work: (connection: TargetConnection) => Promise<T>,
): Promise<T> {
  const connection = await connectToTarget(faultClient(target));
  try {
    return await work(connection);
  } finally {
    connection.close();
  }
}

/** Redlock's servers are independent, so the number at the end of a key chooses one. */
function holderOf(target: Target, key: string): Target {
  if (target.kind !== 'redlock') return target;
  const endpoint = target.endpoints[Number(/\d*$/.exec(key)?.[0])] ?? target.endpoints[0];
  return { ...target, kind: 'redis', endpoints: [endpoint] };
}

async function request(
  target: Target,
  ...command: [name: string, key: string, ...string[]]
): Promise<RedisValue> {
  const [name, key] = command;
  const reply = await withTarget(holderOf(target, key), (one) => one.send(...command));
  if (reply.outcome === 'ok') return reply.value;
  throw observationFailed(`${name} failed: ${reply.detail ?? reply.code}`);
}
