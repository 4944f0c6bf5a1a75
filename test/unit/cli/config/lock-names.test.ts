import { createHash } from 'node:crypto';
import { describe, expect, test } from 'vitest';
import { lockOfResource, problemOf } from '../../../../src/cli/config/lock-names.ts';

const digest = (kind: string, name: string): string => createHash(kind).update(name).digest('hex');

describe('lockOfResource', () => {
  const names = [
    { resources: 'order/*', lock: 'lock:{sha256:32}' },
    { resources: 'account/alice', lock: 'a:{md5}:{name}' },
    { resources: 'nightly', lock: 'jobs/report' },
  ];

  test.each([
    ['order/42', `lock:${digest('sha256', 'order/42').slice(0, 32)}`],
    ['account/alice', `a:${digest('md5', 'account/alice')}:account/alice`],
    ['nightly', 'jobs/report'],
  ])('maps %s to %s', (resource, lock) => {
    expect(lockOfResource(resource, names)).toBe(lock);
  });

  test('returns undefined for an unmapped resource or an already mapped name', () => {
    expect(lockOfResource('stock/7', names)).toBeUndefined();
    const all = [{ resources: '*', lock: 'lock:{sha1}' }];
    const lock = lockOfResource('order/42', all) ?? '';
    expect(lock).toBe(`lock:${digest('sha1', 'order/42')}`);
    expect(lockOfResource(lock, all)).toBeUndefined();
  });
});

test('reports an invalid lock name template', () => {
  expect(problemOf({ resources: 'order/*', lock: 'lock:{sha512}' })).toMatch(/unknown/);
  expect(problemOf({ resources: 'order/*', lock: 'lock' })).toMatch(/would share one lock/);
  expect(problemOf({ resources: 'order/42', lock: 'lock' })).toBeUndefined();
});
