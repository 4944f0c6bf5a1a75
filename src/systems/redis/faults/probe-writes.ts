/** Writes that show what a primary accepts and replicates. They leave no key behind. */
import { runKeyPrefix } from '../../../chaos/protocol/cluster-access.ts';
import type { RedisReply, RedisSender, ServerConnection } from '../client/outcomes.ts';

type Sender = Pick<RedisSender, 'send'>;

const maxKeysTried = 2000;

const writeScript = `-- fencepost:probe
redis.call('SET', KEYS[1], string.rep('0', ARGV[1]), 'PX', 1000)
return redis.call('DEL', KEYS[1])`;

/** A key of the run that this server does not redirect to another. */
export async function probeKey(
  connection: Sender,
  prefix = `${runKeyPrefix}probe-`,
): Promise<string> {
  for (let number = 0; ; number += 1) {
    const key = `${prefix}${number}`;
    const reply = await connection.send('EXISTS', key);
    if (reply.outcome === 'ok' || reply.code !== 'MOVED' || number === maxKeysTried) return key;
  }
}

/** Adds about this many bytes to the replication stream. */
export function writeProbe(connection: Sender, key: string, bytes = 1): Promise<RedisReply> {
  return connection.send('EVAL', writeScript, 1, key, bytes);
}

/** Short, because a primary that is cut off may soon refuse the worker's acquire. */
const confirmMs = 300;

/** The reply to WAIT after a new write, or the failure of that write. */
export async function confirmProbe(
  connection: ServerConnection,
  replicas: number,
): Promise<RedisReply> {
  const pinned = await connection.pin();
  const written = await writeProbe(pinned, await probeKey(pinned));
  return written.outcome === 'ok' ? pinned.send('WAIT', replicas, confirmMs) : written;
}

/** Whether `min-replicas-to-write` refuses writes now. */
export async function lacksReplicas(connection: Sender): Promise<boolean> {
  // The server checks its replicas before the arguments, so this invalid write changes nothing.
  const reply = await connection.send('SET', await probeKey(connection), '', 'NX', 'XX');
  return reply.outcome === 'fail' && reply.code === 'NOREPLICAS';
}
