import { expect, it } from 'vitest';
import { observedViolations } from '../../../src/app-test/verdict/observations.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';
import { LockTracker } from '../../../src/app-test/lock/tracker.ts';
import type { LockEntry } from '../../../src/chaos/services/services.ts';

/** A tracker for a live server whose one record is `state.entries`. */
function setUp() {
  const state = { entries: [] as LockEntry[], ended: [] as string[] };
  const tracker = new LockTracker(
    {
      nameOf: (record) => record,
      find: () => Promise.resolve([]),
      read: () => Promise.resolve(state.entries),
      end: (_, entries) => Promise.resolve(void state.ended.push(...entries.map(({ id }) => id))),
    },
    { records: [], includes: () => true, isLock: () => true },
    true,
  );
  const write = (instance: 'A' | 'B', after: LockEntry[], records = ['lock'], text = 'write') => {
    const request = {
      text,
      effect: 'write',
      records,
      tokens: [instance],
    } as const;
    const exchange = new Trace().add(instance, 'lock', request, false);
    return tracker.observe(exchange, () => {
      exchange.sentMs = performance.now();
      state.entries = after;
      exchange.reply = { text: 'ok', status: 'accepted' };
      return Promise.resolve();
    });
  };
  return { state, tracker, write };
}

const violationsOf = ({ observations }: LockTracker) =>
  observedViolations({ observed: [], lockObservations: observations });

const entry = (id: string, more: Partial<LockEntry> = {}): LockEntry => ({
  id,
  waiting: false,
  expiry: 'server',
  ttlMs: 60_000,
  ...more,
});

it('makes a waiter the holder without a request from it', async () => {
  const { tracker, write } = setUp();
  await write('A', [entry('A')]);
  await write('B', [entry('A'), entry('B', { waiting: true })]);
  expect(tracker.heldBy('B')).toEqual([]);
  await write('A', [entry('B')]);
  expect(tracker.heldBy('B')).toMatchObject([{ acquiredBy: { instance: 'B' } }]);
  expect(violationsOf(tracker)).toEqual([]);
});

it.each([
  [60_000, 1],
  [1, 0],
])('with %i ms left, a replaced lock gives %i violations', async (ttlMs, count) => {
  const { tracker, write } = setUp();
  await write('A', [entry('A', { ttlMs })]);
  await write('B', [entry('B')]);
  expect(violationsOf(tracker)).toHaveLength(count);
});

it.each([
  ['A', ['A']],
  ['stranger', []],
])('if %s wins the lock during a request of A, it ends %j', async (winner, ended) => {
  const { state, tracker, write } = setUp();
  await write('A', [entry(winner)]);
  await tracker.endLeases('A', () => true);
  expect(state.ended).toEqual(ended);
});

it.each([
  [1, [], false],
  [1, ['lock'], true],
  [60_000, [], true],
])(
  'with %i ms left, a key that vanishes during a write to %j was released: %s',
  async (ttlMs, records, isReleased) => {
    const { tracker, write } = setUp();
    await write('A', [entry('A', { ttlMs })]);
    await write('A', [], records);
    expect(tracker.heldBy('A')).toEqual([]);
    expect(
      tracker.grants.map(({ releasedBy, taken }) => [releasedBy !== undefined, taken]),
    ).toEqual([[isReleased, undefined]]);
  },
);

it.each([
  ['SETNX', 'unchecked-renewal'],
  ['GETSET', 'acquire-not-atomic'],
])('after B has taken over with %s, a GETSET of A is an %s', async (takeover, code) => {
  const { state, tracker, write } = setUp();
  await write('A', [entry('A', { ttlMs: 1 })], ['lock'], 'SETNX');
  state.entries = [];
  await write('B', [entry('B')], ['lock'], takeover);
  await write('A', [entry('A')], ['lock'], 'GETSET');
  expect(violationsOf(tracker)).toMatchObject([{ cause: { code } }]);
});

it.each([
  ['SETNX', 'acquire-not-atomic'],
  ['PTTL', 'unchecked-renewal'],
])('if A has lost the lock and sends %s in vain, its GETSET is an %s', async (attempt, code) => {
  const { state, tracker, write } = setUp();
  await write('A', [entry('A', { ttlMs: 1 })], ['lock'], 'SETNX');
  state.entries = [];
  await write('B', [entry('B')], ['lock'], 'SETNX');
  await write('A', [entry('B')], ['lock'], attempt);
  await write('A', [entry('A')], ['lock'], 'GETSET');
  expect(violationsOf(tracker)).toMatchObject([{ cause: { code } }]);
});
