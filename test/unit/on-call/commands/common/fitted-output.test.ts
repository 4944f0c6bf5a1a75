import { expect, test } from 'vitest';
import { noteRows } from '../../../../../src/on-call/commands/common/fitted-output.ts';

test.each(['a'.repeat(53), `'${'a '.repeat(26)}'`])(
  'an option stays with its value %s',
  (value) => {
    const hint = `300 locks have one owner: add --owner ${value}`;
    expect(noteRows([hint], { errIsTerminal: true, columns: 80 })).toEqual([
      '300 locks have one owner: add',
      `--owner ${value}`,
    ]);
  },
);
