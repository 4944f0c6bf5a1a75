import { describe, expect, test } from 'vitest';
import { known } from '../../../../src/base/domain/known.ts';
import type { LockSnapshot } from '../../../../src/locks/model/lock.ts';
import { timesOf } from '../../../../src/locks/model/times.ts';
import type { ReleaseMoment } from '../../../../src/on-call/recordings/summary/earlier-holds.ts';
import { Summarizer } from '../../../../src/on-call/recordings/summary/summarizer.ts';
import { SummaryIndex } from '../../../../src/on-call/recordings/summary/summary-index.ts';
import type { Summary } from '../../../../src/on-call/recordings/summary/summary.ts';
import type { Observation } from '../../../../src/on-call/watch/observation.ts';
import { isSameLineage } from '../../../../src/locks/lineage.ts';
import { inspect, lockOf, type LockFacts } from '../../../helpers/looks.ts';

const startMs = Date.UTC(2026, 0, 1);
type LockAt = (second: number) => LockSnapshot | undefined;

/** Polls once a second. */
class Recorder {
  readonly summarizer: Summarizer;
  lineage = ['one'];

  constructor(previous?: Summary) {
    this.summarizer = new Summarizer(1000, previous);
  }

  poll(from: number, to: number, lockAt: LockAt, more: Partial<Observation> = {}): this {
    for (let second = from; second <= to; second++) {
      const locks = [lockAt(second) ?? []].flat();
      const appeared = new Map(locks.map(({ ref }) => [ref.name, 1000]));
      const look = inspect(second * 1000, locks, { appeared, ...more });
      const cluster = { target: look.target, lineage: this.lineage };
      this.summarizer.take({ look, changes: [], cluster });
    }
    return this;
  }

  saved(): Summary {
    return JSON.parse(JSON.stringify(this.summarizer.summary(0, 500))) as Summary;
  }

  read(second: number, lock: LockSnapshot, forced: readonly ReleaseMoment[] = []) {
    const atMs = startMs + second * 1000;
    const index = new SummaryIndex([this.saved()], forced);
    return index.describe(lock, { fromMs: atMs, toMs: atMs }).recorded;
  }
}

const free: LockAt = () => undefined;
const started = (): Recorder => new Recorder().poll(-1, -1, free);
const gap = { gap: { sinceMs: 0, reason: 'it was down' } };

/** Has a lease of ten minutes, and renews it every ten seconds until `last`. */
function renewing(last: number, facts: LockFacts = {}): (second: number) => LockSnapshot {
  return (second) => {
    const renewed = Math.min(last, second - (second % 10));
    return lockOf({ ...facts, ttlMs: 599_999 - (second - renewed) * 1000 });
  };
}

describe('the current grant', () => {
  const [dead, live] = [renewing(30), renewing(Infinity)];

  test('has its start, its renewals and its silence', () => {
    expect(started().poll(0, 90, dead).read(91, dead(91))?.grant).toEqual({
      heldForMs: known(91_000),
      renewals: {
        count: 3,
        lastAgoMs: 61_000,
        silentMs: 61_000,
        intervals: { usualMs: 10_000, longestMs: 10_000 },
      },
    });
  });

  test('has a lower bound if it was there first, or may have been found late', () => {
    const late = { appeared: new Map([[live(0).ref.name, 60_000]]) };
    for (const recorder of [new Recorder().poll(0, 5, live), started().poll(0, 5, live, late)])
      expect(recorder.read(6, live(6))?.grant?.heldForMs).toMatchObject({
        kind: 'partial',
        value: 6000,
      });
  });

  test.each([
    ['free', 9, 'known'],
    ['free', 5, 'partial'],
    ['held', 9, 'partial'],
  ] as const)('after a %s record of another convention at second %i, is %s', (state, at, kind) => {
    const recognition = { ...live(0).recognition, convention: 'empty-parent' };
    const earlier = { ...live(0), recognition, state, holders: known([]) };
    const recorder = started()
      .poll(0, at, () => earlier)
      .poll(10, 15, live, { appeared: new Map() });
    expect(recorder.read(16, live(16))?.grant?.heldForMs).toMatchObject({ kind, value: 6000 });
  });

  test('is not silent after a renewal that the recorder did not see', () => {
    expect(started().poll(0, 39, live).read(41, live(41))?.grant?.renewals).toMatchObject({
      silentMs: 0,
      lastAgoMs: 1000,
    });
    const fenced = renewing(Infinity, { fence: 7n });
    expect(started().poll(0, 39, fenced).read(305, fenced(305))?.grant?.renewals).toMatchObject({
      silentMs: 0,
      lastAgoMs: 5000,
      intervals: { longestMs: 10_000 },
    });
  });

  test.each([
    ['an equal owner', live, false],
    ['an equal owner without a lease', () => lockOf({ ttlMs: 'never' }), false],
    ['a lease that has run out', () => lockOf({ ttlMs: 0 }), false],
    ['an unmoved deadline', dead, true],
    ['an equal token', renewing(Infinity, { fence: 7n }), true],
    [
      'another token',
      (second: number) => renewing(30, { fence: second < 50 ? 7n : 8n })(second),
      false,
    ],
  ])('after a gap, a stop or a restart, with %s', (_, lockAt, isSame) => {
    const before = (): Recorder => started().poll(0, 35, lockAt);
    expect(before().read(101, lockAt(101))?.grant?.heldForMs).toEqual(
      isSame ? known(101_000) : undefined,
    );
    for (const resumed of [
      before().poll(100, 100, lockAt, gap),
      new Recorder(before().saved()).poll(100, 100, lockAt),
    ]) {
      expect(resumed.read(101, lockAt(101))?.grant?.heldForMs).toMatchObject(
        isSame ? known(101_000) : { kind: 'partial', value: 1000 },
      );
    }
  });

  test('keeps its owner across restarts as an estimate, with the gaps', () => {
    const lock = lockOf({ ttlMs: 'never' });
    const restarted = (previous: Recorder, second: number, now = lock) =>
      new Recorder(previous.saved()).poll(second, second + 20, () => now);
    const first = started().poll(0, 600, () => lock);
    const third = restarted(restarted(first, 605), 630);
    const recorded = third.read(651, lock);
    expect(recorded?.sameOwner).toEqual({
      since: new Date(startMs).toISOString(),
      forMs: 651_000,
      unobservedMs: 10_000,
    });
    expect(
      timesOf({ ...lock, recorded, heldForMs: recorded?.grant?.heldForMs ?? lock.heldForMs }).held,
    ).toEqual({
      likelyMs: 651_000,
      minMs: 21_000,
    });
    expect(third.summarizer.ownerOf(lock)).toEqual({ sinceMs: startMs, unobservedMs: 10_000 });
    expect(first.read(700, lock)?.sameOwner).toMatchObject({ unobservedMs: 100_000 });

    const other = lockOf({ owners: ['B'], ttlMs: 'never' });
    expect(restarted(first, 605, other).read(626, other)?.sameOwner).toBeUndefined();
    expect(restarted(first, 5000).read(5021, lock)?.sameOwner).toBeUndefined();
    expect(third.read(651, { ...lock, heldForMs: known(30_000) })?.sameOwner).toBeUndefined();
  });

  test('is not renewed by a step of the local clock', () => {
    const fixed = renewing(0);
    expect(started().poll(0, 60, fixed).read(63, fixed(61))?.grant).toEqual({
      heldForMs: known(63_000),
    });
  });

  test('is not renewed by an etcd election', () => {
    const inTerm = (epoch: string, ttlMs: number): LockSnapshot => ({
      ...lockOf({ fence: 7n }),
      lease: { kind: 'ttl', ttlMs, grantedMs: known(60_000), epoch },
    });
    const recorder = started().poll(0, 30, (second) => inTerm('1', 59_000 - second * 1000));
    expect(recorder.read(31, inTerm('2', 59_000))?.grant).toEqual({ heldForMs: known(31_000) });
  });

  test('is renewed by the heartbeat of a row', () => {
    const row = (second: number): LockSnapshot => ({
      ...lockOf({}),
      lease: { kind: 'unknown', reason: 'the timeout is not stored' },
      renewalStamp: String(Math.min(3, Math.floor(second / 10))),
    });
    expect(started().poll(0, 50, row).read(51, row(51))?.grant?.renewals).toMatchObject({
      count: 3,
      silentMs: 21_000,
      intervals: { usualMs: 10_000 },
    });
  });

  test('counts the wait only of a waiter that is still there', () => {
    const queue = (...waiters: string[]): LockSnapshot => lockOf({ ttlMs: 'session', waiters });
    const recorder = started().poll(0, 9, (second) => (second < 6 ? queue('B') : queue('B', 'C')));
    expect(recorder.read(10, queue('C'))?.grant?.longestWaitMs).toBe(4000);
  });
});

describe('earlier holds', () => {
  function hold(recorder: Recorder, from: number, to: number, facts: LockFacts = {}): Recorder {
    return recorder
      .poll(from, to - 1, () => lockOf({ ttlMs: 'never', ...facts }))
      .poll(to, to, free);
  }

  test('omit those that expired, ended in a gap or were released by force', () => {
    const recorder = hold(hold(started(), 0, 3), 10, 90)
      .poll(100, 129, (second) => lockOf({ ttlMs: (130 - second) * 1000 - 1 }))
      .poll(130, 130, free)
      .poll(131, 150, () => lockOf({ ttlMs: 'never' }))
      .poll(151, 151, free, gap);
    const forced = [{ lock: 'lock:a', atMs: startMs + 89_500 }];
    expect(recorder.read(152, lockOf({}))?.earlier).toEqual({ count: 2, longestMs: 80_000 });
    expect(recorder.read(152, lockOf({}), forced)?.earlier).toEqual({ count: 1, longestMs: 3000 });
  });

  test('are those of the family for a new ID, and many IDs displace no other lock', () => {
    const recorder = hold(started(), 0, 3);
    for (let id = 2; id < 4002; id++)
      hold(recorder, id * 2, id * 2 + 1, { name: `lock:order:${id}` });
    expect(recorder.read(9000, lockOf({ name: 'lock:order:9999' }))?.earlier).toEqual({
      count: 4000,
      longestMs: 1000,
      pattern: 'lock:order:*',
    });
    expect(recorder.read(9000, lockOf({}))?.earlier).toEqual({ count: 1, longestMs: 3000 });
    expect(recorder.saved().earlier).toHaveLength(1002);
  });

  test.each([
    [['two', 'one'], 1],
    [['two'], undefined],
  ])('survive a failover, but not another cluster: %j', (lineage, count) => {
    const recorder = new Recorder(hold(started(), 0, 3).saved());
    recorder.lineage = lineage;
    expect(recorder.poll(9, 9, free).read(10, lockOf({}))?.earlier?.count).toBe(count);
  });
});

test.each([
  ['redis://localhost:6379/0', ['one'], true],
  ['redis+sentinel://a:26379/main', ['two', 'one'], true],
  ['redis://a:6379/1', ['one'], false],
  ['redis://a:6379', ['two'], false],
  ['redis://me:***@a:6379', [], true],
  ['redis://b:6379', [], false],
])('%s with the IDs %j is the recorded cluster: %s', (target, lineage, isSame) => {
  expect(isSameLineage({ target: 'redis://a:6379', lineage: ['one'] }, { target, lineage })).toBe(
    isSame,
  );
});
