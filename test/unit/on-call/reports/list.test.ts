import { describe, expect, test } from 'vitest';
import { known, partial, unknown } from '../../../../src/base/domain/known.ts';
import type { LockSnapshot } from '../../../../src/locks/model/lock.ts';
import { parseText, stringToText } from '../../../../src/base/domain/text.ts';
import { redisColumns } from '../../../../src/systems/redis/backend/columns.ts';
import { explainColumns, explainText } from '../../../../src/on-call/reports/columns-explained.ts';
import {
  listColumns,
  summaryLines,
  type ListedLock,
  type TargetWord,
} from '../../../../src/on-call/reports/list.ts';
import { stuckHeadline } from '../../../../src/on-call/reports/stuck.ts';
import { plainPaint } from '../../../../src/base/platform/terminal/paint.ts';
import { fitTable } from '../../../../src/on-call/reports/fitted-table.ts';
import { displayWidth } from '../../../../src/base/platform/terminal/width.ts';

const nowMs = Date.UTC(2026, 11, 3, 3, 0, 0);

interface Told {
  readonly name: string;
  readonly owner?: string;
  readonly target?: string;
  readonly fence?: bigint;
  readonly note?: string;
  readonly more?: Partial<LockSnapshot>;
}

function listed({
  name,
  owner = 'w',
  target = 'redis://a',
  fence,
  note,
  more = {},
}: Told): ListedLock {
  const lock: LockSnapshot = {
    ref: { name: parseText(name) },
    state: 'held',
    recognition: {
      convention: 'plain',
      title: 'plain string',
      confidence: 'medium',
      candidates: [],
      forced: false,
    },
    mode: 'exclusive',
    holders: known([{ owner: parseText(owner), holds: 1, place: unknown('names no host') }]),
    lease: { kind: 'ttl', ttlMs: 900_000, grantedMs: unknown('not kept') },
    waiters: { kind: 'unknown', reason: 'not kept' },
    fence:
      fence === undefined ? { kind: 'none' } : { kind: 'token', token: fence, source: 'counter' },
    heldForMs: unknown('not kept'),
    helpers: [],
    notes: note === undefined ? [] : [{ code: 'x', severity: 'warn', text: note }],
    identity: undefined,
    server: { endpoint: '10.0.0.4:6379', role: known('primary') },
    ...more,
  };
  return { target, context: undefined, lock };
}

const locks: readonly ListedLock[] = [
  listed({ name: 'orders:42', owner: '9f31c0aa55e2417d8b3c7e10d2f4a6b8', note: 'renewed 4 s ago' }),
  listed({
    name: 'com.example.billing.InvoiceService:close-month:2026-11:tenant-4711',
    fence: 118n,
  }),
  listed({ name: '锁:订单:四十二', owner: '工人', note: 'will never free itself' }),
  listed({ name: 'מנעול:הזמנות', owner: 'עובד', fence: 8589934619n }),
  listed({ name: 'नमस्ते', owner: 'e\u0301' }),
  listed({ name: '🔒:👩‍👩‍👧', owner: '🇩🇪' }),
];

function table(
  rows: readonly ListedLock[],
  columns: number,
  withTarget: TargetWord | false = false,
): readonly string[] {
  const layout = listColumns({
    wide: false,
    withTarget,
    brief: true,
    width: columns,
    nowMs: () => nowMs,
    paint: plainPaint,
  });
  const { layout: lines } = fitTable(layout, rows, columns);
  return [lines.heading(), ...rows.map((row) => lines.line(row))];
}

/** Returns the distinct display columns at which `word` starts in `lines`. */
function startsOf(lines: readonly string[], word: string): ReadonlySet<number> {
  return new Set(lines.map((line) => displayWidth(line.slice(0, line.indexOf(word)))));
}

describe('a listing on a terminal', () => {
  test.each([60, 80, 120])(
    'of %i columns fits it, and every column stands at one place',
    (columns) => {
      const lines = table(locks, columns);
      for (const line of lines) expect(displayWidth(line)).toBeLessThanOrEqual(columns);
      expect(startsOf(lines.slice(1), ' held ')).toEqual(startsOf(lines.slice(0, 1), ' STATE '));
      expect(startsOf(lines.slice(1), ' 15m')).toEqual(startsOf(lines.slice(0, 1), ' TTL '));
      expect(lines.join('\n').replaceAll('\u200e', '‹LRM›')).toMatchSnapshot();
    },
  );

  test('of 60 columns holds several targets, too', () => {
    const rows = [
      listed({ name: 'a', target: 'redis://10.0.0.4:6379' }),
      listed({ name: 'a-name-that-is-longer', target: 'zk://zookeeper-1.internal:2181/locks' }),
    ];
    const lines = table(rows, 60, 'target');
    for (const line of lines) expect(displayWidth(line)).toBeLessThanOrEqual(60);
    expect(lines.join('\n')).toMatchSnapshot();
  });

  test('keeps the class and the end of a long name', () => {
    const [, , line = ''] = table(locks, 60);
    expect(line).toMatch(/^…InvoiceService\S*4711 /);
  });
});

test('wide has both kinds of time', () => {
  const columns = listColumns({
    wide: true,
    withTarget: false,
    brief: false,
    nowMs: () => nowMs,
    paint: plainPaint,
  });
  const cells = (lock: ListedLock): readonly string[] =>
    ['TTL', 'UNTIL', 'HELD', 'SINCE'].map((title) => {
      return columns.find((column) => column.title === title)?.cell(lock) ?? 'no column';
    });
  const heldForMs = partial(360_000, 'seen since then');
  expect(cells(listed({ name: 'a', more: { heldForMs } }))).toEqual([
    '15m',
    '2026-12-03T03:15:00Z',
    '≥6m',
    '≤2026-12-03T02:54:00Z',
  ]);
  expect(cells(listed({ name: 'a', more: { lease: { kind: 'never' } } }))).toEqual([
    'never',
    'never',
    '?',
    '?',
  ]);
  expect(cells(listed({ name: 'a', more: { state: 'free', holders: known([]) } }))).toEqual([
    '–',
    '–',
    '–',
    '–',
  ]);
});

test('every column of a listing is explained, and no other', () => {
  const layout = {
    withTarget: 'target' as const,
    brief: false,
    nowMs: () => nowMs,
    paint: plainPaint,
  };
  const titles = listColumns({ ...layout, wide: true }).map(({ title }) => title);
  const explained = explainColumns(redisColumns);
  expect(explained.map(({ column }) => column)).toEqual(titles);
  const narrow = listColumns({ ...layout, wide: false, withTarget: false });
  expect(explained.flatMap(({ column, where }) => (where === undefined ? [column] : []))).toEqual(
    narrow.map(({ title }) => title),
  );
  for (const line of explainText('redis', explained, 60)) {
    expect(displayWidth(line)).toBeLessThanOrEqual(60);
  }
});

test('among many locks the summary says how to list those that need a person', () => {
  const summary = {
    locks: 71,
    needAttention: 9,
    read: 71,
    others: 0,
    perhaps: { count: 0, names: [] },
    hidden: 0,
    holes: [],
    elapsedMs: 100,
    limited: false,
    all: false,
  };
  expect(summaryLines(summary)).toEqual([
    '71 locks, 9 need attention · 71 records read in 0.1 s',
    'to list the locks that need attention first, add --stuck',
  ]);
  expect(summaryLines({ ...summary, locks: 9 })).toHaveLength(1);
});

test('the summary names hidden records that may be locks', () => {
  const summary = {
    locks: 0,
    needAttention: 0,
    read: 9,
    others: 5,
    perhaps: { count: 4, names: ['nightly', 'import', 'a', 'b'].map(stringToText) },
    hidden: 0,
    holes: [],
    elapsedMs: 100,
    limited: false,
    all: false,
  };
  expect(summaryLines(summary)).toEqual([
    'no locks found · 9 records read in 0.1 s · 5 other records (--all)',
    '4 other records may be locks or application data: nightly, import, a … (--all lists them)',
  ]);
});

test('the headline of --stuck counts undecided locks', () => {
  const undecided = [{ code: 'long-lease' as const, reason: '', count: 2, names: [] }];
  const summary = { checked: 3, observedMs: 0, undecided, confirmed: 0, proven: 0 };
  expect(stuckHeadline(0, summary)).toBe('3 locks, none proven stuck, 2 undecided');
  expect(stuckHeadline(1, { ...summary, confirmed: 1 })).toContain('1 suspect, 2 undecided');
  expect(stuckHeadline(1, { ...summary, confirmed: 1, proven: 1 })).toContain(' 1 stuck, 2 un');
});

test.each([
  [false, '0x…fdfcfbfa'],
  [true, String.raw`\xff\xfe\xfd\xfc\xfb\xfa`],
])('a binary owner is printed in full only in the wide table: %s', (wide, cell) => {
  const layout = {
    wide,
    withTarget: false,
    brief: false,
    nowMs: () => nowMs,
    paint: plainPaint,
  } as const;
  const row = listed({ name: 'a', owner: String.raw`\xff\xfe\xfd\xfc\xfb\xfa` });
  expect(
    listColumns(layout)
      .find(({ title }) => title === 'OWNER')
      ?.cell(row),
  ).toBe(cell);
});
