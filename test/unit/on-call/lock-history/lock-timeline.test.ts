import { describe, expect, test } from 'vitest';
import { buildIndex } from '../../../../src/locks/history/model/build-index.ts';
import { parseHistory } from '../../../../src/locks/history/format/parse-history.ts';
import { tellLock, type LockTimeline } from '../../../../src/on-call/lock-history/lock-timeline.ts';
import {
  addResourceRows,
  wallClockOf,
  type ResourceRow,
} from '../../../../src/on-call/lock-history/wall-clock.ts';

const lock = 'orders:42';

function told(...events: readonly object[]): LockTimeline {
  return reportedWith({}, [], ...events);
}

/** Builds the timeline from events and resource log rows. */
function reportedWith(
  more: object,
  rows: readonly ResourceRow[],
  ...events: readonly object[]
): LockTimeline {
  const header = { schemaVersion: 1, kind: 'header', clock: 'app', ...more };
  const text = [header, ...events].map((one) => `${JSON.stringify(one)}\n`).join('');
  const history = parseHistory(text, 'events');
  const index = buildIndex(addResourceRows(history, lock, rows));
  const found = index.locks.get(lock);
  if (found === undefined) throw new Error('the lock is not in the history');
  return tellLock(found, index);
}

function operation(
  worker: string,
  action: string,
  fromMs: number,
  toMs: number,
  more: object = {},
  reply: object = {},
): readonly object[] {
  const op = `${worker}-${action}-${fromMs}`;
  const invoke = {
    kind: 'invoke',
    op,
    action,
    worker,
    process: worker,
    attempt: 1,
    lock,
    owner: `o-${worker}`,
    ...more,
  };
  const complete = { kind: 'complete', op, process: worker, outcome: 'ok', ...reply };
  return [
    { ...invoke, atNs: `${fromMs}000000` },
    { ...complete, atNs: `${toMs}000000` },
  ];
}

test('reports the interval and refused writes of overlapping holders', () => {
  const { entries, overlaps } = told(
    ...operation('A', 'acquire', 0, 20, { leaseMs: 2000 }, { fence: '41' }),
    ...operation('B', 'acquire', 30, 2060, { leaseMs: 2000 }, { fence: '42' }),
    ...operation(
      'B',
      'write',
      2070,
      2080,
      { fence: '42', resource: 'orders', subject: 'o-42' },
      { accepted: true },
    ),
    ...operation(
      'A',
      'write',
      4130,
      4140,
      { fence: '41', resource: 'orders', subject: 'o-42' },
      { outcome: 'fail', code: 'stale-token', accepted: false },
    ),
    ...operation('A', 'release', 4150, 4160, {}, { outcome: 'fail', code: 'not-owner' }),
    ...operation('B', 'release', 4200, 4210),
  );
  expect(overlaps).toEqual([
    {
      first: 'A (fence 41)',
      second: 'B (fence 42)',
      fromNs: 2060e6,
      toNs: 4150e6,
      counted: 0,
      refused: 1,
    },
  ]);
  const words = entries.map(({ what }) => what);
  expect(words).toContain('granted to B (fence 42), lease 2000 ms, after A (fence 41)');
  expect(words).toContain('A: write o-42 with fence 41 REFUSED stale-token');
});

test('consecutive holders do not overlap', () => {
  const { overlaps } = told(
    ...operation('A', 'acquire', 0, 20, { leaseMs: 2000 }, { fence: '41' }),
    ...operation('A', 'release', 100, 120),
    ...operation('B', 'acquire', 130, 160, { leaseMs: 2000 }, { fence: '42' }),
    ...operation('B', 'release', 200, 220),
  );
  expect(overlaps).toEqual([]);
});

test('unreleased grants overlap until a lease expires', () => {
  const { overlaps } = told(
    ...operation('B', 'acquire', 0, 10, { leaseMs: 1000 }, { fence: '2' }),
    ...operation('C', 'acquire', 20, 50, { leaseMs: 1000 }, { fence: '3' }),
  );
  expect(overlaps).toMatchObject([{ first: 'B (fence 2)', fromNs: 50e6, toNs: 1000e6 }]);
});

test('a crashed holder does not overlap a grant after its lease', () => {
  const { overlaps } = told(
    ...operation('A', 'acquire', 0, 10, { leaseMs: 1000 }, { fence: '1' }),
    ...operation('B', 'acquire', 1500, 1510, { leaseMs: 1000 }, { fence: '2' }),
    ...operation('B', 'release', 60_000, 60_010),
  );
  expect(overlaps).toEqual([]);
});

describe('the resource log', () => {
  const startedAt = '2026-12-17T02:54:10.000Z';
  const startedMs = Date.parse(startedAt);
  const row = (atMs: number, more: object): ResourceRow =>
    ({ atMs: startedMs + atMs, business: 'write', subject: 'o-42', ...more }) as ResourceRow;
  const events = [
    ...operation('A', 'acquire', 0, 10, { leaseMs: 1000 }, { fence: '1' }),
    ...operation('B', 'acquire', 1500, 1510, { leaseMs: 1000 }, { fence: '2' }),
    ...operation('B', 'write', 1600, 1900, { fence: '2' }, { outcome: 'unknown' }),
    ...operation('B', 'release', 5000, 5010),
  ];
  const rows = [
    row(1700, { accepted: true, fence: 2n, owner: 'o-B' }),
    row(4000, { accepted: false, fence: 1n, owner: 'o-A', cause: 'stale-token' }),
  ];

  test('resolves a lost reply and shows work that the worker did not log', () => {
    const { entries, overlaps } = reportedWith({ startedAt }, rows, ...events);
    expect(overlaps).toMatchObject([{ fromNs: 1510e6, toNs: 4000e6, counted: 0, refused: 1 }]);
    expect(entries).toContainEqual({
      atNs: 4000e6,
      what: 'A: write o-42 with fence 1 REFUSED stale-token (the resource)',
      flag: true,
    });
    const words = entries.map(({ what }) => what);
    expect(words).toContain('B: write with fence 2: no answer; the resource reports accepted');
    expect(words.filter((what) => what.includes('accepted'))).toHaveLength(1);
  });

  test.each([
    ['the log tells no fence', { fence: '2' }, { owner: 'o-B' }],
    ['the events tell none', {}, { fence: 2n, owner: 'o-B' }],
  ])('reports an attempt once when %s', (_, fenced, logged) => {
    const { entries } = reportedWith(
      { startedAt },
      [row(1700, { accepted: true, ...logged })],
      ...operation('B', 'acquire', 1500, 1510, { leaseMs: 1000 }, fenced),
      ...operation('B', 'write', 1600, 1900, fenced, { accepted: true }),
    );
    expect(entries.filter(({ what }) => what.includes('accepted'))).toHaveLength(1);
  });

  test('is untimed if the events have no wall-clock time', () => {
    const { entries, overlaps } = reportedWith({}, rows, ...events);
    expect(entries.at(-1)).toMatchObject({ atNs: undefined, flag: true });
    expect(overlaps).toEqual([]);
  });

  test('Unix timestamps provide the wall-clock time without startedAt', () => {
    const since = (atMs: number): string => `${startedMs + atMs}000000`;
    const at = { kind: 'notice', notice: 'lost', worker: 'A', process: 'A', lock };
    const text = [
      { schemaVersion: 1, kind: 'header', clock: 'unix' },
      { ...at, atNs: since(250) },
      { ...at, atNs: since(0) },
    ];
    const lines = text.map((one) => `${JSON.stringify(one)}\n`).join('');
    expect(wallClockOf(parseHistory(lines, 'events'))).toBe(startedMs);
  });
});
