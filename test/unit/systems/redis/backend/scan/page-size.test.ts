import { expect, test } from 'vitest';
import { nextPageKeys } from '../../../../../../src/systems/redis/backend/scan/page-size.ts';

test.each([
  ['a slow page shrinks', 8, 1, 500],
  ['a stall does not stop the scan', 5000, 1, 100],
  ['growth is limited', 0.01, 1, 4000],
  ['a slow link gets a larger budget', 2, 80, 2500],
  ['the budget is limited', 2, 5000, 2500],
  ['an untimed page is small', undefined, 1, 200],
  ['an untimed page is larger on a slow link', undefined, 80, 1000],
])('%s', (_name, serverMs, roundTripMs, keys) => {
  expect(nextPageKeys({ scanned: 1000, serverMs, roundTripMs })).toBe(keys);
});
