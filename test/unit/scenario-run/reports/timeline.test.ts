import { expect, test } from 'vitest';
import type { RunEvent } from '../../../../src/chaos/model/run-event.ts';
import type { CellReport } from '../../../../src/chaos/model/run-report.ts';
import type { StatementReport } from '../../../../src/chaos/model/sql-work.ts';
import { plainPaint } from '../../../../src/base/platform/terminal/paint.ts';
import { findingSchedule } from '../../../../src/app-test/reports/timeline.ts';
import { cellPicture, cellSchedule } from '../../../../src/scenario-run/reports/timeline.ts';
import { scheduleLines, scheduleTable } from '../../../../src/chaos/reports/timeline/schedule.ts';
import { writeHtml } from '../../../../src/base/reports/writers/html.ts';
import { oneLine } from '../../../../src/base/reports/writers/terminal.ts';
import { BoundValues } from '../../../../src/scenario-run/work/values.ts';
import { blocksOf } from '../../../../src/base/reports/model.ts';
import { partial } from '../../../helpers/partial.ts';

const layout = { paint: plainPaint, shown: oneLine, columns: 80, overflow: 'wrap' } as const;

const write = (worker: string, more: Partial<StatementReport> = {}): StatementReport => ({
  worker,
  fence: null,
  statement: '1',
  text: 'UPDATE t SET n = ${ N } /* required */',
  values: { n: '7' },
  outcome: 'committed',
  result: '1 row',
  writes: true,
  ...more,
});

function cellOf(events: readonly RunEvent[], statements: readonly StatementReport[]): CellReport {
  const main = { events, statements, invariants: [{ verdict: 'violated' }] };
  return partial<CellReport>({ scenario: 's', situation: { scenario: 's' }, main });
}

const takeover = cellOf(
  [
    { kind: 'acquire', worker: 'A', text: 'acquired k', position: 0 },
    { kind: 'pause', worker: 'A', text: 'was paused', position: 1 },
    { kind: 'fault', text: 'lose-primary', position: 1 },
    { kind: 'acquire', worker: 'B', text: 'acquired k', position: 1 },
    { kind: 'resume', worker: 'A', text: 'resumed', position: 3 },
  ],
  [
    write('A', { commitPosition: 3 }),
    write('B', { commitPosition: 2 }),
    write('A', { statement: '2', commitPosition: 5 }),
  ],
);

test('the events stand among the statements, and a commit that came later has its own line', () => {
  expect(scheduleLines(cellSchedule(takeover), layout)).toEqual([
    '        worker A      worker B',
    '     1  acquired k',
    '     2  1: UPDATE t SET n = 7 (1 row)',
    '     3  was paused',
    '     4  == servers: lose-primary',
    '     5                acquired k',
    '     6                1: UPDATE t SET n = 7 (1 row)',
    '     7  resumed',
    '     8  COMMIT',
    '  !  9  2: UPDATE t SET n = 7 (1 row)',
  ]);
});

test('a server fault is in no column and no lane of a worker, in run and in test', () => {
  const step = { instance: 'A', text: 'lose-primary', isOnServers: true } as const;
  for (const schedule of [cellSchedule(takeover), findingSchedule([step], () => [])]) {
    const blocks = blocksOf([scheduleTable(schedule)]);
    expect(writeHtml({ title: '', verdict: '', blocks })).toContain(
      '<td colspan="2">servers: lose-primary</td>',
    );
  }
  const picture = cellPicture(takeover)?.draw();
  if (typeof picture !== 'object') throw new Error('there is no picture');
  const mark = picture.marks.find(({ text }) => text === 'lose-primary');
  expect(picture.lanes[mark?.lane ?? -1]?.kind).toBe('service');
  expect(picture.bars.map(({ lane }) => lane)).toEqual([0, 1]);
});

test('a long statement is shown in full once, within the screen', () => {
  const text = `DELETE FROM job WHERE ${'id = 1 OR '.repeat(40)}id = 2`;
  const schedule = cellSchedule(cellOf([], [write('A', { text }), write('B', { text })]));
  expect(schedule.lines.map((line) => line.text.includes(text))).toEqual([true, false]);
  expect(scheduleLines(schedule, layout).filter(({ length }) => length > 80)).toEqual([]);
});

test('bound values are shown as SQL literals', () => {
  const values = new BoundValues({ worker: 'A', owner: 'A', attempt: 1, fence: '3' });
  const columns = [
    ['name', { value: "O'Neil", type: 'text' }],
    ['zip', { value: '007', type: 'character varying' }],
    ['until', { value: null, type: 'timestamp' }],
  ] as const;
  values.add({ label: '1', text: '' }, { columns, rows: [], rowCount: 1 });
  values.add(
    { label: '2', text: '' },
    {
      columns: [['id', { value: '1', type: 'integer' }]],
      rows: [['1'], ['2']],
      rowCount: 2,
    },
  );
  expect(values.literals(['fence', 'worker', 'name', 'zip', 'until', 'id', 'unknown'])).toEqual({
    fence: '3',
    worker: "'A'",
    name: "'O''Neil'",
    zip: "'007'",
    until: 'NULL',
    id: '1, 2',
  });
});

test('a write to the built-in resource is marked if it was accepted after a takeover', () => {
  const request = { kind: 'request', channel: 'resource', text: 'write n', position: 0 } as const;
  const cell = cellOf(
    [
      { kind: 'acquire', worker: 'A', text: 'acquired k', position: 0 },
      { ...request, worker: 'A', outcome: 'ok' },
      { kind: 'acquire', worker: 'B', text: 'acquired k', position: 0 },
      { ...request, worker: 'B', outcome: 'ok' },
      { ...request, worker: 'A', outcome: 'fail' },
      { ...request, worker: 'A', outcome: 'ok' },
    ],
    [],
  );
  expect(cellSchedule(cell).lines.flatMap(({ conflict }, at) => (conflict ? at : []))).toEqual([5]);
});

test('the picture takes its labels from the subjects of events, or else from their text', () => {
  const refused = { channel: 'lock', worker: 'A', outcome: 'fail', position: 0 } as const;
  const cell = cellOf(
    [
      { kind: 'acquire', worker: 'A', text: 'took k', subject: 'k', fence: '3', position: 0 },
      { ...refused, kind: 'request', text: 'could not extend k', subject: 'renew' },
      { ...refused, kind: 'release', text: 'tried to release k' },
    ],
    [],
  );
  expect(cellPicture(cell)?.draw()).toMatchObject({
    bars: [{ text: 'k (token 3)' }],
    marks: [{ text: 'A: renew' }, { text: 'A: tried to release k' }],
  });
});
