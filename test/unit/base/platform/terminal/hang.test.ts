import { execFileSync } from 'node:child_process';
import { expect, test } from 'vitest';
import { hang, hangCommand } from '../../../../../src/base/platform/terminal/width.ts';

test('a long path gives up its indent or its anchor, so that the terminal does not break it', () => {
  const path = `/${'folder/'.repeat(4)}manual.md`;
  expect(hang(`  See ${path}`, 8, 40)).toEqual(['  See', ` ${path}`.padStart(40)]);
  expect(hang(`  See ${path}#anchor`, 8, 40)).toEqual([
    '  See',
    path.padStart(40),
    '        #anchor',
  ]);
});

test('a wrapped command fits, and has the same arguments in a shell', () => {
  const line = String.raw`printf '%s\n' --only pause:db:3fa2c1 'two  words in quotes' 'it'\''s here' --lab`;
  const wrapped = hangCommand(line, 4, 36);
  const run = (command: string): string =>
    execFileSync('sh', ['-c', command], { encoding: 'utf8' });
  expect(wrapped.split('\n').filter(({ length }) => length > 36)).toEqual([]);
  expect(run(wrapped)).toBe(run(line));
});
