import { expect, test } from 'vitest';
import { known, unknown } from '../../../../src/base/domain/known.ts';
import type { LockSnapshot } from '../../../../src/locks/model/lock.ts';
import { OwnerSelection } from '../../../../src/on-call/triage/by-owner.ts';
import { partial } from '../../../helpers/partial.ts';

function lockOf(owner: string): LockSnapshot {
  const holders = known([{ owner, place: unknown('none') }]);
  return partial<LockSnapshot>({ holders, lease: { kind: 'never' }, ref: { name: 'lock' } });
}

test.each([
  'api-1',
  'api-1:4711',
  '7@api-1',
  '{"host":"api-1","pid":7}',
  'api-1-7ad81cb1-94c7-4371-9fe1-05849cad3f8e',
  '1790000000123_api-1',
])('api-1 selects %s', (owner) => {
  expect(new OwnerSelection('api-1').has(lockOf(owner))).toBe(true);
});

test.each([
  ['admin-api-1:8f3a', 1],
  ['api-1-canary:8f3a', 1],
  ['api-1.eu:7', 1],
  ['api-1_old', 1],
  ['api-10:7', 0],
])('api-1 does not select %s', (owner, similarCount) => {
  const selection = new OwnerSelection('api-1');
  expect([selection.has(lockOf(owner)), selection.similar.size]).toEqual([false, similarCount]);
});
