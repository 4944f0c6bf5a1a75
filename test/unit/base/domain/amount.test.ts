import { expect, test } from 'vitest';
import { amount, countWord } from '../../../../src/base/domain/amount.ts';

test('formats counts with thousands separators', () => {
  expect([0, 999, 1000, 65_536, 1_020_000].map(countWord)).toEqual([
    ...['0', '999', '1,000', '65,536', '1,020,000'],
  ]);
});

test('uses the singular only for 1', () => {
  expect([0, 1, 2].map((count) => amount(count, 'lock'))).toEqual(['0 locks', '1 lock', '2 locks']);
});
