/** Reads and writes whole keys of a temporary Redis server, in every database. */
import type { DataRow } from '../../../chaos/services/server-data.ts';
import { TargetError } from '../../../base/domain/errors.ts';
import { bytesToText, stringToText, textToBytes } from '../../../base/domain/text.ts';
import type { RedisCommand, RedisSender } from '../client/outcomes.ts';
import { items, type RedisValue } from '../client/replies.ts';

/** It is a tuple, because a snapshot keeps many as JSON. A string has no dump. */
export type KeyValue = readonly [
  name: string,
  database: string,
  ttlMs: number,
  kind: string,
  members: readonly RedisValue[],
  dump: string,
];

type Server = Pick<RedisSender, 'send'>;

export const keysPerRequest = 1000;

/** A cluster has only database 0, and its node refuses the keys of others. */
const prelude = `
local function databases() return string.gmatch(redis.call('INFO', 'keyspace'), 'db(%d+):') end
-- KEYS only hides an overdue key. SCAN makes the server report its expiry.
local function allKeys()
  redis.call('SCAN', 0, 'COUNT', redis.call('DBSIZE') + ${keysPerRequest})
  return redis.call('KEYS', '*')
end
local found = {}
local function add(key, database)
  local kind = redis.pcall('TYPE', key).ok
  if kind == nil or kind == 'none' then return end
  local dump = kind == 'string' and '' or redis.call('DUMP', key)
  local members = { dump }
  if kind == 'string' then members = { redis.call('GET', key) }
  elseif kind == 'list' then members = redis.call('LRANGE', key, 0, -1)
  elseif kind == 'set' then members = redis.call('SMEMBERS', key)
  elseif kind == 'zset' then members = redis.call('ZRANGE', key, 0, -1, 'WITHSCORES')
  elseif kind == 'hash' then members = redis.call('HGETALL', key)
  elseif kind == 'stream' then members = redis.call('XRANGE', key, '-', '+') end
  local ttl = redis.call('PTTL', key)
  found[#found + 1] = { key, database, ttl < 0 and 0 or math.max(1, ttl), kind, members, dump }
end`;
const forEachKey = (keys: string, action: string): string => `${prelude}
for database in databases() do
  redis.pcall('SELECT', database)
  for _, key in ipairs(${keys}) do ${action} end
end
return cjson.encode(found)`;
const readAllScript = forEachKey('allKeys()', 'add(key, database)');
const readScript = forEachKey('ARGV', 'add(key, database)');
const deleteScript = forEachKey('ARGV', `redis.pcall('DEL', key)`);
const scanScript = `${prelude}
redis.pcall('SELECT', ARGV[1])
local page = redis.call('SCAN', ARGV[2], 'COUNT', ${keysPerRequest})
for _, key in ipairs(page[2]) do add(key, ARGV[1]) end
return { page[1], cjson.encode(found) }`;
const writeScript = `redis.pcall('SELECT', ARGV[1])
if ARGV[3] ~= 'string' then return redis.call('RESTORE', KEYS[1], ARGV[2], ARGV[4], 'REPLACE') end
redis.call('SET', KEYS[1], ARGV[4])
if ARGV[2] ~= '0' then redis.call('PEXPIRE', KEYS[1], ARGV[2]) end`;

/** One JSON text is decoded several times as fast as a nested reply. Its strings have any bytes. */
function keyValuesOf(reply: RedisValue): readonly KeyValue[] {
  const json = Buffer.from(textToBytes(String(reply))).toString('latin1');
  return decoded(JSON.parse(json)) as readonly KeyValue[];
}

/** Lua encodes an empty list as an object. */
function decoded(value: unknown): unknown {
  if (typeof value === 'object') return Array.isArray(value) ? value.map(decoded) : [];
  if (typeof value !== 'string') return value;
  return /[\x80-\xff]/.test(value)
    ? bytesToText(Buffer.from(value, 'latin1'))
    : stringToText(value);
}

export async function readAllKeys(server: Server): Promise<readonly KeyValue[]> {
  return keyValuesOf(await send(server, 'EVAL', readAllScript, 0));
}

export async function readKeys(
  server: Server,
  names: readonly string[],
): Promise<readonly KeyValue[]> {
  return keyValuesOf(await send(server, 'EVAL', readScript, 0, ...names.map(textToBytes)));
}

export async function deleteKeys(server: Server, names: readonly string[]): Promise<void> {
  await send(server, 'EVAL', deleteScript, 0, ...names.map(textToBytes));
}

/** It may report a key twice. */
export async function scanValues(server: Server, onKey: (key: KeyValue) => void): Promise<void> {
  const keyspace = String(await send(server, 'INFO', 'keyspace'));
  for (const [, database = ''] of keyspace.matchAll(/db(\d+):/g)) {
    let cursor = '0';
    do {
      const [next, page] = items(await send(server, 'EVAL', scanScript, 0, database, cursor));
      keyValuesOf(page).forEach(onKey);
      cursor = String(next);
    } while (cursor !== '0');
  }
}

export async function writeKey(
  server: Server,
  [name, database, ttlMs, kind, [value], dump]: KeyValue,
): Promise<void> {
  const payload = textToBytes(kind === 'string' ? String(value) : dump);
  await send(server, 'EVAL', writeScript, 1, textToBytes(name), database, ttlMs, kind, payload);
}

export async function send(
  server: Pick<RedisSender, 'send'>,
  ...command: RedisCommand
): Promise<RedisValue> {
  const reply = await server.send(...command);
  if (reply.outcome === 'ok') return reply.value;
  throw new TargetError(
    `cannot read or copy the keys of the Redis server: ${reply.detail ?? reply.code}`,
    {
      code: 'observation-failed',
      hint: 'repeat the test; if it fails again, give the program less data',
    },
  );
}

export function rowsOf(kind: string, members: readonly RedisValue[]): readonly DataRow[] {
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
