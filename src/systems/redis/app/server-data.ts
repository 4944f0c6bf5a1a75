/** Reads, saves and restores the keys of a temporary Redis server. */
import pLimit from 'p-limit';
import {
  maxPreparedRows,
  type DataChanges,
  type DataTable,
  type TrackedData,
} from '../../../chaos/services/server-data.ts';
import type { WatchWrites } from '../../../chaos/services/services.ts';
import { without } from '../../../base/domain/multiset.ts';
import { textToBytes } from '../../../base/domain/text.ts';
import type { ServerConnection, TargetConnection } from '../client/outcomes.ts';
import {
  keysPerRequest,
  readAllKeys,
  rowsOf,
  send,
  writeKey,
  type KeyValue,
} from './key-values.ts';
import { readCollections, unblockReads } from './queues.ts';
import { RedisSnapshots, type KeyChange } from './snapshots.ts';

/** @param connections one for each independent server */
export function redisData(
  connections: readonly Pick<TargetConnection, 'primaries' | 'send'>[],
): TrackedData {
  let servers: readonly RedisSnapshots[] | undefined;
  let prepared: DataChanges['prepared'];
  const uncompared = new Set<string>();
  const note = (keys: readonly KeyValue[]): void => {
    for (const part of keys.flatMap(uncomparedParts)) uncompared.add(part);
  };
  const primaries = async (): Promise<readonly ServerConnection[]> =>
    (await Promise.all(connections.map((one) => one.primaries()))).flat();
  return {
    uncompared,
    async snapshot() {
      if (servers === undefined) {
        servers = connections.map((connection) => new RedisSnapshots(connection));
        const all = await Promise.all(servers.map((one) => one.start()));
        const rowCount = all.reduce((sum, keys) => sum + keys.rowCount, 0);
        prepared =
          rowCount > maxPreparedRows
            ? undefined
            : all.flatMap((keys) =>
                [...keys.names()].flatMap((name) => keys.get(name).map(tableOf)),
              );
      }
      const owners = servers;
      const restores = await Promise.all(owners.map((one) => one.take()));
      return async () => {
        if (owners !== servers) return false;
        await Promise.all(restores.map((restore) => restore()));
        return true;
      };
    },
    async read(_maxRows, isIgnored) {
      const keys = (await Promise.all(connections.map(keysOf))).flat();
      const compared = keys.filter(([name]) => !isIgnored(name));
      note(compared);
      return compared.map(tableOf);
    },
    async raiseKey(key, distance) {
      await Promise.all(connections.map((one) => one.send('INCRBY', textToBytes(key), distance)));
    },
    transfer: transferOf(connections),
    collections: async () => (await Promise.all((await primaries()).map(readCollections))).flat(),
    async unblock() {
      await Promise.all((await primaries()).map((one) => unblockReads(one)));
    },
    async changes(_maxRows, isIgnored) {
      if (servers === undefined) return undefined;
      const changes = (await Promise.all(servers.map((one) => one.changes()))).flat();
      const compared = changes.filter(({ name }) => !isIgnored(name));
      note(compared.flatMap(({ now }) => now));
      return { tables: compared.flatMap(tablesOf), prepared };
    },
    forget() {
      for (const server of servers ?? []) server.close();
      servers = undefined;
    },
  };
}

function transferOf(
  connections: readonly Pick<TargetConnection, 'primaries' | 'send'>[],
): NonNullable<TrackedData['transfer']> {
  return {
    dump: async () => JSON.stringify(await Promise.all(connections.map(keysOf))),
    async load(dump) {
      const keys = JSON.parse(dump) as readonly (readonly KeyValue[])[];
      for (const [at, connection] of connections.entries())
        await pLimit(keysPerRequest).map(keys[at] ?? [], (key) => writeKey(connection, key));
    },
  };
}

async function keysOf(connection: Pick<TargetConnection, 'primaries'>): Promise<KeyValue[]> {
  return (await Promise.all((await connection.primaries()).map(readAllKeys))).flat();
}

/** What a key holds besides its rows. */
function uncomparedParts([, , ttlMs, kind]: KeyValue): readonly string[] {
  return [
    ...(ttlMs > 0 ? ['the TTLs of keys'] : []),
    ...(kind === 'list' ? ['the order of lists'] : []),
    ...(kind === 'stream' ? ['the order and consumer groups of streams'] : []),
  ];
}

function tableOf(key: KeyValue): DataTable & { readonly record: string } {
  const [name, database, ttlMs, kind, members] = key;
  return {
    name,
    record: `${database}:${name}`,
    rows: rowsOf(kind, members),
    persists: ttlMs === 0,
  };
}

function tablesOf({ name, before, now }: KeyChange): readonly DataTable[] {
  const [old, current] = [before.map(tableOf), now.map(tableOf)];
  return [...new Set([...old, ...current].map(({ record }) => record))].flatMap((record) => {
    const [first = [], last = []] = [old, current].map(
      (tables) => tables.find((table) => table.record === record)?.rows,
    );
    const [rows, removed] = [without(last, first), without(first, last)];
    const persists = [...old, ...current].some((table) => table.persists);
    return rows.length + removed.length === 0 ? [] : { name, record, rows, removed, persists };
  });
}

/** Compares the servers' counts of changes, which a save resets. */
export function redisWatch(
  connections: readonly Pick<TargetConnection, 'primaries'>[],
): WatchWrites {
  const read = async (): Promise<string> => {
    const primaries = (await Promise.all(connections.map((one) => one.primaries()))).flat();
    const infos = await Promise.all(primaries.map((one) => send(one, 'INFO', 'persistence')));
    return (
      infos
        .map(String)
        .join()
        .match(/rdb_(?:changes_since_last_save|last_save_time):\d+/g)
        ?.join() ?? ''
    );
  };
  return async () => {
    const before = await read();
    return async () => (before === '' ? undefined : (await read()) !== before);
  };
}
