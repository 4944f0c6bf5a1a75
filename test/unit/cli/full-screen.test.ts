import { describe, expect, test } from 'vitest';
import { changedLines, keysOf } from '../../../src/cli/full-screen.ts';

describe('changedLines', () => {
  test('redraws only changed lines, or all lines after a resize', () => {
    expect(changedLines(['a', 'b', 'c'], ['a', 'B', 'c'])).toBe('\u001b[2;1H\u001b[2KB');
    expect(changedLines(['a', 'b'], ['a', 'b'])).toBe('');
    expect(changedLines([], ['a', 'b'])).toBe(
      '\u001b[2J\u001b[1;1H\u001b[2Ka\u001b[2;1H\u001b[2Kb',
    );
  });
});

describe('keysOf', () => {
  test('splits a chunk of terminal input into keys', () => {
    expect(keysOf('\u001b[A\u001bOBj\r\u007f')).toEqual([
      'up',
      'down',
      { char: 'j' },
      'enter',
      'backspace',
    ]);
    expect(keysOf('\u001b')).toEqual(['escape']);
    expect(keysOf('é日')).toEqual([{ char: 'é' }, { char: '日' }]);
    expect(keysOf('\u0003\u001a')).toEqual(['interrupt', 'suspend']);
  });

  test('ignores unknown keys', () => {
    expect(keysOf('\u001b[15~\u0001')).toEqual([]);
  });
});
