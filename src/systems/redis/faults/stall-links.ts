/**
 * Fills the sockets between a primary and its frozen replicas. Later writes then wait in the primary's
 * own memory and die with it, while it still counts the replicas as connected.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { ServerConnection } from '../client/outcomes.ts';
import { infoOf } from './one-redis.ts';
import { probeKey, writeProbe } from './probe-writes.ts';

const chunkBytes = 256 * 1024;
/** `omem` also counts the block that is being sent, so a link is stalled only well above that. */
const stalledBytes = 4 * chunkBytes;
/** Below the default output buffer limit for replicas. Linux buffers about 4 MiB for a socket. */
const maxFillBytes = 48 * 1024 * 1024;
/** A chunk exists several times while it is written. */
const headroomBytes = 16 * chunkBytes;
/** A replica that still reads empties its buffer in this time. */
const drainMs = 100;

/** The number of replicas to which a write would still be sent. Undefined if it cannot be read. */
export async function countFlowingLinks(
  connection: ServerConnection,
  belowBytes = stalledBytes,
): Promise<number | undefined> {
  const reply = await connection.send('CLIENT', 'LIST', 'TYPE', 'replica');
  if (reply.outcome !== 'ok') return undefined;
  const unsent = [...String(reply.value).matchAll(/ omem=(\d+)/g)];
  return unsent.filter(([, bytes]) => Number(bytes) < belowBytes).length;
}

/**
 * @param flowing the number of replicas that are not frozen
 * @returns why the links could not be stalled, or undefined if they are
 */
export async function stallLinks(
  connection: ServerConnection,
  flowing: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  const key = await probeKey(connection);
  const areStalled = async (): Promise<boolean> =>
    ((await countFlowingLinks(connection, 2 * stalledBytes)) ?? Infinity) <= flowing;
  for (let written = 0; written < maxFillBytes; written += chunkBytes) {
    signal.throwIfAborted();
    if (!(await hasHeadroom(connection))) return 'the primary is too close to its maxmemory';
    const reply = await writeProbe(connection, key, chunkBytes);
    if (reply.outcome !== 'ok') return `the primary answered ${reply.code} to a write`;
    if (!(await areStalled())) continue;
    await delay(drainMs, undefined, { signal });
    if (await areStalled()) return undefined;
  }
  return 'the replicas kept receiving';
}

/** The filler must not evict the keys of other clients. */
async function hasHeadroom(connection: ServerConnection): Promise<boolean> {
  const info = await infoOf(connection);
  const limitBytes = Number(info('maxmemory'));
  return limitBytes === 0 || limitBytes - Number(info('used_memory')) > headroomBytes;
}
