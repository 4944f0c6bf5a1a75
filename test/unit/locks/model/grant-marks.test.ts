import { expect, test } from 'vitest';
import {
  counterChange,
  expectValue,
  hasNewLease,
  parseExpect,
  type LeaseMark,
} from '../../../../src/locks/model/grant-marks.ts';

const readAtMs = 1_798_000_000_000;
const deadline = (inMs: number): LeaseMark => ({
  kind: 'deadline',
  atMs: readAtMs + inMs,
  toleranceMs: 100,
});
const [never, ended] = [{ kind: 'never' }, { kind: 'ended' }] as const;
const stored = (digest: string): LeaseMark => ({ kind: 'stored', digest });
const printed = (lease: LeaseMark, isRenewing = false) =>
  parseExpect(
    expectValue({ expect: 'r1.5be2c07d', marks: { readAtMs, lease, counter: '12' } }, isRenewing),
  );

test.each([
  [deadline(30_000), deadline(30_090), false],
  [deadline(-30_000), deadline(-30_000), false],
  [deadline(30_000), deadline(30_200), true],
  [deadline(30_000), deadline(5_000), true],
  [deadline(30_000), never, true],
  [deadline(30_000), ended, false],
  [ended, deadline(30_000), true],
  [never, never, false],
  [never, deadline(30_000), true],
  [stored('0a1b2c'), stored('0a1b2c'), false],
  [stored('0a1b2c'), stored('ffffff'), true],
])('a printed lease %j that is now %j is new: %s', (before, lease, isNew) => {
  expect(hasNewLease(printed(before).marks, { readAtMs, lease })).toBe(isNew);
});

test('the value of a renewing holder keeps its token, but not its deadline', () => {
  const { identity, marks } = printed(deadline(30_000), true);
  expect([identity, marks]).toEqual(['r1.5be2c07d', { readAtMs, counter: '12' }]);
  expect(counterChange(marks, { readAtMs, counter: '12' })).toBeUndefined();
  expect(counterChange(marks, { readAtMs, counter: '13' })).toBeDefined();
});

test.each(['r1.5be2c07d', 'e1.7.7.5be2c07d', 'r1.5be2c07d@', 'r1.5be2c07d@mxk3q1ab.x'])(
  '%s has no marks',
  (value) => {
    expect(parseExpect(value)).toEqual({ identity: value, marks: undefined });
  },
);
