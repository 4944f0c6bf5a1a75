import { describe, expect, test } from 'vitest';
import type { RereadNotes } from '../../../../src/locks/backend.ts';
import { comparePolls, isHandOver } from '../../../../src/on-call/watch/changes.ts';
import { nothingSeen, type Writes } from '../../../../src/on-call/watch/observation.ts';
import { TrackedWrites } from '../../../../src/on-call/watch/tracked-writes.ts';
import { inspect, lockOf } from '../../../helpers/looks.ts';

const held = lockOf({ ttlMs: 500 });
const { ref } = held;

/** The step from A's hold, with a lease of 500 ms, to a read at `atMs`. */
function after(atMs: number, owner: string | undefined, reported: Partial<Writes>) {
  const writes = { count: 1, between: 1, earliestMs: atMs - 30, latestMs: atMs, ...reported };
  const locks = owner === undefined ? [] : [lockOf({ owners: [owner], ttlMs: 500 })];
  const { memory } = comparePolls(nothingSeen, inspect(0, [held]));
  return comparePolls(memory, inspect(atMs, locks, { writes: new Map([[ref.name, writes]]) }));
}

test.each([
  ['B', 2, ['handed-over']],
  ['B', 4, ['freed', 'missed', 'taken']],
  ['A', 1, ['renewed']],
  ['A', 2, ['rewritten']],
  [undefined, 1, ['freed']],
  [undefined, 3, ['freed', 'missed']],
])('from A to %s with %i writes: %j', (owner, count, kinds) => {
  expect(after(100, owner, { count }).changes.map(({ kind }) => kind)).toEqual(kinds);
});

test('a lease has expired only if nothing was written before its end', () => {
  const unknown = [{ ended: 'lease-may-have-ended', expired: undefined }];
  expect(after(510, undefined, {}).changes).toMatchObject([{ expired: true }]);
  expect(after(490, undefined, {}).changes).toMatchObject([{ ended: 'before-its-lease' }]);
  expect(after(510, undefined, { latestMs: 490 }).changes).toMatchObject(unknown);
  expect(after(900, undefined, { earliestMs: 100 }).changes).toMatchObject(unknown);
});

test('a moment without a holder still counts as a handover', () => {
  const { memory } = after(100, undefined, {});
  const counts = (atMs: number, owner: string): boolean =>
    comparePolls(memory, inspect(atMs, [lockOf({ owners: [owner] })])).changes.some(
      (change) => change.kind !== 'gap' && isHandOver(change),
    );
  expect([counts(120, 'B'), counts(120, 'A'), counts(5000, 'B')]).toEqual([true, false, false]);
});

describe('a write that is reported during a read', () => {
  const notes = (): RereadNotes => ({
    absent: new Map([[ref.name, { isLock: true }]]),
    unread: new Set(),
  });

  test('is not taken for a missed holder at the next read', () => {
    const writes = new TrackedWrites();
    const finish = writes.beginRead([ref]);
    writes.add(ref.name);
    finish([], notes(), () => true);
    expect(writes.beginRead([ref])([], notes(), () => false).vanished).toEqual([]);
    writes.add(ref.name);
    expect(writes.beginRead([ref])([], notes(), () => false).vanished).toEqual([ref.name]);
  });

  test('keeps a holder from getting the token of its successor', () => {
    const writes = new TrackedWrites();
    const fences = [1n, 2n].flatMap((fence) => {
      const finish = writes.beginRead([ref]);
      writes.add(ref.name);
      return finish([lockOf({ fence })], notes(), () => true).locks.map((lock) => lock.fence.kind);
    });
    expect(new Set(fences)).toEqual(new Set(['unknown']));
  });
});

test('a pause of the watch is a gap', () => {
  const writes = new TrackedWrites();
  writes.setStatus({ prefixes: [ref.name], complete: true }, undefined);
  const gaps = [0, 500, 9000, 9500].map((atMs) => writes.annotate(inspect(atMs, [])).gap?.sinceMs);
  writes.stop();
  expect(gaps).toEqual([undefined, undefined, 500, undefined]);
});
