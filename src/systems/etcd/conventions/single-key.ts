/** Conventions in which the lock is a single key, held by the client that creates it. */
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import type { OwnerPlace, Waiters } from '../../../locks/model/holder.ts';
import { parseText, stringToText, textToBytes, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { decodeKey, isOnOwnLease, leaseHex } from './queue.ts';
import { holderDocument } from '../../../locks/conventions/holder-document.ts';
import { machineOf } from '../../../locks/conventions/time-uuid.ts';
import {
  isInDefaultNamespace,
  isLeaderPath,
  patroniWitness,
} from '../../../locks/conventions/patroni.ts';
import { everyThird, usuallyAfter } from '../../../locks/conventions/renewal.ts';
import type { EtcdConvention, EtcdKey, EtcdRecord } from './types.ts';

/** Returns the record's only key, if it has the record's name. */
function onlyKey(record: EtcdRecord): EtcdKey | undefined {
  const [key] = record.keys;
  return record.keys.length === 1 && key?.key === record.name ? key : undefined;
}

const polled: Waiters = {
  kind: 'unknown',
  reason: 'this lock format does not record waiters: clients poll or give up',
};

const watched: Waiters = {
  kind: 'unknown',
  reason: 'waiters watch the key, and etcd does not list watchers',
};

/**
 * The npm package etcd3. It does not use v3lock, and is not mutually exclusive with Go's mutex.
 * @see microsoft/etcd3 e74db2a: src/lock.ts
 */
export const etcd3Lock: EtcdConvention = {
  id: 'etcd3-lock',
  title: 'etcd3 (npm) lock',
  resemblesRegistration: true,
  renewal: everyThird,
  recognises: '<name> with an empty value and a lease',
  system: 'etcd',
  layout: 'key',
  matches(record) {
    const key = onlyKey(record);
    return key?.value === '' && key.lease !== 0n && !isOnOwnLease(key) ? 'medium' : undefined;
  },
  decode: (record) => decodeKey(record, leaseOwner(record), polled),
};

function leaseOwner(record: EtcdRecord): Text {
  const [key] = record.keys;
  return key === undefined || key.lease === 0n ? stringToText('') : leaseHex(key.lease);
}

/** python-etcd3: `/locks/<name>` holds the 16 raw bytes of a version 1 UUID. @see python-etcd3 e58a899: etcd3/locks.py */
export const pythonEtcd3: EtcdConvention = {
  id: 'python-etcd3',
  title: 'python-etcd3 lock',
  renewal: 'unknown',
  recognises: '/locks/<name> → 16 bytes of a UUID',
  system: 'etcd',
  layout: 'key',
  matches(record) {
    const key = onlyKey(record);
    if (key?.key.startsWith('/locks/') !== true) return undefined;
    return isUuid1(textToBytes(key.value)) ? 'high' : undefined;
  },
  decode(record) {
    const value = record.keys[0]?.value ?? stringToText('');
    // An operator's hold has a text value.
    if (!isUuid1(textToBytes(value))) return decodeKey(record, value, watched);
    const hex = toHex(textToBytes(value));
    return withPlace(decodeKey(record, stringToText(hex), watched), machineOf(hex));
  },
};

function isUuid1(bytes: Uint8Array): boolean {
  return bytes.length === 16 && (bytes[6] ?? 0) >> 4 === 1 && (bytes[8] ?? 0) >> 6 === 2;
}

function toHex(bytes: Uint8Array): string {
  return [...bytes].map((byte) => byte.toString(16).padStart(2, '0')).join('');
}

const shedLockValue = /^[A-Z]+:(\d{4}-\d\d-\d\dT[^@]+)@(.+)$/;

/** ShedLock on jetcd: `shedlock:<environment>:<name>` → `ADDED:<time>@<host>`. @see ShedLock 2495b14 */
export const shedLockEtcd: EtcdConvention = {
  id: 'shedlock-etcd',
  title: 'ShedLock',
  renewal: 'never',
  recognises: 'shedlock:<env>:<name> → ADDED:<time>@<host>',
  system: 'etcd',
  layout: 'key',
  warnings: [
    'the job may have finished: with lockAtLeastFor, ShedLock keeps the key under a short lease',
  ],
  matches(record) {
    const key = onlyKey(record);
    if (key === undefined || !shedLockValue.test(key.value)) return undefined;
    return key.key.startsWith('shedlock:') ? 'high' : 'medium';
  },
  decode(record) {
    const [, since = '', name = ''] = shedLockValue.exec(record.keys[0]?.value ?? '') ?? [];
    const host = parseText(name);
    const decoded = withPlace(decodeKey(record, host, polled), known({ host, source: 'value' }));
    return {
      ...decoded,
      heldForMs: unknown(
        `acquired at ${since} by the holder's clock; etcd has no server time to compare it with`,
      ),
    };
  },
};

/**
 * Patroni's leader key. Deleting it triggers a failover.
 * @see patroni de6b22c: patroni/dcs/etcd3.py
 */
export const patroniEtcd: EtcdConvention = {
  id: 'patroni',
  title: 'Patroni leader',
  // The defaults of loop_wait and ttl.
  renewal: usuallyAfter(1 / 3),
  recognises: '/<namespace>/<scope>/leader → member',
  system: 'etcd',
  layout: 'key',
  forbidden:
    'this looks like the leader key of a Patroni cluster, and deleting it triggers a PostgreSQL failover; use patronictl, or specify --convention if it is not a Patroni key',
  matches(record) {
    const key = onlyKey(record);
    if (key === undefined || key.value === '' || !isLeaderPath(key.key)) return undefined;
    if (isInDefaultNamespace(key.key)) return 'high';
    return key.lease === 0n || record.lacksWitness === true ? undefined : 'medium';
  },
  witness: ({ name }) => patroniWitness(name),
  decode: (record) => decodeKey(record, record.keys[0]?.value ?? stringToText(''), watched),
};

/** An ad hoc lock: any leased key. Only its name or the caller identifies it as a lock. */
export const plainEtcd: EtcdConvention = {
  id: 'plain',
  title: 'plain key',
  renewal: 'unknown',
  recognises: 'any key with a lease and a lock-like name',
  system: 'etcd',
  layout: 'key',
  matches: (record) => (onlyKey(record) === undefined ? undefined : 'low'),
  decode(record) {
    const [key] = record.keys;
    const value = key?.value ?? stringToText('');
    const isFree = key?.lease === 0n && holderDocument(value)?.holders === 0;
    return decodeKey(isFree ? { ...record, keys: [] } : record, value, {
      kind: 'unknown',
      reason: 'this lock format does not record waiters',
    });
  },
};

function withPlace(decoded: Decoded, place: Known<OwnerPlace>): Decoded {
  const { holders } = decoded;
  if (holders.kind !== 'known') return decoded;
  return { ...decoded, holders: known(holders.value.map((holder) => ({ ...holder, place }))) };
}
