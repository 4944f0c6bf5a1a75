/** Runs whole sweeps of sleeping trials in simulated time, on a simulated machine with two cores. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { wantedActive, wantedPauses } from '../../../src/app-test/sweep/concurrency-limits.ts';
import { Concurrency } from '../../../src/app-test/sweep/concurrency.ts';
import { ServerSets, type OpenSet } from '../../../src/app-test/sweep/server-sets.ts';
import { timeLeftMs } from '../../../src/app-test/sweep/time-left.ts';
import { TrialQueue } from '../../../src/app-test/sweep/trial-queue.ts';
import { TrialTimes } from '../../../src/app-test/sweep/trial-times.ts';
import * as load from '../../../src/base/platform/processes/load.ts';

vi.mock('node:os', async (original) => ({
  ...(await original<object>()),
  availableParallelism: () => 2,
  freemem: () => 16 * 2 ** 30,
  totalmem: () => 16 * 2 ** 30,
}));

const idle = { idleShare: 0.8, loopUtilization: 0.1 };
const waiting = { active: 1, trials: 100, trialMs: 10_000 };

it.each([
  ['many trials wait on an idle machine', waiting, idle, 4],
  ['the last trial is running', { ...waiting, trials: 1 }, idle, 1],
  ['every trial has a set', { ...waiting, active: 4, trials: 4 }, idle, 4],
  ['the rest takes less than a start', { ...waiting, trials: 20, trialMs: 300 }, idle, 1],
  ['the machine is busy', waiting, { ...idle, idleShare: 0.2 }, 1],
  ['fencepost itself is busy', waiting, { ...idle, loopUtilization: 0.9 }, 1],
  ['the trials leave no idle time', { ...waiting, active: 5 }, { ...idle, idleShare: 0 }, 4],
  ['each of them has a core', { ...waiting, active: 2 }, { ...idle, idleShare: 0 }, 2],
])('chooses the number of active trials if %s', (_, demand, measured, expected) => {
  expect(wantedActive(demand, measured, 4000)).toBe(expected);
});

it.each([
  [15, 30_000, 15],
  [16, 1000, 4],
  [15, 0, 0],
])('lets %d real pauses of %d ms wait on %d sets', (pauses, pauseMs, sets) => {
  expect(wantedPauses(pauses, pauses * pauseMs, 1000)).toBe(sets);
});

beforeEach(() => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'setInterval', 'setImmediate', 'performance'] });
  vi.spyOn(process, 'constrainedMemory').mockReturnValue(0);
});
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

const sleep = (ms: number) => new Promise<void>((resolve) => setTimeout(resolve, ms));
const [trialMs, pauseMs] = [10_000, 30_000];

interface Sweep {
  /** The share of the machine that each active trial uses, by the number of trials that have ended. */
  readonly busyShare: (done: number) => number;
  readonly trials?: number;
  readonly realPauses?: number;
  readonly alone?: boolean;
  readonly open?: OpenSet<number>;
}

async function sweep({ busyShare, trials = 60, realPauses = 0, alone = false, ...rest }: Sweep) {
  const { open = (index) => sleep(1000).then(() => index) } = rest;
  const times = new TrialTimes({ faultMs: () => 0, pauseMs });
  const queue = new TrialQueue({ sets: new ServerSets(0, open), times, faults: ['pause'] });
  const waitsAside = { delay: true, pause: true };
  const plan = { active: undefined, waitsAside, warmUpMs: 3000 };
  const concurrency = new Concurrency(queue, times, plan);
  const left = { fault: 'pause', trials, realPauses };
  const [startedMs, used] = [performance.now(), new Set<number>()];
  let [done, active, mostActive, endedMs] = [0, 0, 0, Infinity];
  vi.spyOn(load, 'loadBetween').mockImplementation(() => ({
    ...idle,
    idleShare: Math.max(0, 1 - active * busyShare(done)),
  }));
  const work = async (ms: number) => {
    mostActive = Math.max(mostActive, (active += 1));
    await sleep(ms);
    active -= 1;
  };
  const run = (isRealPause: boolean) =>
    queue.submit(
      { fault: 'pause', rank: 0, alone, waits: isRealPause ? 'pause' : undefined },
      async (set, { pause }) => {
        used.add(set);
        await work(trialMs / 2);
        if (isRealPause) await pause(sleep(pauseMs));
        await work(trialMs / 2);
        left[isRealPause ? 'realPauses' : 'trials'] -= 1;
        done += 1;
        times.finish({ fault: 'pause', isRealPause });
      },
    );
  const estimates: { atMs: number; leftMs: number }[] = [];
  concurrency.adjust([left]);
  setInterval(() => {
    concurrency.adjust([left]);
    const costs = times.workLeft([left], concurrency.limits.pause > 0);
    const leftMs = timeLeftMs(costs, concurrency.capacityFor(costs));
    if (done >= 10) estimates.push({ atMs: performance.now(), leftMs });
  }, 500);
  const ends = Promise.allSettled(
    Array.from({ length: trials + realPauses }, (_, at) => run(at < realPauses)),
  ).finally(() => (endedMs = performance.now()));
  while (endedMs === Infinity) await vi.advanceTimersByTimeAsync(10_000);
  const errors = estimates
    .filter(({ atMs }) => endedMs - atMs > 3 * trialMs)
    .map(({ atMs, leftMs }) => Math.max(leftMs / (endedMs - atMs), (endedMs - atMs) / leftMs));
  const tookMs = endedMs - startedMs;
  return { mostActive, ...concurrency.limits, sets: used.size, tookMs, errors, ends: await ends };
}

it.each([
  [0.05, 8],
  [0.25, 3],
  [0.5, 2],
  [0.9, 1],
])('runs trials that each need %d of the machine on %d sets', async (share, sets) => {
  expect(await sweep({ busyShare: () => share })).toMatchObject({ sets, mostActive: sets });
});

it('runs fewer trials at once when the later ones are heavier', async () => {
  const result = await sweep({ busyShare: (done) => (done < 30 ? 0.05 : 0.4) });
  expect(result).toMatchObject({ mostActive: 8, active: 2 });
});

it('begins as many real pauses at once as the load allows', async () => {
  const { tookMs, pause } = await sweep({ busyShare: () => 0.1, trials: 0, realPauses: 100 });
  expect(pause).toBe(16);
  // One at a time, they would take 1,000 s.
  expect(tookMs).toBeLessThan(330_000);
});

it.each([
  [0.05, 200, 0],
  [0.25, 60, 0],
  [0.9, 60, 0],
  [0.1, 100, 20],
  [0.1, 20, 100],
  [0.4, 60, 60],
])(
  'estimates the time left within a factor of 1.5, for a load of %d, %d trials and %d real pauses',
  async (share, trials, realPauses) => {
    const { errors } = await sweep({ busyShare: () => share, trials, realPauses });
    expect(errors.length).toBeGreaterThan(100);
    expect(Math.max(...errors)).toBeLessThan(1.5);
  },
);

it('opens few sets for real pauses if each takes two minutes', async () => {
  const open = vi.fn((index: number) => sleep(120_000).then(() => index));
  await sweep({ busyShare: () => 0.1, trials: 0, realPauses: 30, open });
  expect(open.mock.calls.length).toBeLessThanOrEqual(4);
});

it('opens no set for trials that must run alone', async () => {
  const open = vi.fn(() => Promise.resolve(1));
  expect(await sweep({ busyShare: () => 0.05, alone: true, open })).toMatchObject({ sets: 1 });
  expect(open).not.toHaveBeenCalled();
});

it.each([0, 10])(
  'runs every trial and %d real pauses on the first set if a further one cannot be used',
  async (realPauses) => {
    const open = vi.fn(() => Promise.resolve(undefined));
    const { sets, active, ends } = await sweep({ busyShare: () => 0.05, open, realPauses });
    expect({ sets, active }).toEqual({ sets: 1, active: 1 });
    expect(ends.filter(({ status }) => status === 'fulfilled')).toHaveLength(60 + realPauses);
    expect(open).toHaveBeenCalledOnce();
  },
);

it('fails the remaining trials with the error of a set that does not start', async () => {
  const error = new Error('no space left');
  const { ends } = await sweep({ busyShare: () => 0.05, open: () => Promise.reject(error) });
  expect(ends.at(-1)).toEqual({ status: 'rejected', reason: error });
});
