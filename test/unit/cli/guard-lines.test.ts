import { expect, test } from 'vitest';
import type { Io } from '../../../src/cli/io.ts';
import { printFindings } from '../../../src/cli/runs/permission.ts';

function printed(text: string, remedy: string): readonly string[] {
  const rows: string[] = [];
  const io: Partial<Io> = {
    errIsTerminal: true,
    columns: 60,
    err: (row) => void rows.push(row.trimEnd()),
    redact: (line) => line.replaceAll('a password of many words in a row', '***'),
  };
  printFindings([{ guard: 'quorum', state: 'refused', text, remedy }], io as Io);
  return rows;
}

test('a guard of a live target wraps between words, and keeps a command whole', () => {
  const command = 'fencepost heal --context staging --out runs';
  expect(printed('the other servers would have no majority left', `run: ${command}`)).toEqual([
    '  REFUSED     quorum           the other servers would have',
    '                               no majority left',
    '                               run:',
    command.padStart(60),
  ]);
});

test('a line break hides no password from the redactor', () => {
  expect(printed('refused a password of many words in a row', '').join()).not.toContain('password');
});
