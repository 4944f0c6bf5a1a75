/** Reads and replaces single keys on the user's Redis. A key is `DATABASE:NAME`. */
import { createLRU } from 'lru.min';
import { textToBytes } from '../../../base/domain/text.ts';
import type { Target } from '../../../base/domain/target.ts';
import type { WireRequest } from '../../../chaos/proxy/wire.ts';
import type { KeyAccess, KeyState, KeyTable, KeyUse } from '../../../chaos/protocol/key-access.ts';
import type { RedisArgument, RedisSender } from '../client/outcomes.ts';
import { items, type RedisValue } from '../client/replies.ts';
import { databaseOf } from '../target.ts';
import { rowsOf, send } from './key-values.ts';

/** A script blocks the server for as long as it reads. */
const maxMembers = 2000;
const maxStringBytes = 4 * 1024 ** 2;
/** Before Redis 7, a deadline can only be computed from two readings of the clock. */
const deadlineErrorMs = 20;

const selectKey = `
if ARGV[1] ~= '' then redis.call('SELECT', ARGV[1]) end
local key = KEYS[1]
local kind = redis.call('TYPE', key).ok`;

/** Sets `digest`, unless the key is too large. A dump would differ between a primary and its replica. */
const readState = `${selectKey}
local now, ttl = redis.call('TIME'), redis.call('PTTL', key)
local deadline = ttl < 0 and 0 or now[1] * 1000 + math.floor(now[2] / 1000) + ttl
local sizes = { string = 'STRLEN', list = 'LLEN', set = 'SCARD', zset = 'ZCARD', hash = 'HLEN', stream = 'XLEN' }
local size = sizes[kind] and redis.call(sizes[kind], key)
local digest, counts, members = kind == 'none' and '', 0
if size and size <= (kind == 'string' and ${maxStringBytes} or ${maxMembers}) then
  if kind == 'string' then members = { redis.call('GET', key) }
  elseif kind == 'list' then members = redis.call('LRANGE', key, 0, -1)
  elseif kind == 'set' then members = redis.call('SMEMBERS', key)
  elseif kind == 'zset' then members = redis.call('ZRANGE', key, 0, -1, 'WITHSCORES')
  elseif kind == 'hash' then members = redis.call('HGETALL', key)
  else members = redis.call('XRANGE', key, '-', '+') end
  local step, parts = (kind == 'hash' or kind == 'zset') and 2 or 1, {}
  for at = 1, #members, step do
    local value = members[at + step - 1]
    parts[#parts + 1] = redis.sha1hex(cmsgpack.pack(members[at], step == 2 and value))
    if (kind == 'string' or kind == 'hash') and string.match(value, '^-?%d+$') then counts = 1 end
  end
  if kind == 'set' or kind == 'hash' then table.sort(parts) end
  digest = redis.sha1hex(kind .. table.concat(parts))
end`;

const existsScript = `${selectKey}
return kind`;
const readScript = `${readState}
return { kind, digest or '', deadline, size or 0, counts }`;

const tableScript = `${readState}
return members and { kind, ttl, members }`;

/** A copy is the time to live, a letter for the format, and the content. An account may lack DUMP. */
const copyScript = `${selectKey}
local ttl = math.max(0, redis.call('PTTL', key))
if kind == 'string' then return ttl .. 's' .. redis.call('GET', key) end
local dump = redis.pcall('DUMP', key)
return type(dump) == 'string' and ttl .. 'd' .. dump or ''`;

/** ARGV[2] and ARGV[3] are the expected digest and deadline. ARGV[4] is the copy. */
const replaceScript = `${readState}
if digest ~= ARGV[2] or math.abs(deadline - ARGV[3]) > ${deadlineErrorMs} then return 0 end
if not ARGV[4] then return redis.call('DEL', key) end
local life, format, content = string.match(ARGV[4], '^(%d+)(%a)(.*)$')
if format == 'd' then return redis.pcall('RESTORE', key, life, content, 'REPLACE').ok and 1 or 0 end
redis.call('SET', key, content)
if life ~= '0' then redis.call('PEXPIRE', key, life) end
return 1`;

export class RedisKeyAccess implements KeyAccess {
  readonly #server: Pick<RedisSender, 'send'>;
  readonly #database: number;
  readonly #deadlinesMs = createLRU<string, number>({ max: 10_000 });

  constructor(server: Pick<RedisSender, 'send'>, target: Target) {
    this.#server = server;
    this.#database = Number(databaseOf(target));
  }

  useOf({ records = [], text }: WireRequest): KeyUse {
    const moves = /^(?:BRPOPLPUSH|BLMOVE) /.test(text);
    return { written: records, destination: moves ? records[1] : undefined };
  }

  nameOf(key: string): string {
    return key.slice(key.indexOf(':') + 1);
  }

  async exists(key: string): Promise<boolean> {
    return String(await this.#run(existsScript, key)) !== 'none';
  }

  async read(key: string): Promise<KeyState | 'too-large' | undefined> {
    const [kind, digest, deadline, size, counts] = items(await this.#run(readScript, key));
    if (kind === 'none') return undefined;
    if (digest === '') return 'too-large';
    const deadlineMs = this.#steadyDeadlineMs(key, Number(deadline));
    return {
      digest: `${String(digest)}@${deadlineMs}`,
      size: Number(size),
      expires: deadlineMs > 0,
      mayCount: Number(counts) === 1,
    };
  }

  async readTable(key: string): Promise<KeyTable | undefined> {
    const [kind, ttlMs, members] = items(await this.#run(tableScript, key));
    if (kind === undefined) return undefined;
    const rows = rowsOf(String(kind), items(members));
    return { name: this.nameOf(key), record: key, rows, persists: Number(ttlMs) < 0 };
  }

  async copy(key: string): Promise<Uint8Array | undefined> {
    const copy = String(await this.#run(copyScript, key));
    return copy === '' ? undefined : textToBytes(copy);
  }

  async replace(key: string, digest = '@0', copy?: Uint8Array): Promise<boolean> {
    const args = [...digest.split('@'), ...(copy === undefined ? [] : [copy])];
    return Number(await this.#run(replaceScript, key, ...args)) === 1;
  }

  #steadyDeadlineMs(key: string, readMs: number): number {
    const knownMs = this.#deadlinesMs.get(key) ?? 0;
    if (Math.abs(readMs - knownMs) <= deadlineErrorMs) return knownMs;
    this.#deadlinesMs.set(key, readMs);
    return readMs;
  }

  #run(script: string, key: string, ...args: readonly RedisArgument[]): Promise<RedisValue> {
    const database = Number.parseInt(key, 10);
    const select = database === this.#database ? '' : database;
    return send(this.#server, 'EVAL', script, 1, textToBytes(this.nameOf(key)), select, ...args);
  }
}
