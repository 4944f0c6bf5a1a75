/** Names the other Redis databases that have keys, for a listing that found no lock. */
import { amount } from '../../../domain/amount.ts';
import { urlWithoutPassword } from '../../../domain/full-url.ts';
import { displayTarget, type Target } from '../../../domain/target.ts';
import type { ListTally } from '../../../locks/backend.ts';
import type { RedisConnection } from '../client/connection.ts';
import { tolerated } from '../client/errors.ts';
import { sentinelParams, serverTarget } from '../target.ts';

/** Adds no hint for a server that does not answer INFO. */
export async function noteOtherDatabases(
  target: Target,
  connections: readonly RedisConnection[],
  tally: ListTally,
  signal: AbortSignal,
): Promise<void> {
  const hints = new Map<string, string>();
  for (const connection of connections) {
    for (const { database, keys, url } of await otherDatabases(target, connection, signal)) {
      hints.set(
        url,
        `database ${database} has ${amount(keys, 'key')} and was not read: use --target ${url}`,
      );
    }
  }
  if (hints.size > 0) tally.hints = [...hints.values()];
}

/** The server's other databases that have keys. Each `url` is quoted for the shell. */
export async function otherDatabases(
  target: Target,
  connection: RedisConnection,
  signal: AbortSignal,
): Promise<readonly { database: string; keys: number; url: string }[]> {
  const reply = await connection.send(['INFO', 'keyspace'], { signal }).catch(tolerated);
  if (!Buffer.isBuffer(reply)) return [];
  return [...reply.toString().matchAll(/^db(\d+):keys=(\d+)/gm)]
    .filter(([, database]) => Number(database) !== connection.database)
    .map(([, database = '', keys]) => ({
      database,
      keys: Number(keys),
      url: databaseUrl(target, connection, database),
    }));
}

/** Sentinel and Cluster URLs take no database number, so the URL names the server itself. */
function databaseUrl(target: Target, { host, endpoint }: RedisConnection, path: string): string {
  const port = Number(endpoint.slice(endpoint.lastIndexOf(':') + 1));
  const other: Target =
    target.kind === 'redlock'
      ? { ...target, path }
      : { ...serverTarget(target, { host, port }), path };
  const options = new URLSearchParams(urlWithoutPassword(other).split('?')[1]);
  for (const name of ['nat', ...Object.values(sentinelParams)]) options.delete(name);
  return options.size === 0
    ? displayTarget(other)
    : `'${displayTarget(other)}?${options.toString()}'`;
}
