/**
 * Lua scripts of the fenced Redis protocol, one per atomic operation. Each reads all its keys
 * before writing, so WRONGTYPE cannot cause a partial update. Each starts with a marker that
 * identifies it to a proxy. Times are server epoch ms. Broken variants are controls that scenarios
 * must detect.
 */
import {
  fencedEntryFields as entry,
  fencedEntryTypes as type,
  fencedFields as field,
  fencedHistoryLength,
} from '../conventions/fenced-layout.ts';

const serverNow = `local t = redis.call('TIME'); local now = t[1] * 1000 + math.floor(t[2] / 1000)`;

const readKeys = `local owner = redis.call('HGET', KEYS[1], '${field.owner}')
local fence = redis.call('HGET', KEYS[1], '${field.fence}')
redis.call('GET', KEYS[2]); redis.call('XLEN', KEYS[3])`;

const log = (what: string, owner: string, fence: string): string =>
  `redis.call('XADD', KEYS[3], 'MAXLEN', '~', '${fencedHistoryLength}', '*',
  '${entry.type}', '${what}', '${entry.owner}', ${owner}, '${entry.fence}', ${fence}, '${entry.at}', now)`;

/** `takeFence` is Lua that sets `fence` to the grant's fencing token, as a string. */
const acquireWith = (
  takeFence: string,
  expire = `redis.call('PEXPIRE', KEYS[1], ARGV[2])`,
): string => `-- fencepost:acquire
-- KEYS: lock record, fence counter, history stream. ARGV: owner, leaseMs [, fence].
-- Returns {'ok', fence, pttl}: granted, or already this owner's grant; {'busy', owner}.
${readKeys}
if owner == ARGV[1] then return {'ok', fence, redis.call('PTTL', KEYS[1])} end
if owner then return {'busy', owner} end
if redis.call('EXISTS', KEYS[1]) == 1 then return {'foreign-record'} end
${serverNow}
${takeFence}
redis.call('HSET', KEYS[1], '${field.owner}', ARGV[1], '${field.fence}', fence,
  '${field.grantedAt}', now, '${field.leaseMs}', ARGV[2])
${expire}
${log(type.grant, 'ARGV[1]', 'fence')}
return {'ok', fence, redis.call('PTTL', KEYS[1])}`;

// GET after INCR: a Lua number is a double, the stored string is exact to 2^63.
const raiseFence = `redis.call('INCR', KEYS[2]); fence = redis.call('GET', KEYS[2])`;

export const acquire = acquireWith(raiseFence);

/** Broken: the record has no TTL until a second request sets one. */
export const acquireWithoutExpiry = acquireWith(raiseFence, '');

/** Broken: every grant gets the same fencing token. */
export const acquireSameFence = acquireWith(
  `redis.call('SETNX', KEYS[2], '1'); fence = redis.call('GET', KEYS[2])`,
);

/** Broken: the fencing token comes from an earlier `takeFence` request. */
export const acquireWithGivenFence = acquireWith(`fence = ARGV[3]`);

export const takeFence = `-- fencepost:acquire
-- KEYS: lock record, fence counter, history stream. Returns the number taken, as a string.
${readKeys}
redis.call('INCR', KEYS[2])
return redis.call('GET', KEYS[2])`;

export const confirm = `-- fencepost:confirm
-- KEYS: lock record, fence counter, history stream. ARGV: owner.
-- Returns {'ok', fence, pttl} or {'not-owner'}. Writes nothing.
${readKeys}
if owner ~= ARGV[1] then return {'not-owner'} end
return {'ok', fence, redis.call('PTTL', KEYS[1])}`;

const ownerCheck = `if owner ~= ARGV[1] or fence ~= ARGV[2] then return {'not-owner'} end`;
/** Omits the owner check: any holder passes. */
const existenceCheck = `if not owner then return {'not-owner'} end`;

const renewWith = (check: string, extend: string): string => `-- fencepost:renew
-- KEYS: lock record, fence counter, history stream. ARGV: owner, fence, leaseMs.
-- Returns {'ok', pttl} or {'not-owner'}. Never creates a record.
${readKeys}
${check}
${extend}
return {'ok', redis.call('PTTL', KEYS[1])}`;

/**
 * PEXPIRE comes first, because a full server rejects HSET unless the script has already written.
 */
const extend = `redis.call('PEXPIRE', KEYS[1], ARGV[3])
redis.call('HSET', KEYS[1], '${field.leaseMs}', ARGV[3])`;

export const renew = renewWith(ownerCheck, extend);

/** Broken: extends any holder's lease. */
export const renewAnyone = renewWith(existenceCheck, extend);

/** Broken: rewrites the record without its TTL, like SET without PX. */
export const renewDroppingTtl = renewWith(
  ownerCheck,
  `local record = redis.call('HGETALL', KEYS[1])
redis.call('DEL', KEYS[1])
redis.call('HSET', KEYS[1], unpack(record))`,
);

/** Broken: recreates a missing record, like SET without XX. */
export const renewReCreating = renewWith(
  `if owner and owner ~= ARGV[1] then return {'not-owner'} end
${serverNow}`,
  `redis.call('HSET', KEYS[1], '${field.owner}', ARGV[1], '${field.fence}', ARGV[2],
  '${field.grantedAt}', now, '${field.leaseMs}', ARGV[3])
redis.call('PEXPIRE', KEYS[1], ARGV[3])`,
);

const releaseWith = (check: string): string => `-- fencepost:release
-- KEYS: lock record, fence counter, history stream. ARGV: owner, fence.
-- Returns {'ok'} or {'not-owner'}. The counter stays.
${readKeys}
${check}
${serverNow}
redis.call('DEL', KEYS[1])
${log(type.release, 'ARGV[1]', 'ARGV[2]')}
return {'ok'}`;

export const release = releaseWith(ownerCheck);

/** Broken: deletes any holder's record. Also the second step of check-then-delete. */
export const releaseAnyone = releaseWith(existenceCheck);

/** The scripts that act on an existing grant. */
export const grantScripts = {
  confirm,
  renew,
  renewAnyone,
  renewDroppingTtl,
  renewReCreating,
  release,
  releaseAnyone,
};
