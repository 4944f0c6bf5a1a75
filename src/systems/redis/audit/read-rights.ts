/** Reads the fencing counters and the permissions of the server's users. */
import { known, partial, type Known } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import { countersOf, type FenceKey, type UserRights } from './facts.ts';
import type { Text } from '../../../base/domain/text.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import { answered } from '../client/support.ts';
import type { Command, RedisConnection } from '../client/connection.ts';
import { asArray, asNumber, asText } from '../client/replies.ts';

const maxFences = 100;

/** Reads the TTL of each sampled lock's fencing counter. */
export async function readFenceKeys(
  connection: RedisConnection,
  locks: readonly LockSnapshot[],
  signal: AbortSignal,
): Promise<Known<readonly FenceKey[]>> {
  const all = countersOf(locks);
  const sampled = all.slice(0, maxFences);
  if (sampled.length === 0) return known([]);
  const replies = await connection.sendAll(
    sampled.map((key): Command => ['PTTL', textToBuffer(key)]),
    { signal },
  );
  const keys: FenceKey[] = [];
  for (const [index, reply] of replies.entries()) {
    const ttl = answered(reply, 'PTTL', asNumber);
    if (ttl.kind === 'unknown') return ttl;
    const key = sampled[index];
    if (key !== undefined && ttl.value !== -2) {
      keys.push({ key, ttlMs: ttl.value < 0 ? undefined : ttl.value });
    }
  }
  return all.length > sampled.length
    ? partial(keys, `only ${sampled.length} of ${all.length} counters were checked`)
    : known(keys);
}

/** Commands that can delete every lock or block the server. */
const dangerous = [
  ['FLUSHALL'],
  ['KEYS', '*'],
  ['CONFIG', 'SET', 'maxmemory', '0'],
  ['DEBUG', 'SLEEP', '0'],
] as const;
const maxUsers = 50;

/** Uses ACL DRYRUN, which executes nothing. */
export async function readUsers(
  connection: RedisConnection,
  account: Known<Text>,
  signal: AbortSignal,
): Promise<Known<readonly UserRights[]>> {
  const how = { signal };
  const [reply] = await connection.sendAll([['ACL', 'LIST']], how);
  const lines = answered(reply, 'ACL LIST', (list, what) =>
    asArray(list, what).map((line) => asText(line, what)),
  );
  if (lines.kind === 'unknown') return lines;
  const own = account.kind === 'unknown' ? undefined : account.value;
  const users = lines.value.flatMap((line) => {
    const [, name, state] = line.split(' ') as Text[];
    return name !== undefined && state === 'on' && name !== own ? [name] : [];
  });
  const rights: UserRights[] = [];
  for (const user of users.slice(0, maxUsers)) {
    const may = await dangerousFor(connection, user, signal);
    if (may.kind === 'unknown') return may;
    rights.push({ user, may: may.value });
  }
  return users.length > maxUsers
    ? partial(rights, `only ${maxUsers} of ${users.length} users were checked`)
    : known(rights);
}

/** Which of the dangerous commands this user may run. */
export async function dangerousFor(
  connection: RedisConnection,
  user: Text,
  signal: AbortSignal,
): Promise<Known<readonly string[]>> {
  const replies = await connection.sendAll(
    dangerous.map((command): Command => ['ACL', 'DRYRUN', textToBuffer(user), ...command]),
    { signal },
  );
  const may: string[] = [];
  for (const [index, reply] of replies.entries()) {
    const word = answered(reply, 'ACL DRYRUN', asText);
    if (word.kind === 'unknown') return word;
    if (word.value === 'OK') may.push(dangerous[index]?.[0] ?? '?');
  }
  return known(may);
}

const maxWriteTrials = 100;

/** Also tries the names of the sampled locks, because a key pattern may exclude any other name. */
export async function mayWrite(
  connection: RedisConnection,
  account: Known<Text>,
  locks: readonly LockSnapshot[],
  signal: AbortSignal,
): Promise<Known<boolean>> {
  if (account.kind === 'unknown') return account;
  const dryRun = ['ACL', 'DRYRUN', textToBuffer(account.value)] as const;
  const names = locks.slice(0, maxWriteTrials).map(({ ref }) => textToBuffer(ref.name));
  const trials = ['fencepost:audit', ...names].flatMap((key): Command[] => [
    [...dryRun, 'SET', key, ''],
    [...dryRun, 'DEL', key],
  ]);
  for (const reply of await connection.sendAll(trials, { signal })) {
    const word = answered(reply, 'ACL DRYRUN', asText);
    if (word.kind === 'unknown') return word;
    if (word.value === 'OK') return known(true);
  }
  return known(false);
}
