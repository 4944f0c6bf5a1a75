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
    const reply = await connection.send(['INFO', 'keyspace'], { signal }).catch(tolerated);
    if (!Buffer.isBuffer(reply)) continue;
    for (const [, database = '', keys] of reply.toString().matchAll(/^db(\d+):keys=(\d+)/gm)) {
      if (Number(database) === connection.database) continue;
      const url = databaseUrl(target, connection, database);
      hints.set(
        url,
        `database ${database} has ${amount(Number(keys), 'key')} and was not read: use --target ${url}`,
      );
    }
  }
  if (hints.size > 0) tally.hints = [...hints.values()];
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
