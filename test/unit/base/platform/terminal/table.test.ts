import { describe, expect, test } from 'vitest';
import {
  ColumnLayout,
  renderTable,
  type Column,
} from '../../../../../src/base/platform/terminal/table.ts';
import {
  displayWidth,
  fitCells,
  fitMiddle,
  hang,
  hangFields,
} from '../../../../../src/base/platform/terminal/width.ts';

interface Row {
  readonly name: string;
  readonly note: string;
}

const columns: readonly Column<Row>[] = [
  { title: 'NAME', cell: (row) => row.name, shrinkTo: 6 },
  { title: 'NOTE', cell: (row) => row.note },
];

describe('widths', () => {
  test('wide characters take two cells, combining marks none', () => {
    expect(displayWidth('锁:42')).toBe(5);
    expect(displayWidth('e\u0301')).toBe(1);
    expect(displayWidth('9f31c0… – ×2 ≥')).toBe(14);
    expect(displayWidth('שָׁלוֹם')).toBe(4);
    expect(displayWidth('नमस्ते')).toBe(4);
    expect(displayWidth('ﾊﾛ㈱한👩‍👩‍👧🇩🇪')).toBe(10);
  });

  test('wraps at spaces with a hanging indent, ignoring color codes', () => {
    const line = '  note       \u001b[33mits owner 锁锁锁锁 has not been told\u001b[39m';
    const rows = hang(line, 13, 40);
    expect(rows).toEqual([
      '  note       \u001b[33mits owner 锁锁锁锁 has not',
      '             been told\u001b[39m',
    ]);
    expect(hang(line, 13, undefined)).toEqual([line]);
    expect(hang('/a/name/without/any/space', 2, 10)).toEqual(['/a/name/without/any/space']);
  });

  test('wraps only between fields', () => {
    const fields = ['released', 'lock:nightly', 'was 9f31c0aa55e2417d', 'log 2026-12-17#2'];
    expect(hangFields(fields, 11, 60)).toEqual([
      'released   lock:nightly   was 9f31c0aa55e2417d',
      '           log 2026-12-17#2',
    ]);
    expect(hangFields(fields, 11, undefined)).toEqual([fields.join('   ')]);
  });

  test('truncates at the end with an ellipsis', () => {
    expect(fitCells('orders:42', 6)).toBe('order…');
    expect(displayWidth(fitCells('锁锁锁锁', 5))).toBeLessThanOrEqual(5);
    expect(fitCells('short', 6)).toBe('short');
  });

  test('truncates in the middle and keeps both ends', () => {
    expect(fitMiddle('orders:42', 6)).toBe('ord…42');
    expect(fitMiddle('锁锁锁锁', 5)).toBe('锁…锁');
    expect(fitMiddle('short', 6)).toBe('short');
    expect(fitMiddle('aשָׁלוֹםb', 4)).toBe('aשָׁ…b');
  });
});

describe('streaming tables', () => {
  test('keep the widths of the first page, so a longer cell shifts only its own line', () => {
    const layout = new ColumnLayout(columns, [{ name: 'orders:42', note: 'x' }]);
    expect(layout.heading()).toBe('NAME       NOTE');
    expect(layout.line({ name: 'a', note: 'b' })).toBe('a          b');
    expect(layout.line({ name: 'a-much-longer-name', note: 'b' })).toBe('a-much-longer-name  b');
  });

  test('truncate shrinkable cells to fit the terminal', () => {
    const row = { name: 'a-much-longer-name', note: 'renewed' };
    const layout = new ColumnLayout(columns, [row], 20);
    expect(layout.line(row)).toBe('a-much-lon…  renewed');
  });

  test('never truncate a column title', () => {
    const titled: Column<Row> = { title: 'LONG NAME', cell: ({ name }) => name, shrinkTo: 6 };
    const row = { name: 'a-much-longer-name', note: 'renewed' };
    const layout = new ColumnLayout([titled, ...columns.slice(1)], [row], 5);
    expect([layout.heading(), layout.line(row)]).toEqual(['LONG NAME  NOTE', 'a-much-l…  renewed']);
  });

  test('keep minimum cell widths even if the line does not fit', () => {
    const row = { name: 'a-much-longer-name', note: 'renewed' };
    expect(new ColumnLayout(columns, [row], 5).line(row)).toBe('a-muc…  renewed');
  });
});

test.each([2, 300])('a table of %i rows looks the same drawn and streamed', (length) => {
  const rows = Array.from({ length }, (_, at) => ({
    name: `锁:${'x'.repeat(at + 9)}`,
    note: 'ok',
  }));
  const layout = new ColumnLayout(columns, rows, 16);
  expect(layout.draw(rows)).toEqual([layout.heading(), ...rows.map((row) => layout.line(row))]);
});

test('renderTable emits no borders or trailing spaces', () => {
  expect(
    renderTable([
      ['#', 'NODE'],
      ['1', 'a'],
      ['10', 'longer'],
    ]),
  ).toEqual(['#   NODE', '1   a', '10  longer']);
});
