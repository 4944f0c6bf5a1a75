import { expect, it } from 'vitest';
import { findEndlessWrites } from '../../../src/app-test/baseline/endless-writes.ts';
import type { DataState } from '../../../src/app-test/engine/data-state.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';

it.each([
  ['RPUSH ticks', 3, 3, ['ticks']],
  ['INCR ticks', 3, 1, ['ticks']],
  ['UPDATE ticks SET "n" = ticks."n" + 1', 3, 1, ['ticks']],
  ['SET ticks', 3, 1, []],
  ['UPDATE ticks SET n = 1 WHERE id = 2 - 1', 3, 1, []],
  ['RPUSH ticks', 1, 3, []],
])('a leader that writes with %s %i times, and leaves %i rows', (text, times, rows, expected) => {
  const trace = new Trace();
  const access = { reads: [], writes: [{ name: 'ticks' }], opaque: false };
  const work = Array.from({ length: times }, () =>
    Object.assign(trace.add('A', 'db', { text, effect: 'write', access }, true), {
      sentMs: 1,
      reply: { status: 'accepted' as const },
    }),
  );
  const recurring = work.map(({ signature }) => signature);
  const routine = {
    once: [],
    recurring,
    periodMs: 1000,
    rarestMs: 1000,
    gapMs: 1000,
    boundaries: [],
    polls: [],
  };
  const table = { channel: 'db', name: 'ticks', rows: Array.from({ length: rows }, () => ({})) };
  const state = new Map<string, object>([['ticks', table]]) as DataState;
  expect(findEndlessWrites(work, { routine, keepsLock: true }, state)).toEqual(expected);
});
