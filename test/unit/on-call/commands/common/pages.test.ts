import { expect, test } from 'vitest';
import { pagesOf } from '../../../../../src/on-call/commands/common/pages.ts';

const lines = (count: number) => Array.from({ length: count }, (_, at) => `line ${at}`);

test('short text is one page, and long text repeats its heading on each page', () => {
  expect(pagesOf(lines(22), { columns: 80, rows: 24 })).toEqual([lines(22)]);
  const [heading, ...body] = lines(25);
  expect(pagesOf(lines(25), { columns: 80, rows: 24 })).toEqual([
    [heading, ...body.slice(0, 21)],
    [heading, ...body.slice(21)],
  ]);
});

test('counts the rows of wrapped lines, ignoring color codes', () => {
  const long = `\u001b[31m${'x'.repeat(100)}\u001b[0m`;
  const pages = pagesOf(['h', ...Array.from({ length: 5 }, () => long)], { columns: 40, rows: 12 });
  expect(pages.map((page) => page.length - 1)).toEqual([3, 2]);
});
