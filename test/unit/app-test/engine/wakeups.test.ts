import { expect, it } from 'vitest';
import { Wakeups } from '../../../../src/app-test/engine/wakeups.ts';
import { neverAborted } from '../../../../src/base/domain/waiting.ts';
import { advanceUntil, sleep, useVirtualClock } from '../../../helpers/virtual-clock.ts';

it.each([
  ['when its time has passed', [], [0, 2000]],
  ['once for the events between two ticks', [101, 102, 103], [0, 105, 2000]],
])('checks a condition again only %s', async (_, eventsMs, expectedMs) => {
  useVirtualClock();
  const wakeups = new Wakeups(neverAborted());
  for (const atMs of eventsMs) void sleep(atMs).then(wakeups.up.bind(wakeups));
  const checksMs: number[] = [];
  const condition = (): boolean => {
    checksMs.push(performance.now());
    return wakeups.hasPassed(0, 2000);
  };
  expect(await advanceUntil(wakeups.until(condition, 10_000))).toBe(true);
  expect(checksMs).toEqual(expectedMs);
});
