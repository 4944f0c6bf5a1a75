/**
 * Redisson's exclusive locks: RLock, spin, non-reentrant, fair and fenced. Each is a hash `name` of
 * `<client uuid>:<thread>` → hold count. The fair lock adds a queue with timeouts, and the fenced
 * lock adds a token counter. Only these keys distinguish them from RLock.
 * @see redisson/redisson@66863978 RedissonLock, RedissonFairLock, RedissonFencedLock
 */
import type { Fence } from '../../../locks/model/fence.ts';
import type { Waiter, Waiters } from '../../../locks/model/holder.ts';
import { known, unknown, valueOf } from '../../../base/domain/known.ts';
import type { Confidence, LockNote } from '../../../locks/model/lock.ts';
import { parseText, stringToText, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { subscribedWaiters, subscribersOf } from './members.ts';
import { bareRelease, ttlLease, parseToken, orphanNote } from './parts.ts';
import {
  exactOwner,
  parseHoldCount,
  looseOwner,
  nameAfterPrefix,
  namesSharingKeys,
  prefixed,
} from './redisson-names.ts';
import { redissonWatchdog } from '../../../locks/conventions/renewal.ts';
import { heldForUnknown } from './string-lock.ts';
import type {
  RedisConvention,
  RedisLeftover,
  RedisLeftovers,
  RedisRecord,
  RedisRelease,
  RedisSibling,
} from './types.ts';

export const mayBeMultilock =
  'if this lock is part of a multilock, release each of the other locks separately';

const channelPrefix = 'redisson_lock__channel';
const queuePrefix = 'redisson_lock_queue';
const timeoutPrefix = 'redisson_lock_timeout';
const tokenPrefix = 'redisson_lock_token';
const latchPrefix = 'redisson_unlock_latch';
const maxCheckedWaiters = 20;

export const redisson: RedisConvention = {
  id: 'redisson',
  title: 'Redisson lock',
  shapeOnly: { confidence: 'medium', maxTtlMs: Infinity },
  renewal: redissonWatchdog,
  recognises: '<name>, hash: <uuid>:<thread> → holds',
  wakes: 'PUBLISH redisson_lock__channel:{<name>} 0; for a fair lock, only to the first waiter',
  system: 'redis',
  types: ['hash', 'none'],
  matches,
  siblings: ({ key, type }) => [
    ...(type === 'none' ? namesSharingKeys(key) : []).map((other) => ({
      key: other,
      what: 'key' as const,
    })),
    { key: prefixed(tokenPrefix, key), what: 'key' },
    { key: prefixed(queuePrefix, key), what: 'key' },
    { key: prefixed(timeoutPrefix, key), what: 'key' },
    { key: prefixed(channelPrefix, key), what: 'channel' },
  ],
  waiterChannels: (record) =>
    queueOf(record)
      .slice(0, maxCheckedWaiters)
      .map(({ member }) => waiterChannel(record.key, member)),
  helperOf(key) {
    for (const prefix of [queuePrefix, timeoutPrefix, tokenPrefix]) {
      const name = nameAfterPrefix(prefix, key);
      if (name !== undefined) return name;
    }
    if (!key.startsWith(latchPrefix)) return undefined;
    // The latch's name ends in a request id: `redisson_unlock_latch:{name}:<id>`.
    return nameAfterPrefix(latchPrefix, dropLastPart(key));
  },
  keysMatching: (pattern) => [prefixed(queuePrefix, pattern), prefixed(timeoutPrefix, pattern)],
  outlives: (helper) =>
    helper.startsWith(`${queuePrefix}:`) || helper.startsWith(`${timeoutPrefix}:`),
  decode,
  release,
  leftovers,
};

function dropLastPart(key: Text): Text {
  const at = key.lastIndexOf(':');
  return at === -1 ? key : parseText(key.slice(0, at));
}

function matches(record: RedisRecord): Confidence | undefined {
  if (record.type === 'none') return isLeftover(record) ? 'high' : undefined;
  const entries = [...(record.fields ?? [])];
  const [first] = entries;
  if (first === undefined || entries.length > 1) return undefined;
  const [owner, count] = first;
  if (parseHoldCount(count) === undefined) return undefined;
  if (exactOwner.test(owner)) return 'high';
  if (!looseOwner.test(owner)) return undefined;
  return record.ttlMs === undefined ? 'low' : 'medium';
}

/** Whether a free lock still has a queue, timeouts, a token counter or subscribers. */
function isLeftover(record: RedisRecord): boolean {
  if (namesSharingKeys(record.key).some((other) => record.siblings.get(other)?.type === 'hash'))
    return false;
  return isOrphaned(record) || record.siblings.has(prefixed(tokenPrefix, record.key));
}

function isOrphaned(record: RedisRecord): boolean {
  const left = [queuePrefix, timeoutPrefix].some((prefix) =>
    record.siblings.has(prefixed(prefix, record.key)),
  );
  return left || subscribersOf(record, prefixed(channelPrefix, record.key)) > 0;
}

function queueOf(record: RedisRecord): readonly { readonly member: Text }[] {
  return record.siblings.get(prefixed(queuePrefix, record.key))?.members ?? [];
}

function decode(record: RedisRecord): Decoded {
  const queue = queueOf(record);
  const token = record.siblings.get(prefixed(tokenPrefix, record.key))?.value;
  const fair = queue.length > 0 || record.siblings.has(prefixed(timeoutPrefix, record.key));
  const waiters = fair
    ? fairWaiters(record)
    : subscribedWaiters(
        record,
        prefixed(channelPrefix, record.key),
        '; waiters of a spin lock are not counted',
      );
  return {
    state: stateOf(record),
    mode: 'exclusive',
    holders: known(
      [...(record.fields ?? [])].map(([owner, count]) => ({
        owner,
        place: unknown('the Redisson client ID is random and contains no host name'),
        holds: parseHoldCount(count) ?? 1,
      })),
    ),
    waiters,
    fence: fenceOf(token),
    heldForMs: heldForUnknown,
    helpers: [...record.siblings.values()]
      .filter((one) => one.subscribers === undefined)
      .map((one) => one.key),
    notes: notesOf(record, waiters),
    title: fair
      ? 'Redisson fair lock'
      : token === undefined
        ? 'Redisson lock'
        : 'Redisson fenced lock',
    weakOwner: false,
  };
}

function stateOf(record: RedisRecord): Decoded['state'] {
  if (record.type !== 'none') return record.ttlMs === undefined ? 'no-ttl' : 'held';
  return isOrphaned(record) ? 'orphan-waiters' : 'free';
}

function fenceOf(counter: Text | undefined): Fence {
  if (counter === undefined) return { kind: 'none' };
  const token = parseToken(counter);
  return token === undefined
    ? { kind: 'unknown', reason: 'the fencing token key does not contain a number' }
    : { kind: 'token', token, source: 'counter' };
}

/** Each queued waiter subscribes to its own channel. */
function waiterChannel(key: Text, owner: Text): Text {
  return parseText(`${prefixed(channelPrefix, key)}:${owner}`);
}

/** Undefined if the subscribers were not counted. */
function isSubscribed({ key, siblings }: RedisRecord, owner: Text): boolean | undefined {
  const subscribers = siblings.get(waiterChannel(key, owner))?.subscribers;
  return subscribers?.kind === 'known' ? subscribers.value > 0 : undefined;
}

function fairWaiters(record: RedisRecord): Waiters {
  const timeouts = record.siblings.get(prefixed(timeoutPrefix, record.key))?.members ?? [];
  const staleAt = new Map(timeouts.map(({ member, score }) => [member, score]));
  const now = valueOf(record.serverTimeMs);
  const list = queueOf(record).map(({ member }, index): Waiter => {
    const score = staleAt.get(member);
    const leftMs = score === undefined || now === undefined ? undefined : score - now;
    const note = waiterNote(leftMs !== undefined && leftMs <= 0, isSubscribed(record, member));
    return {
      position: index + 1,
      owner: member,
      ...(leftMs === undefined ? {} : { lease: ttlLease(Math.max(0, leftMs)) }),
      ...(note === undefined ? {} : { note }),
    };
  });
  return { kind: 'exact', list, omits: 'a client that only tries the lock joins no queue' };
}

const staleNote = "expired: the waiter's queue deadline has passed";
const unsubscribedNote = 'not subscribed to its channel';

/** The library never extends a deadline, so a live waiter's can pass too. */
function waiterNote(isExpired: boolean, subscribed: boolean | undefined): string | undefined {
  if (!isExpired) return subscribed === false ? unsubscribedNote : undefined;
  return subscribed === true
    ? 'still subscribed, but its deadline has passed: it will rejoin the queue at the end'
    : staleNote;
}

function notesOf(record: RedisRecord, waiters: Waiters): LockNote[] {
  const held = record.type !== 'none';
  const head = waiters.kind === 'exact' ? waiters.list[0] : undefined;
  if (head?.note === staleNote) {
    return [
      {
        code: 'dead-waiter',
        severity: 'warn',
        text: held
          ? 'the first waiter in the queue has expired; the next acquire removes it'
          : 'a dead waiter is at the head of the queue; the next acquire removes it',
      },
    ];
  }
  return [
    ...(head?.note === unsubscribedNote ? [unsubscribedHeadNote(record, head)] : []),
    ...(held || !isOrphaned(record) ? [] : [wakeNote(record, head)]),
  ];
}

/** A waiter that has just joined, or that subscribes on a replica, looks the same. */
function unsubscribedHeadNote({ key }: RedisRecord, { owner }: Waiter): LockNote {
  return {
    code: 'unsubscribed-waiter',
    severity: 'warn',
    text: `the first waiter is not subscribed on this server; if it has stopped, it blocks the queue until its deadline, or until you run ZADD ${prefixed(timeoutPrefix, key)} XX 0 ${owner ?? ''}`,
  };
}

/** Explains how to notify the waiters of a free lock. */
function wakeNote({ key }: RedisRecord, head: Waiter | undefined): LockNote {
  const channel = prefixed(channelPrefix, key);
  const wake = head === undefined ? channel : `${channel}:${head.owner ?? ''}`;
  return orphanNote(
    `the lock is free but has waiters; to notify ${head === undefined ? 'them' : 'the first waiter'}, run PUBLISH ${wake} 0, or wait for the next acquire`,
  );
}

function release(record: RedisRecord): RedisRelease {
  const channel = prefixed(channelPrefix, record.key);
  const list = prefixed(queuePrefix, record.key);
  const token = prefixed(tokenPrefix, record.key);
  const fair = record.siblings.has(list);
  return {
    ...bareRelease,
    fenceKey: record.siblings.has(token) ? token : undefined,
    // Each waiter of a fair lock has its own channel.
    publish: fair ? [] : [{ channel, message: '0', sharded: true }],
    ...(fair
      ? {
          queue: {
            list,
            deadlines: prefixed(timeoutPrefix, record.key),
            channel,
            message: '0',
          },
        }
      : {}),
    warnings: [
      ...(fair
        ? [
            'the release removes only expired waiters at the head of the queue, and notifies only the first remaining waiter',
          ]
        : []),
      mayBeMultilock,
    ],
    hold: { as: 'hash', fields: [[{ put: 'owner' }, { text: stringToText('1') }]] },
  };
}

/**
 * Finds expired waiters at the head of the queue, stopping at the first unexpired one as
 * RedissonFairLock does. If the lock is free, the remaining waiters are notified.
 */
function leftovers(record: RedisRecord): RedisLeftovers | undefined {
  const { key, siblings } = record;
  const [list, times] = [prefixed(queuePrefix, key), prefixed(timeoutPrefix, key)];
  const channel = prefixed(channelPrefix, key);
  const entries = staleEntries(record, list, times);
  const queued = siblings.has(list);
  const asleep = record.type === 'none' && (queued || subscribersOf(record, channel) > 0);
  if (entries.length === 0 && !asleep) return undefined;
  return { entries, wake: { channel, message: '0', ...(queued ? { list } : {}) } };
}

function staleEntries(
  { siblings, serverTimeMs }: RedisRecord,
  list: Text,
  times: Text,
): readonly RedisLeftover[] {
  const due = dueTimes(siblings.get(times), valueOf(serverTimeMs) ?? -Infinity);
  const line = siblings.get(list);
  const queue = (line?.members ?? []).map(({ member }) => member);
  const alive = queue.findIndex((member) => !due.has(member));
  const heads = queue.slice(0, alive === -1 ? undefined : alive);
  // A partial read of the queue cannot prove that a member is absent.
  const whole = (line?.memberCount ?? queue.length) <= queue.length;
  const queued = new Set(queue);
  const lost = whole ? [...due.keys()].filter((member) => !queued.has(member)) : [];
  const entry =
    (place: 'head' | 'absent') =>
    (member: Text): RedisLeftover => ({
      times,
      member,
      dueMs: due.get(member) ?? 0,
      queue: { list, place },
    });
  return [...heads.map(entry('head')), ...lost.map(entry('absent'))];
}

function dueTimes(times: RedisSibling | undefined, now: number): ReadonlyMap<Text, number> {
  const due = new Map<Text, number>();
  for (const { member, score } of times?.members ?? []) {
    if (score !== undefined && score <= now) due.set(member, score);
  }
  return due;
}
