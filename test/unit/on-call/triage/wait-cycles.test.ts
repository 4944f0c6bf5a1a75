import { expect, test } from 'vitest';
import { findWaitCycles } from '../../../../src/on-call/triage/wait-cycles.ts';
import { lockOf } from '../../../helpers/looks.ts';

const lock = (name: string, owner: string, ...waiters: string[]) =>
  lockOf({ name, owners: [owner], waiters });

test.each([2, 3, 10_000])(
  'finds a cycle of %i locks, but not the chain without one of them',
  (length) => {
    const ring = Array.from({ length }, (_, at) =>
      lock(`l${at}`, `s${at}`, `s${(at + 1) % length}`),
    );
    expect(findWaitCycles(ring).size).toBe(length);
    expect(findWaitCycles(ring.slice(1)).size).toBe(0);
  },
);

test('a lock between two cycles, or one that its own session waits for, is in no cycle', () => {
  const found = findWaitCycles([
    lock('a', '1', '2', '5'),
    lock('b', '2', '1'),
    lock('between', '5', '3'),
    lock('c', '3', '4'),
    lock('d', '4', '3'),
    lock('own', '6', '6'),
  ]);
  expect([...found.keys()].sort()).toEqual(['a', 'b', 'c', 'd']);
});

test('a cycle is no evidence if one of its sessions has several threads', () => {
  const cycle = [lock('a', '1', '2'), lock('b', '2', '1')];
  const codeOf = (...args: Parameters<typeof findWaitCycles>) =>
    findWaitCycles(...args).get('a')?.code;
  expect(codeOf(cycle, [lock('released', '3')])).toBe('wait-cycle');
  expect(codeOf(cycle, [lock('released', '1')])).toBe('holder-waits');
  expect(codeOf([...cycle, lock('also awaited', '3', '1')])).toBe('holder-waits');
});
