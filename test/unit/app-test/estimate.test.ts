/** The number of trials and the time that the progress line promises. */
import { expect, it } from 'vitest';
import { withRealPauses } from '../../../src/app-test/strategies/real-pause.ts';
import type { FinishedTrial } from '../../../src/app-test/strategies/strategy.ts';
import { DistinctTrials } from '../../../src/app-test/sweep/distinct-trials.ts';
import { TrialProgress } from '../../../src/app-test/sweep/progress.ts';
import { TrialForecast } from '../../../src/app-test/sweep/trial-forecast.ts';
import type { TrialSpec } from '../../../src/chaos/model/app-report.ts';
import { trialId } from '../../../src/chaos/model/trial-names.ts';
import { partial } from '../../helpers/partial.ts';
import { point } from './fake-executor.ts';

const oneSet = { count: 1, expectedCount: 1, pauseCount: 0 };
const costs = { outageMs: () => 0, pauseMs: 9000, laterMs: 0 };

function plansOf(fault: string, count: number): readonly TrialSpec[] {
  return Array.from({ length: count }, (_, at) => ({ fault, point: point(`UPDATE ${at}`) }));
}

function forecastOf(counts: Record<string, number>, maxPairs = Infinity, hasPauses = false) {
  const forecast = new TrialForecast(maxPairs);
  for (const [fault, count] of Object.entries(counts)) {
    const singles = plansOf(fault, count);
    forecast.plan(fault, { singles, realPauses: hasPauses ? withRealPauses(singles) : [] });
  }
  return forecast;
}

function trial(fault: string, outcome: object = {}, report: object = {}): FinishedTrial {
  return partial<FinishedTrial>({
    report: { fault, point: point('SELECT 1'), violations: [], ...report },
    outcome,
  });
}

it('counts the pairs and the real pauses of situations that have not begun', () => {
  const forecast = forecastOf({ pause: 4, 'lose-primary': 5 }, Infinity, true);
  expect(forecast.left).toEqual([
    { fault: 'pause', trials: 4 + 16, realPauses: 4 },
    { fault: 'lose-primary', trials: 5 + 25, realPauses: 5 },
  ]);
  forecast.finish(trial('pause', { pairs: [{}, {}] }));
  forecast.finish(trial('pause', {}, { pair: {} }));
  forecast.finish(trial('pause', { pairs: [{}] }, { variant: 'real-pause' }));
  expect(forecast.left).toEqual([
    { fault: 'pause', trials: 3 + 7, realPauses: 3 },
    { fault: 'lose-primary', trials: 5 + 10, realPauses: 5 },
  ]);
});

it.each([
  ['same', 3],
  ['other', 3 + 4 * 2],
])('counts the pairs in real time if a real pause takes the %s course', (course, realPauses) => {
  const forecast = forecastOf({ pause: 4 }, Infinity, true);
  const [plan = {}] = plansOf('pause', 1);
  const outcome = { pairs: [{}, {}] };
  const paused = { ...plan, variant: 'real-pause' };
  forecast.finish({ ...trial('pause', outcome, paused), course });
  expect(forecast.left).toMatchObject([{ realPauses: 3 }]);
  const shortened = { ...plan, id: trialId(plan as TrialSpec) };
  forecast.finish({ ...trial('pause', outcome, shortened), course: 'same' });
  expect(forecast.left).toMatchObject([{ realPauses }]);
});

it('counts the requests of the lock client that get a fault, whatever the limit on pairs', () => {
  const forecast = forecastOf({ 'lock-request': 2 }, 0);
  forecast.finish(trial('lock-request', { targets: [{}, {}, {}] }));
  forecast.finish(trial('lock-request', {}, { target: {} }));
  expect(forecast.left).toMatchObject([{ trials: 1 + 5 }]);
});

it('takes the count of a batch once it has begun, and forgets a fault that has ended', () => {
  const forecast = forecastOf({ pause: 3, crash: 3 }, 100);
  expect(forecast.isExact).toBe(false);
  forecast.begin('pause', 'point', new DistinctTrials([], []));
  forecast.begin('pause', 'pair', new DistinctTrials(plansOf('pause', 2), []));
  forecast.end('crash');
  expect(forecast.left).toEqual([{ fault: 'pause', trials: 2, realPauses: 0 }]);
  expect(forecast.isExact).toBe(true);
});

it('counts the trials of all faults, with the pairs that are likely to follow', () => {
  const progress = new TrialProgress(forecastOf({ overlap: 6, crash: 3 }, 100), oneSet, costs);
  expect(progress.text()).toBe('0 trials, 0 violations');
  // The first trial starts the program.
  [9000, 11_000, 13_000, 15_000, 17_000].forEach((atMs, done) => {
    const violations = done > 2 ? [{ invariant: 'once' }] : [];
    progress.finish(trial('overlap', { pairs: [{}, {}] }, { violations }), atMs);
  });
  expect(progress.text()).toBe('5/~21 trials, 1 violation, about 32s left');
});

it('estimates the time left from the trials of each fault, however slow they are', () => {
  const progress = new TrialProgress(
    forecastOf({ overlap: 5, 'slow-holder': 10 }, 0),
    oneSet,
    costs,
  );
  for (const done of [1, 2, 3, 4, 5]) progress.finish(trial('overlap'), 1000 * done);
  for (const done of [1, 2]) progress.finish(trial('slow-holder'), 5000 + 30_000 * done);
  expect(progress.text()).toBe('7/15 trials, 0 violations, about 4m left');
});

it.each([
  [{}, '1m1s'],
  [{ pauseCount: 3 }, '20s'],
  [{ expectedCount: 4 }, '16s'],
])('with the sets %o, %s are left', (counts, left) => {
  const sets = { ...oneSet, ...counts };
  const progress = new TrialProgress(forecastOf({ pause: 6 }, 0, true), sets, costs);
  for (const done of [1, 2, 3, 4, 5]) progress.finish(trial('pause'), 1000 * done);
  expect(progress.text()).toBe(`5/12 trials, 0 violations, about ${left} left`);
});
