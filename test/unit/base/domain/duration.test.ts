import { expect, test } from 'vitest';
import {
  exactDuration,
  longestTimerMs,
  parseDuration,
  parseWait,
} from '../../../../src/base/domain/duration.ts';
import { parseSpan } from '../../../../src/base/domain/span.ts';
import { UsageError } from '../../../../src/base/domain/errors.ts';

test('parses compound durations and durations beyond the timer limit', () => {
  expect(parseDuration('1h30m')).toBe(5_400_000);
  expect(parseDuration('180d')).toBe(180 * 86_400_000);
});

test('exactDuration round-trips through parseDuration', () => {
  expect(exactDuration(parseDuration('25h30m'))).toBe('1d1h30m');
  for (const ms of [0, 1, 1500, 61_001, 91_800_000]) {
    expect(parseDuration(exactDuration(ms))).toBe(ms);
  }
});

test('rejects a wait that would overflow a timer', () => {
  expect(parseWait('24d')).toBe(24 * 86_400_000);
  expect(parseWait(`${longestTimerMs}ms`)).toBe(longestTimerMs);
  for (const text of ['25d', `${longestTimerMs + 1}ms`, `${'9'.repeat(400)}d`]) {
    expect(() => parseWait(text)).toThrow(UsageError);
    expect(() => parseWait(text)).toThrow(`duration "${text}" is too long`);
  }
  expect(() => parseSpan('lease + 25d')).toThrow('"25d" is too long');
});

test.each([
  ['2 s', 2000],
  ['2sec', 2000],
  ['PT30S', 30_000],
  ['PT0.5S', 500],
  ['P1DT1M', 86_460_000],
  ['1 min 30 Seconds', 90_000],
  ['.5s', 500],
  ['20 millis', 20],
])('%s is %i ms', (text, ms) => {
  expect(parseDuration(text)).toBe(ms);
});

test.each(['P1M', '2M', 'P', 'PT', '1 2s', '1,500s', '2 m s', '1 month', '1m 30'])(
  '%s is rejected',
  (text) => {
    expect(() => parseDuration(text)).toThrow('is not a duration');
  },
);
