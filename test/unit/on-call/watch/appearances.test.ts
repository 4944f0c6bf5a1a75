import { expect, onTestFinished, test, vi } from 'vitest';
import { parseText } from '../../../../src/base/domain/text.ts';
import { Appearances } from '../../../../src/on-call/watch/appearances.ts';
import { PauseDetector } from '../../../../src/on-call/watch/pauses.ts';

function useFakeClock(): void {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
}

test('a lock is as old as its first report, or else as the previous listing', () => {
  useFakeClock();
  const names = [parseText('reported'), parseText('listed'), parseText('ignored')] as const;
  const appearances = new Appearances();
  appearances.listed([], { startedMs: performance.now(), complete: true });
  vi.advanceTimersByTime(60_000);
  appearances.notified(names[0], true);
  appearances.listed([names[1]], { startedMs: performance.now(), complete: true });
  appearances.overflow();
  appearances.notified(names[2], true);
  expect([...appearances.take(names, performance.now()).values()]).toEqual([0, 60_000, Infinity]);
});

test('time in which no timer ran is a pause', () => {
  useFakeClock();
  const pauses = new PauseDetector();
  vi.advanceTimersByTime(60_000);
  expect(pauses.take()).toBeUndefined();
  vi.setSystemTime(Date.now() + 9000);
  expect(pauses.take()).toBe(performance.now() - 9000);
  pauses.stop();
});
