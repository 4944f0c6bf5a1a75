import { describe, expect, test } from 'vitest';
import { isAbove, isSlip } from '../../../../../src/on-call/commands/common/near-lock.ts';

describe('similar lock names', () => {
  test.each([
    ['nightly', 'lock:nightly'],
    ['locks/deploy', '/locks/deploy'],
    ['lock:nigtly', 'lock:nightly'],
    ['lock:nighttly', 'lock:nightly'],
    ['lock:nihgtly', 'lock:nightly'],
  ])('%s may be a typo for %s', (typed, there) => {
    expect(isSlip(typed, there)).toBe(true);
  });

  test.each([
    ['lock:shard-a', 'lock:shard-b'],
    ['lock:job:7', 'lock:job:17'],
    ['lock:job:12', 'lock:job:21'],
    ['orders-eu', 'orders-us'],
    ['ly', 'lock:nightly'],
    ['lock:nightly', 'lock:nightly'],
  ])('%s is not a typo for %s', (typed, there) => {
    expect(isSlip(typed, there)).toBe(false);
  });

  test.each([
    ['/locks/', '/locks/deploy', true],
    ['/locks', '/locks/deploy', true],
    ['order:', 'order:17', true],
    ['order', 'order:17', true],
    ['order', 'order-__lock__', true],
    ['order:17', 'order:17', false],
    ['order:*', 'order:*7', false],
  ])('%s is a parent of %s: %s', (typed, there, above) => {
    expect(isAbove(typed, there)).toBe(above);
  });
});
