import { expect, onTestFinished, test, vi } from 'vitest';
import { LagMeter } from '../../../../src/scenario-run/engine/lag-meter.ts';

test('short stalls add up only within the window', () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => {
    clock.mockRestore();
    vi.useRealTimers();
  });
  const meter = new LagMeter([], 50);
  for (const lateMs of [100, 150, ...Array<number>(200).fill(1), 200]) {
    nowMs += 10 + lateMs;
    vi.advanceTimersByTime(10);
  }
  expect(meter.stop([])).toBe(200);
  expect(meter.totalWithin(1000)).toBe(250);
  expect(meter.totalWithin(10_000)).toBe(450);
});
