/**
 * Shared decoding for etcd conventions. A lock is a single key, or a queue of `name/<lease id>`
 * keys in which the oldest is the holder.
 */
import type { Holder, OwnerToken, Waiter, Waiters } from '../../../locks/model/holder.ts';
import { known, unknown } from '../../../base/domain/known.ts';
import type { LockNote } from '../../../locks/model/lock.ts';
import { parseText, stringToText, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { placeInValue, weakness } from '../../../locks/conventions/owner-shape.ts';
import type { EtcdKey, EtcdRecord } from './types.ts';
import { operatorHoldPrefix } from '../../../locks/model/release.ts';

/** A lease id as etcdctl prints it. */
export function leaseHex(lease: bigint): Text {
  return stringToText(lease.toString(16));
}

const hexSuffix = /^[1-9a-f][0-9a-f]{0,15}$/;
/** Lease IDs have random upper bits, so a shorter suffix is not a lease ID. */
const minDigits = 12;

/** A number as the last path segment, or a long one after a label: `lock-7587848943834334258`. */
const idSuffix = /\/(?:0x)?([\da-f]{1,20})$|[-_:.](?:0x)?([\da-f]{12,20})$/i;

/** It begins with two bytes of the member's ID, which may have leading zeros. A UUID ends in 12 digits. */
const assignedId = /(?:\b|_|0x)(?:[\da-f]{15,20}|(?!\d+$)[\da-f]{13,14})$/i;

type NamedKey = Pick<EtcdKey, 'key' | 'lease'> & Partial<Pick<EtcdKey, 'value'>>;

/**
 * The queue that a key belongs to: `jobs/694d…` belongs to `jobs`. Spellings other than Go's must
 * match the key's lease, because `locks/<19-digit order id>` is a lock of its own. The exception is
 * a contender that `--hold` has moved to the operator's lease.
 */
export function queueOf(key: NamedKey): Text | undefined {
  const contends = hasGoSuffix(key) || isOnOwnLease(key) || isHeldContender(key);
  return contends ? possibleQueueOf(key.key) : undefined;
}

/** The queue that a key may belong to, when its lease is not known. */
export function possibleQueueOf(key: Text): Text | undefined {
  const slash = key.lastIndexOf('/');
  return slash > 0 && idSuffix.test(key.slice(slash)) ? parseText(key.slice(0, slash)) : undefined;
}

/** Whether the name ends in a lease id as Go writes it, even if the key was put again since. */
export function hasGoSuffix({ key, lease }: NamedKey): boolean {
  const suffix = key.slice(key.lastIndexOf('/') + 1);
  if (!hexSuffix.test(suffix)) return false;
  return (suffix.length >= minDigits && /[a-f]/.test(suffix)) || suffix === lease.toString(16);
}

/** The lease that a contender was created with, if a later put has detached the key from it. */
export function detachedLease(key: EtcdKey): bigint | undefined {
  const [id] = /(?<=\/)(?:[1-7][\da-f]{15}|[\da-f]{13,15})$/.exec(key.key) ?? [];
  const isDetached = key.lease === 0n && key.modRevision > key.createRevision && hasGoSuffix(key);
  return isDetached && id !== undefined ? BigInt(`0x${id}`) : undefined;
}

/** Whether the name ends in the id of the key's lease, in hexadecimal or decimal. */
export function isOnOwnLease({ key, lease }: NamedKey): boolean {
  if (lease > 0n && key.endsWith(`/${lease.toString(16)}`)) return true;
  const slash = key.lastIndexOf('/');
  const match = lease === 0n || slash < 0 ? null : idSuffix.exec(key.slice(slash));
  if (match === null) return false;
  const digits = (match[1] ?? match[2] ?? '').replace(/^0+/, '').toLowerCase();
  return digits === lease.toString(16) || digits === lease.toString();
}

/** An operator's hold on a key that may be named after a server-assigned lease id. */
function isHeldContender({ key, value }: NamedKey): boolean {
  return value?.startsWith(operatorHoldPrefix) === true && assignedId.test(key);
}

/** Orders by create revision, then by name. */
function inOrder(a: EtcdKey, b: EtcdKey): number {
  if (a.createRevision !== b.createRevision) return a.createRevision < b.createRevision ? -1 : 1;
  return a.key < b.key ? -1 : 1;
}

/** Sorts the queue, holder first. */
export function inQueueOrder(keys: readonly EtcdKey[]): readonly EtcdKey[] {
  const isInOrder = keys.every((key, at) => {
    const before = keys[at - 1];
    return before === undefined || inOrder(before, key) < 0;
  });
  return isInOrder ? keys : keys.toSorted(inOrder);
}

/** The key that holds the lock; undefined when there is none. */
export function firstInQueue(keys: readonly EtcdKey[]): EtcdKey | undefined {
  let first: EtcdKey | undefined;
  for (const key of keys) if (first === undefined || inOrder(key, first) < 0) first = key;
  return first;
}

export function olderKey(
  one: EtcdKey | undefined,
  other: EtcdKey | undefined,
): EtcdKey | undefined {
  if (one === undefined || other === undefined) return one ?? other;
  return inOrder(one, other) < 0 ? one : other;
}

/** Decodes a queue in which every contender waits. */
export function decodeBlockedQueue(record: EtcdRecord): Decoded {
  const waiters: Waiters = { kind: 'exact', list: inQueueOrder(record.keys).map(waiterOf) };
  return {
    ...toDecoded(undefined, undefined, waiters, decodeQueue(record).notes),
    state: 'orphan-waiters',
  };
}

/** Decodes a queue. The owner is the key's value or, if that is empty, the lease ID in its name. */
export function decodeQueue(record: EtcdRecord): Decoded {
  const queue = inQueueOrder(record.keys);
  const [first] = queue;
  const waiters: Waiters = { kind: 'exact', list: queue.slice(1).map(waiterOf) };
  const notes = nameNotes(record.name);
  for (const key of record.keys) notes.push(...leaseNotes(key));
  return toDecoded(first, first && ownerInQueue(first), waiters, notes);
}

/** Go always appends a slash, so `a` and `a/` are different locks. */
function nameNotes(name: Text): LockNote[] {
  if (!name.endsWith('/')) return [];
  return [
    {
      code: 'trailing-slash',
      severity: 'info',
      text: `"${name}" ends with a slash, so it is a different lock from "${name.replace(/\/+$/, '')}"`,
    },
  ];
}

/** Whether other holders could write the same value. */
function isWeakOwner({ value }: EtcdKey): boolean {
  return value !== '' && weakness(value) !== undefined;
}

/** Reads a single key whose owner token is `owner`. */
export function decodeKey(record: EtcdRecord, owner: OwnerToken, waiters: Waiters): Decoded {
  const [key] = record.keys;
  return toDecoded(key, owner, waiters, key?.lease === 0n ? [immortal(key)] : []);
}

const timeless = unknown(
  'etcd does not store timestamps for revisions',
  'have the application store the acquire time in the owner value',
);

/** Uses one object literal, because merging objects takes five times the memory. */
function toDecoded(
  key: EtcdKey | undefined,
  owner: OwnerToken | undefined,
  waiters: Waiters,
  notes: readonly LockNote[],
): Decoded {
  return {
    state: key === undefined ? 'free' : key.lease === 0n ? 'no-ttl' : 'held',
    mode: 'exclusive',
    holders: known(key === undefined || owner === undefined ? [] : [holderOf(key, owner)]),
    waiters,
    fence:
      key === undefined
        ? { kind: 'unknown', reason: 'the lock is not held' }
        : { kind: 'token', token: key.createRevision, source: 'create-revision' },
    heldForMs: timeless,
    helpers: [],
    notes,
    weakOwner: key !== undefined && isWeakOwner(key),
  };
}

function ownerInQueue(key: EtcdKey): OwnerToken {
  return key.value === '' ? stringToText(key.key.slice(key.key.lastIndexOf('/') + 1)) : key.value;
}

function holderOf(key: EtcdKey, owner: OwnerToken): Holder {
  const place =
    key.value === ''
      ? unknown('etcd does not report which client owns a lease, and the key has no value')
      : placeInValue(key.value);
  return { owner, place, holds: 1, record: key.key };
}

function waiterOf(key: EtcdKey, index: number): Waiter {
  const waiter = {
    position: index + 1,
    owner: ownerInQueue(key),
    record: key.key,
    note: `since revision ${key.createRevision}`,
  };
  return key.lease === 0n ? { ...waiter, lease: { kind: 'never' } } : waiter;
}

const noNotes: readonly LockNote[] = [];

function leaseNotes(key: EtcdKey): readonly LockNote[] {
  if (key.lease === 0n) return [immortal(key)];
  if (isOnOwnLease(key)) return noNotes;
  return [
    {
      code: 'other-lease',
      severity: 'warn',
      text: `the lock key ${key.key} was overwritten: it uses lease ${leaseHex(key.lease)}, not the lease in its name`,
    },
  ];
}

function immortal(key: EtcdKey): LockNote {
  return {
    code: 'immortal-key',
    severity: 'warn',
    text: `${key.key} has no lease, so it never expires`,
  };
}
