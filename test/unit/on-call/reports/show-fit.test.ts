import { expect, test } from 'vitest';
import {
  fitSections,
  heightOf,
  type ShowSection,
} from '../../../../src/on-call/reports/show-fit.ts';

const sections: readonly ShowSection[] = [
  ['problem', ['the holder waits in its own queue']],
  ['owner', ['x'.repeat(900)]],
  ['lease', ['word '.repeat(200)]],
  ['history', ['a', 'b', 'c']],
];

test('blocks that fit are unchanged', () => {
  expect(fitSections(sections, [], { lines: 99, width: 67 }).slice(0, -1)).toEqual(sections);
});

test('long blocks are cut, and the first one stays', () => {
  const fitted = fitSections(sections, [], { lines: 7, width: 67 });
  expect(
    heightOf(
      fitted.flatMap(([, lines]) => lines),
      67,
    ),
  ).toBeLessThanOrEqual(7);
  expect(fitted[0]).toEqual(sections[0]);
  expect(fitted.map(([label]) => label)).toEqual(['problem', 'owner', 'lease', 'omitted']);
});

test.each([2, 3, 4])('in %i lines, the header of the waiters has a row or is omitted', (lines) => {
  const waiters = ['3', '#  WAITER', '1  a', '2  b', '3  c'];
  const text = fitSections([['waiters', waiters]], [], { lines, width: 67 }).join();
  expect(text.includes('WAITER')).toBe(text.includes('1  a'));
  expect(text).toContain('omitted,waiters;');
});
