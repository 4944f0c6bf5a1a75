/** What a test of a queue worker requires of a Redis server. */
import pLimit from 'p-limit';
import { textToBytes } from '../../../base/domain/text.ts';
import type {
  KeyCollection,
  QueueRecords,
  SharedQueue,
} from '../../../chaos/services/server-data.ts';
import type { RedisSender, TargetConnection } from '../client/outcomes.ts';
import { items, type RedisValue } from '../client/replies.ts';
import { rowsOf, send } from './key-values.ts';

type Server = Pick<RedisSender, 'send'>;

/** The unread entries of a stream are counted up to this number. */
const maxUnreadEntries = 1000;
const sampleEntries = 100;
const sampleBytes = 4096;
const maxReadsInFlight = 16;

/** `add` notes the key, its type or the state of a stream, its size, and the lowest score of a sorted set. */
const collectionsPrelude = `
local found = {}
local function addStream(key)
  for _, reply in ipairs(redis.call('XINFO', 'GROUPS', key)) do
    local group = {}
    for at = 1, #reply, 2 do group[reply[at]] = reply[at + 1] end
    if group.pending > 0 then found[#found + 1] = { key, 'unacknowledged', group.pending } end
    local rest = redis.call('XRANGE', key, group['last-delivered-id'], '+', 'COUNT', ${maxUnreadEntries})
    local unread = #rest
    if unread > 0 and rest[1][1] == group['last-delivered-id'] then unread = unread - 1 end
    if unread > 0 then found[#found + 1] = { key, 'unread', unread } end
  end
end
local function add(key)
  local kind = redis.pcall('TYPE', key).ok
  if kind == 'list' then found[#found + 1] = { key, kind, redis.call('LLEN', key) }
  elseif kind == 'set' then found[#found + 1] = { key, kind, redis.call('SCARD', key) }
  elseif kind == 'zset' then
    local score = redis.call('ZRANGE', key, 0, 0, 'WITHSCORES')[2]
    found[#found + 1] = { key, kind, redis.call('ZCARD', key), score }
  elseif kind == 'stream' then addStream(key) end
  return kind
end`;

const allCollectionsScript = `${collectionsPrelude}
for database in string.gmatch(redis.call('INFO', 'keyspace'), 'db(%d+):') do
  redis.pcall('SELECT', database)
  for _, key in ipairs(redis.call('KEYS', '*')) do add(key) end
end
return found`;

/** Returns the type of KEYS[1] in database ARGV[1], some of its members, and what `add` has found. */
const sampleScript = `${collectionsPrelude}
redis.pcall('SELECT', ARGV[1])
local key, members = KEYS[1], {}
local kind = add(key)
if kind == 'string' then members = { redis.call('GETRANGE', key, 0, ${sampleBytes - 1}) }
elseif kind == 'list' then members = redis.call('LRANGE', key, 0, ${sampleEntries - 1})
elseif kind == 'zset' then members = redis.call('ZRANGE', key, 0, ${sampleEntries - 1}, 'WITHSCORES')
elseif kind == 'set' then members = redis.call('SSCAN', key, 0, 'COUNT', ${sampleEntries})[2]
elseif kind == 'hash' then members = redis.call('HSCAN', key, 0, 'COUNT', ${sampleEntries})[2]
elseif kind == 'stream' then members = redis.call('XREVRANGE', key, '+', '-', 'COUNT', ${sampleEntries}) end
return { kind, members, found }`;

/** Only for a temporary server. */
export async function readCollections(server: Server): Promise<readonly KeyCollection[]> {
  return items(await send(server, 'EVAL', allCollectionsScript, 0)).map(collectionOf);
}

function collectionOf(entry: RedisValue): KeyCollection {
  const [name = '', kind, size, score] = items(entry).map(String);
  const collection = { name, size: Number(size) };
  if (kind === 'unread' || kind === 'unacknowledged') return { ...collection, state: kind };
  return score === undefined ? collection : { ...collection, score: Number(score) };
}

/** A client that waits for replicas keeps waiting. @param addresses by default, those of all clients */
export async function unblockReads(server: Server, addresses?: readonly string[]): Promise<void> {
  const clients = await server.send('CLIENT', 'LIST', 'TYPE', 'normal');
  if (clients.outcome !== 'ok') return;
  for (const client of String(clients.value).split(/(?=id=\d+ addr=)/)) {
    const [, id, address = ''] =
      /^id=(\d+) addr=(\S+) .*flags=\w*b.* cmd=(?!wait)/.exec(client) ?? [];
    if (id !== undefined && addresses?.includes(address) !== false)
      await server.send('CLIENT', 'UNBLOCK', id, 'TIMEOUT');
  }
}

export function sharedQueueOf(connection: TargetConnection): SharedQueue {
  return {
    async read(records) {
      const all = await pLimit(maxReadsInFlight).map(records, (one) => sample(connection, one));
      return {
        tables: all.flatMap(({ tables }) => tables),
        collections: all.flatMap(({ collections }) => collections),
      };
    },
    async unblock(addresses) {
      await Promise.all((await connection.primaries()).map((one) => unblockReads(one, addresses)));
    },
  };
}

async function sample(server: Server, record: string): Promise<QueueRecords> {
  const [database, name] = [Number.parseInt(record, 10), record.slice(record.indexOf(':') + 1)];
  const reply = await send(server, 'EVAL', sampleScript, 1, textToBytes(name), database);
  const [kind, members, found] = items(reply);
  if (kind === 'none') return { tables: [], collections: [] };
  const rows = rowsOf(String(kind), items(members));
  return { tables: [{ name, record, rows }], collections: items(found).map(collectionOf) };
}
