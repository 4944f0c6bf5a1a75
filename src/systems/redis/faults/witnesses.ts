/** Reads and writes the keys of a witness through the target's address, as a client would. */
import type { WitnessStore } from '../../../chaos/protocol/cluster-access.ts';
import { observationFailed } from '../../../chaos/protocol/observation.ts';
import type { Target } from '../../../domain/target.ts';
import type { RedisCommand, TargetConnection } from '../client/outcomes.ts';
import type { RedisValue } from '../client/replies.ts';
import { connectToTarget } from '../client/routing.ts';
import { probeKey } from './probe-writes.ts';
import { faultClient } from './redis-servers.ts';

export const redisWitnesses: WitnessStore = {
  spread: (target, prefix) =>
    withTarget(target, async (connection) =>
      Promise.all((await connection.primaries()).map((primary) => probeKey(primary, prefix))),
    ),
  async write(target, key, value) {
    await request(target, 'SET', key, value);
  },
  async read(target, key) {
    const value = await request(target, 'GET', key);
    return typeof value === 'string' ? value : undefined;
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

async function request(target: Target, ...command: RedisCommand): Promise<RedisValue> {
  const reply = await withTarget(target, (connection) => connection.send(...command));
  if (reply.outcome === 'ok') return reply.value;
  throw observationFailed(`${command[0]} failed: ${reply.detail ?? reply.code}`);
}
