import { describe, expect, test } from 'vitest';
import { plainPaint } from '../../../../src/base/platform/terminal/paint.ts';
import { displayWidth } from '../../../../src/base/platform/terminal/width.ts';
import { comparePolls } from '../../../../src/on-call/watch/changes.ts';
import { liveFrame, type FrameInput } from '../../../../src/on-call/live-view/live-frame.ts';
import type { sortOrders } from '../../../../src/on-call/live-view/live-locks.ts';
import { arranged, LiveLocks } from '../../../../src/on-call/live-view/live-locks.ts';
import { nothingSeen, type Observation } from '../../../../src/on-call/watch/observation.ts';
import { addWaiters } from '../../../../src/on-call/live-view/live-evidence.ts';
import { lockOf, inspect } from '../../../helpers/looks.ts';

/** Returns the screen state after these polls. */
function after(...looks: readonly Observation[]): LiveLocks {
  const live = new LiveLocks(1);
  let memory = nothingSeen;
  for (const look of looks) {
    const step = comparePolls(memory, look);
    memory = step.memory;
    live.take(0, memory, step.changes);
  }
  return live;
}

function frameOf(live: LiveLocks, nowMs: number, more: Partial<FrameInput> = {}) {
  const [order, filter] = [more.order ?? 'attention', more.filter ?? ''];
  const locks = arranged(live.all(), { order, filter, nowMs });
  return liveFrame({
    columns: 100,
    rows: 20,
    paint: plainPaint,
    targets: ['redis://127.0.0.1:6379'],
    troubles: new Map(),
    notes: [],
    locks,
    total: live.count,
    events: live.events,
    order,
    filter,
    typing: false,
    help: false,
    selected: locks[0],
    from: 0,
    nowMs,
    ...more,
  });
}

const names = (live: LiveLocks, order: (typeof sortOrders)[number], nowMs = 0, filter = '') =>
  arranged(live.all(), { order, filter, nowMs }).map(({ track }) => track.snapshot.ref.name);

test('at 80 columns, a frame has the columns of ls --stuck', () => {
  const name = 'lock:tenant:4711:invoices';
  const frame = frameOf(after(inspect(0, [lockOf({ name, waiters: 1 })])), 2000, { columns: 80 });
  expect(frame.find((line) => line.startsWith('>'))).toContain(name);
  expect(frame[2]?.trim().split(/ +/).join(' ')).toBe('NAME OWNER WAITERS HELD EXPIRES EVIDENCE');
});

describe('a frame', () => {
  const live = after(
    inspect(0, [
      lockOf({ name: 'lock:日本語のとても長い名前', waiters: 2 }),
      lockOf({ name: 'lock:b' }),
    ]),
    inspect(1000, [
      lockOf({ name: 'lock:日本語のとても長い名前', ttlMs: 29_123, waiters: 4 }),
      lockOf({ name: 'lock:b', owners: ['B'], fence: 9n }),
    ]),
  );

  test('fits the terminal at every size', () => {
    for (const [columns, rows] of [
      [60, 12],
      [80, 24],
      [200, 60],
    ] as const) {
      const lines = frameOf(live, 1000, { columns, rows });
      expect(lines).toHaveLength(rows);
      for (const line of lines) expect(displayWidth(line)).toBeLessThanOrEqual(columns);
    }
  });

  test('keeps lines within the width and columns separated', () => {
    const many = after(
      inspect(
        0,
        Array.from({ length: 34 }, (_, at) =>
          lockOf({
            name: `lock:${at % 4 === 0 ? '日本語' : 'abc'}:a-name-that-is-long:${at}`,
            owners: [`owner-of-some-length-${at}`],
            ttlMs: at % 3 === 0 ? 'session' : 3_723_000,
            fence: 8_589_934_619n,
            waiters: at,
            state: at % 2 === 0 ? 'partial' : 'held',
          }),
        ),
      ),
    );
    for (let columns = 30; columns <= 120; columns += 1) {
      for (const help of [false, true]) {
        for (const targets of [['redis://127.0.0.1:6379'], ['prod-eu', 'prod-us']]) {
          const lines = frameOf(many, 0, { columns, rows: 12, targets, help });
          for (const line of lines) expect(displayWidth(line)).toBeLessThanOrEqual(columns);
          if (help) continue;
          const titles = lines[2]?.trim().split(/ {2,}/) ?? [];
          for (const line of lines.slice(3, 11)) {
            expect(line.slice(2).trim().split(/ {2,}/).length).toBeLessThanOrEqual(titles.length);
            expect(line).toMatch(
              /^[> ][! *] {2}lock:\S*…\S* {2}|^[> ][! *] {2}\S+$|^[> ][! *] {2}\S+ {2}/,
            );
          }
          if (columns >= 30) expect(titles.slice(0, 2)).toContain('NAME');
        }
      }
    }
    const lines = frameOf(many, 0, { columns: 100, rows: 12 });
    expect(lines[0]).toContain('rows 1–8 of 34');
  });

  test('truncates other columns before the name', () => {
    const name = 'orders:a-long-name-of:42';
    const looks = inspect(0, [lockOf({ name, owners: ['an-owner-of-16ch'] })]);
    expect(frameOf(after(looks), 0, { columns: 80 }).join('\n')).toContain(name);
  });

  test('marks handovers and queue growth, and counts the TTL down between polls', () => {
    const lines = frameOf(live, 3000, { columns: 140 });
    expect(lines[0]).toContain('2 locks');
    expect(lines[1]).toContain('most waiters: lock:日本語のとても長い名前 4');
    expect(lines[1]).toContain('most hand-overs: lock:b 1');
    const row = lines.find((line) => line.startsWith(' *  lock:b'));
    expect(row).toMatch(/B +not seen +≥2s +28s +expires soon +9 +1 +2s ago: handed over/);
    expect(lines.some((line) => line.includes('2 → 4 waiting'))).toBe(true);
  });

  test('aligns columns when names contain wide characters', () => {
    const [title = '', ...rows] = frameOf(live, 3000).slice(2, 5);
    const column = displayWidth(title.slice(0, title.indexOf('OWNER')));
    for (const row of rows) {
      const before = row.slice(0, row.search(/\b[AB]\b/));
      expect(displayWidth(before)).toBe(column);
    }
  });

  test('escapes control characters in filters and errors', () => {
    const text = '\u001b[2J\u202e';
    const lines = frameOf(live, 1000, { typing: true, filter: text });
    const away = frameOf(live, 1000, { troubles: new Map([[0, text]]) });
    for (const line of [...lines, ...away]) expect(line).not.toMatch(/\p{C}/u);
    expect(away.at(-1)).toContain('is unavailable: \\x1b[2J\\u{202e}; trying again');
  });

  test('shows the loading state and help', () => {
    expect(frameOf(live, 1000, { total: undefined })[0]).toContain('loading…');
    expect(frameOf(live, 1000, { help: true }).join('\n')).toContain(
      'release the selected lock, after a plan and a confirmation',
    );
  });
});

describe('the lock list', () => {
  const live = after(
    inspect(0, [
      lockOf({ name: 'c', ttlMs: 9_000, waiters: 1 }),
      lockOf({ name: 'a', ttlMs: 'never', state: 'no-ttl' }),
      lockOf({ name: 'B', ttlMs: 60_000, waiters: 7 }),
      lockOf({ name: 'd' }),
    ]),
    inspect(1000, [lockOf({ name: 'd', owners: ['X'] })], { complete: false }),
  );

  test('sorts by the requested order, then by name', () => {
    expect(names(live, 'name')).toEqual(['B', 'a', 'c', 'd']);
    expect(names(live, 'ttl')).toEqual(['c', 'd', 'B', 'a']);
    expect(names(live, 'waiters')).toEqual(['B', 'c', 'a', 'd']);
    expect(names(live, 'hand-overs')).toEqual(['d', 'B', 'a', 'c']);
  });

  test('sorts as ls --stuck does in attention order', () => {
    expect(names(live, 'attention', 2000)).toEqual(['B', 'c', 'a', 'd']);
  });

  test('filters names case-insensitively', () => {
    expect(names(live, 'name', 0, 'b')).toEqual(['B']);
  });

  test('keeps at most 100 events', () => {
    const looks = Array.from({ length: 300 }, (_, at) =>
      inspect(at * 1000, [lockOf({ owners: [`p${at}`] })]),
    );
    expect(after(...looks).events).toHaveLength(100);
  });
});

test('a client that asks only now and then stays a waiter until the holder changes', () => {
  const demand = (seen: 'requests' | 'nothing') =>
    ({ kind: 'unknown', reason: '', demand: { seen } }) as const;
  const locks = (owner: string) =>
    ['a', 'z'].map((name) => lockOf({ name, ttlMs: 3_600_000, owners: [owner] }));
  const live = new LiveLocks(1);
  const first = comparePolls(nothingSeen, inspect(0, locks('A')));
  live.take(0, first.memory, first.changes);
  for (const { evidence } of [...live.all()].slice(1)) {
    addWaiters(evidence, demand('requests'), 4000);
    addWaiters(evidence, demand('nothing'), 28_000);
  }
  expect(names(live, 'attention', 28_000)).toEqual(['z', 'a']);
  expect(frameOf(live, 28_000)[3]).toContain('polling');
  const second = comparePolls(first.memory, inspect(29_000, locks('B')));
  live.take(0, second.memory, second.changes);
  expect(names(live, 'attention', 29_000)).toEqual(['a', 'z']);
});
