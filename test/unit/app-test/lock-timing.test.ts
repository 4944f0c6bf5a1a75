import { expect, test } from 'vitest';
import type { TrialRecord } from '../../../src/app-test/record/trial.ts';
import { lockIntervals } from '../../../src/app-test/sweep/lock-timing.ts';
import { request } from './fake-executor.ts';

test('an acquire after one refusal is a retry', () => {
  const refused = request('SET', { busyLock: 'lock', arrivedMs: 100, repliedMs: 101 });
  const acquire = request('SET', { lockEffect: 'acquire', arrivedMs: 351, repliedMs: 352 });
  const intervalsOf = (...requests: TrialRecord['requests']) =>
    lockIntervals({ fault: 'overlap', requests }).retryIntervals;
  expect(intervalsOf(refused, acquire)).toEqual({ minMs: 250, maxMs: 250 });
  expect(intervalsOf(refused)).toBeUndefined();
  expect(intervalsOf(acquire, { ...acquire, arrivedMs: 900 })).toBeUndefined();
});
