/** The commands that the scripts that release, restore and clean run for a plan, with placeholder values. */
import { type Text, parseText } from '../../../base/domain/text.ts';
import type { StoredLeftovers } from './release/leftovers.ts';
import { writtenKeys } from './release/written-keys.ts';
import type { RedisGrant, RedisRelease, RedisTidy } from '../conventions/types.ts';

/** A command, its key or channel, and further arguments. EVAL stands for declaring the key. */
export type Needed = readonly [command: string, subject?: Text, ...rest: string[]];

export interface Needs {
  readonly required: readonly Needed[];
  /** Without these the records are removed, but waiters are not notified. */
  readonly notifying: readonly Needed[];
}

export function releaseNeeds(grant: RedisGrant, release: RedisRelease, hold: boolean): Needs {
  const { fenceKey, history, alsoDelete, tidy = [] } = release;
  const required: Needed[] = [
    ['TYPE', grant.key],
    ...comparing(grant),
    ...(hold ? replacing(grant, release) : removing(grant)),
    ...alsoDelete.map((key): Needed => ['DEL', key]),
    ...tidy.flatMap(tidying),
  ];
  if (fenceKey !== undefined) required.push(['GET', fenceKey], ['INCR', fenceKey]);
  if (history !== undefined) required.push(['XADD', history.key, '*', 'f', 'v']);
  required.push(...writtenKeys(grant.key, release).map((key): Needed => ['EVAL', key]));
  return { required, notifying: hold ? [] : notifying(release) };
}

function comparing({ key, type }: RedisGrant): Needed[] {
  if (type === 'string') return [['GET', key]];
  if (type === 'hash')
    return [
      ['HLEN', key],
      ['HGET', key, 'f'],
    ];
  return [[type === 'zset' ? 'ZSCORE' : 'SISMEMBER', key, 'm']];
}

function removing({ key, type, part }: RedisGrant): Needed[] {
  if (part === undefined || type === 'string') return [['DEL', key]];
  const remove = { hash: 'HDEL', zset: 'ZREM', set: 'SREM' }[type];
  const needed: Needed[] = [
    [remove, key, 'm'],
    ['EXISTS', key],
  ];
  return part.idle.length === 0 ? needed : [...needed, ['HEXISTS', key, 'f'], ['DEL', key]];
}

function replacing({ key }: RedisGrant, { hold }: RedisRelease): Needed[] {
  if (hold.as !== 'hash') return [['SET', key, 'v']];
  return [
    ['HKEYS', key],
    ['HDEL', key, 'f'],
    ['HSET', key, 'f', 'v'],
    ['PEXPIRE', key, '1'],
  ];
}

function tidying({ command, key }: RedisTidy): Needed[] {
  if (command === 'OUTLIVE')
    return [
      ['HKEYS', key],
      ['PEXPIRE', key, '1'],
    ];
  if (command === 'ZREM' || command === 'LPUSH') return [[command, key, 'm']];
  return [['GET', key], command === 'DELIF' ? ['DEL', key] : [command, key, '1']];
}

function notifying({ publish, push, queue }: RedisRelease): Needed[] {
  const needed = publish.map(({ channel }): Needed => ['PUBLISH', channel, 'm']);
  for (const { key } of push) needed.push(['DEL', key], ['LPUSH', key, 'v'], ['PEXPIRE', key, '1']);
  if (queue === undefined) return needed;
  const { list, deadlines, channel } = queue;
  return [
    ...needed,
    ['TIME'],
    ['LINDEX', list, '0'],
    ['LPOP', list],
    ['ZSCORE', deadlines, 'm'],
    ['ZREM', deadlines, 'm'],
    ['PUBLISH', headChannel(channel), 'm'],
  ];
}

function headChannel(channel: Text): Text {
  return parseText(`${channel}:<waiter>`);
}

export interface RestoredKeys {
  readonly key: Text;
  readonly kind: string;
  readonly expires: boolean;
  readonly fenceKey: Text | undefined;
  readonly indexKey: Text | undefined;
}

/** Each write has an invalid argument, which the server rejects after it has checked the ACL. */
export function restoreNeeds({ key, kind, expires, fenceKey, indexKey }: RestoredKeys): Needs {
  const required: Needed[] = [
    kind === 'field' ? ['HEXISTS', key, 'f'] : ['EXISTS', key],
    kind === 'string' ? ['SET', key, 'v', 'PX', 'invalid'] : ['HSET', key, 'f', 'v', 'invalid'],
  ];
  if (expires) required.push(['TIME'], ['PEXPIRE', key, 'invalid']);
  if (fenceKey !== undefined) required.push(['GET', fenceKey]);
  if (indexKey !== undefined) required.push(['ZADD', indexKey, 'invalid', 'm']);
  return { required, notifying: [] };
}

export function cleanNeeds({ lock, entries, counter, wake }: StoredLeftovers): Needs {
  const required: Needed[] = [['TIME'], ['EXISTS', lock], ['EVAL', lock]];
  for (const { times, queue } of entries) {
    required.push(['ZSCORE', times, 'm'], ['ZREM', times, 'm']);
    if (queue !== undefined) required.push(['LRANGE', queue.list, '0', '0'], ['EVAL', queue.list]);
    if (queue?.place === 'head') required.push(['LPOP', queue.list]);
  }
  if (counter !== undefined) required.push(['GET', counter], ['INCRBY', counter, '1']);
  if (wake === undefined) return { required, notifying: [] };
  const { list, channel } = wake;
  if (list !== undefined) required.push(['LINDEX', list, '0'], ['EVAL', list]);
  const publish: Needed = ['PUBLISH', list === undefined ? channel : headChannel(channel), 'm'];
  // With nothing to remove, the notification is all that the command does.
  return entries.length === 0
    ? { required: [...required, publish], notifying: [] }
    : { required, notifying: [publish] };
}
