/** Tests the restriction of conventions by a context. */
import { expect, test } from 'vitest';
import { ownerOfHelper, recognize } from '../../../../src/systems/redis/conventions/recognize.ts';
import { recognize as recogniseEtcd } from '../../../../src/systems/etcd/backend/recognize.ts';
import { ConventionSet } from '../../../../src/locks/conventions/convention-set.ts';
import { etcdConventions } from '../../../../src/systems/etcd/conventions/built-in.ts';
import { redisConventions } from '../../../../src/systems/redis/conventions/built-in.ts';
import { unknown } from '../../../../src/base/domain/known.ts';
import { parseText, stringToText } from '../../../../src/base/domain/text.ts';

const isLockName = (): boolean => true;
const uuid1 = '5f1d3a2ab0c211eea1b20242ac120002';

test('recognizes records only with conventions that match a glob', () => {
  const string = {
    system: 'redis',
    key: parseText('lock:a'),
    type: 'string',
    ttlMs: 1_000,
    value: parseText(uuid1),
    siblings: new Map(),
    serverTimeMs: unknown('not queried'),
  } as const;
  const found = (only: readonly string[]) =>
    recognize(string, isLockName, new ConventionSet([], redisConventions, only))?.convention.id;
  expect(found(['redis-*'])).toBe('redis-py');
  expect(found(['node-redlock', 'plain'])).toBe('plain');
  expect(found(['redisson*'])).toBeUndefined();
});

test('a restriction does not affect lookup by ID or auxiliary keys', () => {
  const set = new ConventionSet([], redisConventions, ['plain']);
  expect(set.byId('redis-py').id).toBe('redis-py');
  const token = parseText('redisson_lock_token:{lock:a}');
  expect(ownerOfHelper(token, set)?.lock).toBe('lock:a');
});

test('a protected lock keeps its convention despite a restriction', () => {
  const key = parseText('/service/pg/leader');
  const value = parseText('member-1');
  const leader = { key, value, createRevision: 1n, modRevision: 1n, version: 1n, lease: 7n };
  const found = recogniseEtcd(
    { system: 'etcd', name: key, keys: [leader] },
    isLockName,
    new ConventionSet([], etcdConventions, ['plain']),
  );
  expect(found?.convention.id).toBe('patroni');
});

test('a fencing counter key is not a lock name', () => {
  const { isLockName } = new ConventionSet([], redisConventions);
  expect(isLockName(stringToText('@simple-redis-mutex:lock-invoice'))).toBe(true);
  expect(isLockName(stringToText('@simple-redis-mutex:fencing-tokens'))).toBe(false);
  expect(isLockName(stringToText('mutex:report:fencing'))).toBe(false);
  expect(isLockName(stringToText('lock:report:fence-token'))).toBe(false);
  expect(isLockName(stringToText('lock:map:geofence-counter'))).toBe(true);
  expect(isLockName(stringToText('mutex:fencing'))).toBe(true);
});
