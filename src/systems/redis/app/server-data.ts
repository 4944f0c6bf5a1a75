/** Reads, saves and restores the keys of a temporary Redis server. */
import pLimit from 'p-limit';
import type { DataRow, DataTable, ServerData } from '../../../app-test/servers/server-data.ts';
import type { WatchWrites } from '../../../app-test/servers/services.ts';
import { TargetError } from '../../../domain/errors.ts';
import { textToBytes } from '../../../domain/text.ts';
import type { RedisCommand, RedisSender, TargetConnection } from '../client/outcomes.ts';
import { items, type RedisValue } from '../client/replies.ts';

/** Returns `{ database, key, content(key) }` for every key. A cluster has only database 0. */
const everyKey = (content: string): string => `
local function content(key) ${content} end
local keys = {}
for database in string.gmatch(redis.call('INFO', 'keyspace'), 'db(%d+):') do
  redis.pcall('SELECT', database)
  for _, key in ipairs(redis.call('KEYS', '*')) do keys[#keys + 1] = { database, key, content(key) } end
end
return keys`;

const dumpScript = everyKey(
  `return { math.max(0, redis.call('PTTL', key)), redis.call('DUMP', key) }`,
);
const restoreScript = `redis.pcall('SELECT', ARGV[1]) return redis.call('RESTORE', KEYS[1], ARGV[2], ARGV[3], 'REPLACE')`;
const readScript = everyKey(`
local kind = redis.call('TYPE', key).ok
if kind == 'string' then return { kind, { redis.call('GET', key) } }
elseif kind == 'list' then return { kind, redis.call('LRANGE', key, 0, -1) }
elseif kind == 'set' then return { kind, redis.call('SMEMBERS', key) }
elseif kind == 'zset' then return { kind, redis.call('ZRANGE', key, 0, -1, 'WITHSCORES') }
elseif kind == 'hash' then return { kind, redis.call('HGETALL', key) }
elseif kind == 'stream' then return { kind, redis.call('XRANGE', key, '-', '+') } end
return { kind, { redis.call('DUMP', key) } }`);

/** @param connections one for each independent server */
export function redisData(
  connections: readonly Pick<TargetConnection, 'primaries' | 'send'>[],
  erase: () => Promise<void>,
): ServerData {
  return {
    async snapshot() {
      const saved = await Promise.all(
        connections.map(async (to) => (await runOnAll(to, dumpScript)).map((key) => ({ to, key }))),
      );
      return async () => {
        await erase();
        await pLimit(32).map(saved.flat(), ({ to, key: [database, name, content] }) => {
          const [ttlMs, dump] = items(content);
          const [key, payload] = [textToBytes(String(name)), textToBytes(String(dump))];
          return send(to, 'EVAL', restoreScript, 1, key, String(database), String(ttlMs), payload);
        });
        return true;
      };
    },
    async read(_maxRows, isIgnored) {
      const keys = (await Promise.all(connections.map((one) => runOnAll(one, readScript)))).flat();
      return keys
        .map(([database, key, content]): DataTable => {
          const [kind, members] = items(content);
          const record = `${String(database)}:${String(key)}`;
          return { name: String(key), record, rows: rowsOf(String(kind), items(members)) };
        })
        .filter(({ name }) => !isIgnored(name));
    },
  };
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

async function runOnAll(
  connection: Pick<TargetConnection, 'primaries'>,
  script: string,
): Promise<readonly (readonly RedisValue[])[]> {
  const primaries = await connection.primaries();
  const replies = await Promise.all(primaries.map((primary) => send(primary, 'EVAL', script, 0)));
  return replies.flatMap(items).map(items);
}

async function send(
  server: Pick<RedisSender, 'send'>,
  ...command: RedisCommand
): Promise<RedisValue> {
  const reply = await server.send(...command);
  if (reply.outcome === 'ok') return reply.value;
  throw new TargetError(
    `cannot copy the keys of the temporary Redis server: ${reply.detail ?? reply.code}`,
    {
      code: 'observation-failed',
      hint: 'repeat the test; if it fails again, give the program less data',
    },
  );
}

function rowsOf(kind: string, members: readonly RedisValue[]): readonly DataRow[] {
  if (kind === 'hash') return [hashRow(members)];
  if (kind === 'stream') return members.map((entry) => hashRow(items(items(entry)[1])));
  if (kind === 'zset') return pairsOf(members).map(([value, score]) => ({ value, score }));
  return members.map((value) => ({ value: String(value) }));
}

function hashRow(members: readonly RedisValue[]): DataRow {
  return Object.fromEntries(pairsOf(members));
}

function pairsOf(members: readonly RedisValue[]): readonly (readonly [string, string])[] {
  return members.flatMap((one, at) =>
    at % 2 === 0 ? [[String(one), String(members[at + 1])] as const] : [],
  );
}
