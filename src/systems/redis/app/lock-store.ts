/**
 * Reads any Redis key as a lock: a string has one entry, and a collection has one per member.
 * If a convention keeps its locks in a hash with other data, only its own fields count.
 */
import type { LockEntry, LockStore, RecordKind } from '../../../chaos/services/services.ts';
import { displayTarget, type Target } from '../../../base/domain/target.ts';
import { isWholeName } from '../../../base/domain/glob.ts';
import { unknown } from '../../../base/domain/known.ts';
import { parseText, textToBytes, type Text } from '../../../base/domain/text.ts';
import { TargetError } from '../../../base/domain/errors.ts';
import { redisConventions } from '../conventions/built-in.ts';
import type { FieldLocks, RedisRecord } from '../conventions/types.ts';
import { isMaintenanceLock } from './housekeeping.ts';
import { maxTokenBytes } from './wire.ts';
import { items, type RedisValue } from '../client/replies.ts';
import type { RedisCommand, RedisSender, TargetConnection } from '../client/outcomes.ts';
import { scanKeys } from '../lock-reader.ts';
import { ScoredDeadlines } from './scored-deadlines.ts';

/** Sets `kind` and `members` for KEYS[1] in database ARGV[1]. Reads one page of a collection. */
const readMembers = `
if ARGV[1] ~= '' then redis.call('SELECT', ARGV[1]) end
local key = KEYS[1]
local kind = redis.call('TYPE', key).ok
local members = {}
if kind == 'string' then members = { redis.call('GETRANGE', key, 0, ${maxTokenBytes - 1}) }
elseif kind == 'zset' then members = redis.call('ZRANGE', key, 0, 63)
elseif kind == 'list' then members = redis.call('LRANGE', key, 0, 63)
elseif kind == 'set' and redis.call('SCARD', key) <= 64 then members = redis.call('SMEMBERS', key)
elseif kind == 'hash' and redis.call('HLEN', key) <= 64 then members = redis.call('HKEYS', key)
elseif kind ~= 'none' then members = { kind } end`;

/** Runs a command on fields of a hash that has no TTL itself. A field can have a TTL since Redis 7.4. */
const onFields = `
local function onFields(fields, ...)
  if kind ~= 'hash' or redis.call('PTTL', key) >= 0 then return {} end
  local command = { ... }
  for _, word in ipairs({ 'FIELDS', #fields, unpack(fields) }) do command[#command + 1] = word end
  local reply = redis.pcall(unpack(command))
  return reply.err and {} or reply
end`;

/** PEXPIRETIME requires Redis 7. */
const readScript = `${readMembers}${onFields}
local deadline = redis.pcall('PEXPIRETIME', key)
local scored = kind == 'zset' and redis.call('ZRANGE', key, 0, 63, 'WITHSCORES') or {}
local values = {}
for at, field in ipairs(kind == 'hash' and members or {}) do
  values[at] = redis.call('HSTRLEN', key, field) <= ${maxTokenBytes} and redis.call('HGET', key, field) or ''
end
return { kind, redis.call('PTTL', key), type(deadline) == 'number' and deadline or -1, members, scored,
  onFields(members, 'HPTTL', key), onFields(members, 'HPEXPIRETIME', key), values }`;

/** Sets the score of member ARGV[3] to ARGV[2], if it is still there. */
const rescoreScript = `${readMembers}
return kind == 'zset' and redis.call('ZADD', key, 'XX', ARGV[2], ARGV[3]) or 0`;

/** Sets the TTL of the members ARGV[3..] to ARGV[2]: their own, or that of a key with no other members. */
const expireScript = `${readMembers}${onFields}
if onFields({ unpack(ARGV, 3) }, 'HPEXPIRE', key, ARGV[2], 'XX')[1] == 1 then return 1 end
local expected = {}
for index = 3, #ARGV do expected[ARGV[index]] = true end
for _, member in ipairs(members) do if not expected[member] then return 0 end end
return redis.call('PEXPIRE', key, ARGV[2])`;

/** Deletes the fields ARGV[2..]. */
const deleteFieldsScript = `${readMembers}
return kind == 'hash' and redis.call('HDEL', key, unpack(ARGV, 2)) or 0`;

const maxScanPages = 200;
const dayMs = 86_400_000;

export class RedisLockStore implements LockStore {
  readonly #connection: TargetConnection;
  readonly #target: Target;
  readonly #database: number;
  /** Values that were seen to contain a time in the future, with that time. */
  readonly #clientDeadlinesMs = new Map<string, number>();
  readonly #scores = new ScoredDeadlines();

  constructor(connection: TargetConnection, target: Target) {
    this.#connection = connection;
    this.#target = target;
    this.#database = target.kind === 'redis-sentinel' ? 0 : Number(target.path);
  }

  nameOf(record: string): string {
    return record.slice(record.indexOf(':') + 1);
  }

  /** A format that ordinary data can have too does not count. */
  kindOf(record: string, { value, ttlMs }: LockEntry): RecordKind {
    const key = parseText(this.nameOf(record));
    if (isMaintenanceLock(key) || redisConventions.some((one) => one.helperOf?.(key) !== undefined))
      return 'auxiliary';
    if (value === undefined) return undefined;
    const read: RedisRecord = {
      system: 'redis',
      key,
      type: 'string',
      ttlMs,
      value: parseText(value),
      siblings: new Map(),
      serverTimeMs: unknown('it was not read'),
    };
    const isLock = redisConventions.some((convention) => {
      const confidence = convention.types.includes('string') && convention.matches(read);
      return confidence === 'high' && convention.shapeOnly?.confidence !== 'high';
    });
    return isLock ? 'lock' : undefined;
  }

  async find(pattern: string): Promise<readonly string[]> {
    if (isWholeName(pattern)) return [`${this.#database}:${pattern}`];
    const primaries = await this.#connection.primaries();
    return (await Promise.all(primaries.map((primary) => this.#scan(primary, pattern)))).flat();
  }

  async erase(): Promise<void> {
    for (const primary of await this.#connection.primaries()) await this.#send(primary, 'FLUSHALL');
  }

  async #scan(primary: RedisSender, pattern: string): Promise<readonly string[]> {
    const keys: string[] = [];
    let pages = 0;
    for await (const page of scanKeys((...scan) => this.#send(primary, ...scan), pattern, 1000)) {
      keys.push(...page);
      pages += 1;
      if (pages === maxScanPages || keys.length >= 1000) break;
    }
    return keys.map((key) => `${this.#database}:${key}`);
  }

  async read(record: string): Promise<readonly LockEntry[]> {
    const reply = await this.#run(readScript, record, []);
    const [kind, keyTtl, keyDeadline, members, scored, fieldTtls, fieldDeadlines, values] =
      items(reply);
    const key = parseText(this.nameOf(record));
    const locks = fieldLocksOf(key);
    // A hash that is too large to read has its type as its only member.
    const isOtherData = (id: string): boolean =>
      id !== kind && locks?.hashesOf(parseText(id)).includes(key) === false;
    return items(members).flatMap((member, index): readonly LockEntry[] => {
      const id = String(member);
      if (isOtherData(id)) return [];
      const ttlMs = Number(items(fieldTtls)[index] ?? keyTtl);
      const deadline = Number(items(fieldDeadlines)[index] ?? keyDeadline);
      const expiresAtMs = deadline > 0 ? deadline : undefined;
      const entry = entryOf(kind, id, index, items(values)[index] ?? items(scored)[2 * index + 1]);
      const score = Number(items(scored)[2 * index + 1]);
      const endMs = this.#scores.deadlineMs(record, id, score, ttlMs) ?? Infinity;
      const ownMs = Math.round(endMs - Date.now());
      if (ownMs < 0) return [];
      if (ownMs < ttlMs) return [{ ...entry, expiry: 'server', ttlMs: ownMs, expiresAtMs: endMs }];
      if (ttlMs >= 0) return [{ ...entry, expiry: 'server', ttlMs, expiresAtMs }];
      return this.#withoutTtl(entry);
    });
  }

  /** An entry without a TTL ends at the deadline in its value, or never. */
  #withoutTtl(entry: Omit<LockEntry, 'expiry'>): readonly LockEntry[] {
    const deadlineMs = this.#clientDeadlineMs(entry.id);
    if (deadlineMs === undefined) return [{ ...entry, expiry: 'never' }];
    const leftMs = deadlineMs - Date.now();
    return leftMs < 0 ? [] : [{ ...entry, expiry: 'client', ttlMs: leftMs }];
  }

  async end(record: string, entries: readonly LockEntry[]): Promise<void> {
    if (fieldLocksOf(parseText(this.nameOf(record))) === undefined)
      return this.#setTtl(record, entries, 1);
    const fields = entries.map(({ id }) => textToBytes(id));
    if (fields.length > 0) await this.#run(deleteFieldsScript, record, fields);
  }

  async prolong(record: string, entries: readonly LockEntry[], leaseMs: number): Promise<void> {
    for (const { id } of entries) {
      const score = this.#scores.scoreAt(record, id, Date.now() + leaseMs);
      if (score !== undefined)
        await this.#run(rescoreScript, record, [Buffer.from(String(score)), textToBytes(id)]);
    }
    await this.#setTtl(record, entries, leaseMs);
  }

  async #setTtl(record: string, entries: readonly LockEntry[], ttlMs: number): Promise<void> {
    const members = entries.map(({ id }) => textToBytes(id));
    await this.#run(expireScript, record, [Buffer.from(String(ttlMs)), ...members]);
  }

  #run(script: string, record: string, args: readonly Uint8Array[]): Promise<RedisValue> {
    const database = Number.parseInt(record, 10);
    const select = database === this.#database ? '' : database;
    return this.#send(
      this.#connection,
      'EVAL',
      script,
      1,
      textToBytes(this.nameOf(record)),
      select,
      ...args,
    );
  }

  async #send(server: RedisSender, ...command: RedisCommand): Promise<RedisValue> {
    const reply = await server.send(...command);
    if (reply.outcome === 'ok') return reply.value;
    const message = `${command[0]} failed on ${displayTarget(this.#target)}: ${reply.detail ?? reply.code}`;
    throw new TargetError(message, {
      code: 'observation-failed',
      hint: 'check that the lock service is running and reachable, then repeat the run',
    });
  }

  /** The SETNX and GETSET recipe sets no TTL. It stores the deadline, in seconds or milliseconds. */
  #clientDeadlineMs(value: string): number | undefined {
    const [digits = ''] = /(?<!\w)(?:\d{13}|\d{10})(?!\w)/.exec(value) ?? [];
    const unitMs = digits.length === 10 ? 1000 : 1;
    const leftMs = Number(digits) * unitMs - Date.now();
    if (leftMs > 0 && leftMs < dayMs)
      this.#clientDeadlinesMs.set(value, (Number(digits) + 1) * unitMs);
    return this.#clientDeadlinesMs.get(value);
  }
}

function entryOf(
  kind: RedisValue,
  id: string,
  index: number,
  content: RedisValue,
): Omit<LockEntry, 'expiry'> {
  return {
    id,
    waiting: kind === 'list' && index > 0,
    ...(kind === 'string' && { value: id }),
    ...(typeof content === 'string' && { content }),
  };
}

function fieldLocksOf(key: Text): FieldLocks | undefined {
  return redisConventions.find(({ fieldLocks }) => fieldLocks?.isHash(key))?.fieldLocks;
}
