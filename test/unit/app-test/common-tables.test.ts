import { expect, it } from 'vitest';
import { commonTableHints } from '../../../src/app-test/sweep/pair-results.ts';
import type { PlannedPair } from '../../../src/app-test/sweep/test-plan.ts';

it.each([
  ['token,order token token token token', [expect.stringMatching(/^4 of 5 .* token\./)]],
  ['order order order order order', []],
  ['token,order order token token token token', []],
])('for the conflicts %s', (text, hints) => {
  const pairs = text.split(' ').map((names) => ({ conflicts: names.split(','), part: {} }));
  expect(commonTableHints(pairs as unknown as PlannedPair[])).toEqual(hints);
});
