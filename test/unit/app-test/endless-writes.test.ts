import { expect, it } from 'vitest';
import { findEndlessWrites } from '../../../src/app-test/baseline/endless-writes.ts';
import type { DataState } from '../../../src/app-test/engine/data-state.ts';
import type { Routine } from '../../../src/app-test/instance/routine.ts';
import { partial } from '../../helpers/partial.ts';

const leader = { routine: partial<Routine>({}), keepsLock: true };
const stateOf = (values: readonly string[]): DataState =>
  new Map([['ticks', { channel: 'db', name: 'ticks', rows: values.map((n) => ({ id: '1', n })) }]]);

it.each([
  ['rows', ['a', 'a', 'a'], ['a', 'a'], ['ticks']],
  ['a counter', ['100007'], ['100002'], ['ticks.n']],
  ['a counter in JSON', ['{"n": 7}'], ['{"n": 2}'], ['ticks.n']],
  ['a text', ['xxxxx'], ['xx'], ['ticks.n']],
  ['the state of items', ['finished', 'finished'], ['finished', 'waiting'], ['ticks.n']],
  ['a time', ['2027-01-10 03:00:09'], ['2027-01-10 03:00:15'], []],
  ['a constant', ['up'], ['up'], []],
])('a leader that writes %s', (_, watched, stopped, expected) => {
  expect(findEndlessWrites(leader, stateOf(watched), stateOf(stopped))).toEqual(expected);
});

it('finds none for a program that releases its lock', () => {
  const worker = { ...leader, keepsLock: false };
  expect(findEndlessWrites(worker, stateOf(['7']), stateOf(['2']))).toEqual([]);
});
