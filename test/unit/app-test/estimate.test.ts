/** The number of trials and the time that the progress line promises. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { withRealPauses } from '../../../src/app-test/strategies/real-pause.ts';
import type { FinishedTrial } from '../../../src/app-test/strategies/strategy.ts';
import { DistinctTrials } from '../../../src/app-test/sweep/distinct-trials.ts';
import { TrialProgress } from '../../../src/app-test/sweep/progress.ts';
import { timeLeftMs } from '../../../src/app-test/sweep/time-left.ts';
import { TrialTimes } from '../../../src/app-test/sweep/trial-times.ts';
import { TrialForecast } from '../../../src/app-test/sweep/trial-forecast.ts';
import type { TrialSpec } from '../../../src/chaos/model/app-report.ts';
import { trialId } from '../../../src/chaos/model/trial-names.ts';
import { partial } from '../../helpers/partial.ts';
import { point } from './fake-executor.ts';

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
  ['other', 3 + 2 + 3],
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

/** Runs trials one after the other, in simulated time. A real pause takes 9 s more. */
function progressOf(forecast: TrialForecast, capacity = { active: 1, pause: 0 }, busyShare = 0) {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const faultMs = (fault: string) => (fault === 'lose-primary' ? 4000 : 0);
  const times = Object.assign(new TrialTimes({ faultMs, pauseMs: 9000 }), { busyShare });
  const progress = new TrialProgress(forecast, (left) =>
    timeLeftMs(times.workLeft(left, capacity.pause > 0), capacity),
  );
  const run = (finished: FinishedTrial, ...attemptsMs: number[]) => {
    const kind = { fault: finished.report.fault, isRealPause: false };
    for (const ms of attemptsMs) {
      times.note(kind, { running: 1, active: 1 });
      vi.advanceTimersByTime(ms);
      times.note(kind, { running: -1, active: -1 });
    }
    times.finish(kind);
    progress.finish(finished);
  };
  return { run, text: () => progress.text() };
}

it('counts the trials of all faults, with the pairs that are likely to follow', () => {
  const { run, text } = progressOf(forecastOf({ overlap: 6, crash: 3 }, 100));
  expect(text()).toBe('0 trials, 0 violations');
  for (const violations of [[], [], [], [{ invariant: 'once' }], [{ invariant: 'once' }]])
    run(trial('overlap', { pairs: [{}, {}] }, { violations }), 2000);
  expect(text()).toBe('5/~21 trials, 1 violation, about 32s left');
});

it('estimates the time left from the trials of each fault, with their repetitions', () => {
  const { run, text } = progressOf(forecastOf({ overlap: 5, 'slow-holder': 10 }, 0));
  for (let done = 0; done < 5; done += 1) run(trial('overlap'), 1000);
  for (let done = 0; done < 2; done += 1) run(trial('slow-holder'), 10_000, 20_000);
  expect(text()).toBe('7/15 trials, 0 violations, about 4m left');
});

it('adds the time of an election to a fault that has not begun', () => {
  const { run, text } = progressOf(forecastOf({ pause: 5, 'lose-primary': 10 }, 0));
  for (let done = 0; done < 5; done += 1) run(trial('pause'), 1000);
  expect(text()).toBe('5/15 trials, 0 violations, about 50s left');
});

it.each([
  [{ active: 1, pause: 0 }, '1m1s'],
  [{ active: 1, pause: 3 }, '28s'],
  [{ active: 4, pause: 0 }, '23s'],
  [{ active: 4, pause: 6 }, '18s'],
])('with the limits %o, six real pauses leave %s', (capacity, left) => {
  const { run, text } = progressOf(forecastOf({ pause: 6 }, 0, true), capacity);
  for (let done = 0; done < 5; done += 1) run(trial('pause'), 1000);
  expect(text()).toBe(`5/12 trials, 0 violations, about ${left} left`);
});

it.each([
  [0.1, '11s'],
  [1, '41s'],
])('if each trial takes %d of the processors, four at once leave %s', (busyShare, left) => {
  const { run, text } = progressOf(
    forecastOf({ pause: 45 }, 0),
    { active: 4, pause: 0 },
    busyShare,
  );
  for (let done = 0; done < 5; done += 1) run(trial('pause'), 1000);
  expect(text()).toBe(`5/45 trials, 0 violations, about ${left} left`);
});
