/** Names the other Redis databases that have keys, for a listing that found no lock. */
import { amount } from '../../../base/domain/amount.ts';
import { urlWithoutPassword } from '../../../base/domain/full-url.ts';
import { displayTarget, type Target } from '../../../base/domain/target.ts';
import type { ListTally } from '../../../locks/backend.ts';
import type { RedisConnection } from '../client/connection.ts';
import { tolerated } from '../client/errors.ts';
import { primaryNameOf } from '../target.ts';

/** Adds no hint for a server that does not answer INFO. */
export async function noteOtherDatabases(
  target: Target,
  connections: readonly RedisConnection[],
  tally: ListTally,
  signal: AbortSignal,
): Promise<void> {
  const keyCounts = new Map<string, number>();
  for (const connection of connections) {
    for (const { database, keys } of await otherDatabases(target, connection, signal)) {
      const before = keyCounts.get(database) ?? 0;
      // The servers of a Redlock hold copies of the same keys.
      keyCounts.set(database, target.kind === 'redlock' ? Math.max(before, keys) : before + keys);
    }
  }
  if (keyCounts.size === 0) return;
  tally.hints = [...keyCounts].map(
    ([database, keys]) =>
      `database ${database} has ${amount(keys, 'key')} and was not read: use --target ${databaseUrl(target, database)}`,
  );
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
      url: databaseUrl(target, database),
    }));
}

function databaseUrl(target: Target, database: string): string {
  const path = target.kind === 'redis-sentinel' ? `${primaryNameOf(target)}/${database}` : database;
  const other: Target = { ...target, path };
  const options = new URLSearchParams(urlWithoutPassword(other).split('?')[1]);
  return options.size === 0
    ? displayTarget(other)
    : `'${displayTarget(other)}?${options.toString()}'`;
}
