import { expect, test } from 'vitest';
import { nextMorningMs, ordinaryMorningMs } from '../../../../src/scenario-run/work/start-time.ts';

test.each([
  ['2026-12-31T23:59:59Z', '2027-01-01', '2027-09-15'],
  ['2027-01-01T00:00:01Z', '2027-01-01', '2027-09-15'],
  ['2027-09-15T08:59:00Z', '2027-09-16', '2028-03-15'],
])('at %s, the orders begin on %s or %s', (now, next, ordinary) => {
  expect(nextMorningMs(Date.parse(now))).toBe(Date.parse(`${next}T09:00Z`));
  expect(ordinaryMorningMs(Date.parse(now))).toBe(Date.parse(`${ordinary}T09:00Z`));
});
