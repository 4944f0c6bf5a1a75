import { describe, expect, test } from 'vitest';
import { LineSplitter } from '../../../../src/base/domain/line-splitter.ts';

describe('LineSplitter', () => {
  test('returns complete lines regardless of chunk boundaries', () => {
    const text = '{"a":1}\n\nlast but one\nunfinished';
    for (let cut = 0; cut <= text.length; cut += 1) {
      const splitter = new LineSplitter();
      const lines = [...splitter.push(text.slice(0, cut)), ...splitter.push(text.slice(cut))];
      expect(lines).toEqual(['{"a":1}', '', 'last but one']);
    }
  });

  test('rejects an unterminated line that exceeds the limit', () => {
    const splitter = new LineSplitter(10);
    splitter.push('0123456789');
    expect(() => splitter.push('x')).toThrow(/longer than 10/);
  });
});
