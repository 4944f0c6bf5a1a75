/**
 * Lua scripts for locks that store the owner token in a string with a TTL. Each starts with a
 * marker that identifies it to a proxy. Broken variants are controls.
 */
export const confirm = `-- fencepost:confirm
-- KEYS: lock. ARGV: owner. Returns {'ok', pttl} or {'not-owner'}.
if redis.call('GET', KEYS[1]) ~= ARGV[1] then return {'not-owner'} end
return {'ok', redis.call('PTTL', KEYS[1])}`;

const ownerCheck = `if redis.call('GET', KEYS[1]) ~= ARGV[1] then return {'not-owner'} end`;
const existenceCheck = `if not redis.call('GET', KEYS[1]) then return {'not-owner'} end`;

const renewWith = (check: string, extend: string): string => `-- fencepost:renew
-- KEYS: lock. ARGV: owner, leaseMs. Returns {'ok', pttl} or {'not-owner'}. Never creates the key.
${check}
${extend}
return {'ok', redis.call('PTTL', KEYS[1])}`;

const releaseWith = (check: string): string => `-- fencepost:release
-- KEYS: lock. ARGV: owner. Returns {'ok'} or {'not-owner'}.
${check}
redis.call('DEL', KEYS[1])
return {'ok'}`;

export const renew = renewWith(ownerCheck, `redis.call('PEXPIRE', KEYS[1], ARGV[2])`);

/** Broken: extends any holder's lease. */
export const renewAnyone = renewWith(existenceCheck, `redis.call('PEXPIRE', KEYS[1], ARGV[2])`);

/** Broken: SET without PX removes the TTL. */
export const renewDroppingTtl = renewWith(ownerCheck, `redis.call('SET', KEYS[1], ARGV[1])`);

/** Broken: SET without XX recreates a missing record. */
export const renewReCreating = renewWith(
  `local owner = redis.call('GET', KEYS[1])
if owner and owner ~= ARGV[1] then return {'not-owner'} end`,
  `redis.call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])`,
);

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
