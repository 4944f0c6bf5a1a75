import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { wantedSets } from '../../../src/app-test/sweep/further-sets.ts';
import { ServerSets } from '../../../src/app-test/sweep/server-sets.ts';
import { TrialQueue } from '../../../src/app-test/sweep/trial-queue.ts';
import * as load from '../../../src/base/platform/processes/load.ts';

const idle = { idleShare: 0.8, loopUtilization: 0.1 };
const waiting = { sets: 1, trials: 100, trialMs: 10_000 };

it.each([
  ['many trials wait on an idle machine', waiting, idle, 4],
  ['the last trial is running', { ...waiting, trials: 1 }, idle, 1],
  ['every trial has a set', { ...waiting, sets: 4, trials: 4 }, idle, 4],
  ['the rest takes less than a start', { ...waiting, trials: 20, trialMs: 300 }, idle, 1],
  ['the machine is busy', waiting, { ...idle, idleShare: 0.2 }, 1],
  ['fencepost itself is busy', waiting, { ...idle, loopUtilization: 0.9 }, 1],
])('chooses the number of sets if %s', (_, demand, measured, expected) => {
  expect(wantedSets(demand, measured, 4000)).toBe(expected);
});

beforeEach(() => vi.useFakeTimers());
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

/** Runs 60 trials of ten seconds. Each keeps this share of the machine busy. */
async function sweep(
  busyShare: number,
  { alone = false, open = () => Promise.resolve<number | undefined>(1) } = {},
) {
  const queue = new TrialQueue<number>(['pause']);
  const sets = new ServerSets(queue, 4000);
  let [left, running, mostAtOnce] = [60, 0, 0];
  vi.spyOn(load, 'loadBetween').mockImplementation(() => ({
    ...idle,
    idleShare: 1 - running * busyShare,
  }));
  sets.open({ initial: [0], spares: { open, forPauses: 0 }, maxCount: 6 });
  const trial = async () => {
    mostAtOnce = Math.max(mostAtOnce, (running += 1));
    await new Promise((resolve) => setTimeout(resolve, 10_000));
    running -= 1;
    left -= 1;
  };
  const ends = sets.withLimit(
    (count) => count,
    (limit) =>
      Promise.allSettled(
        Array.from({ length: left }, () =>
          limit(() => queue.submit({ fault: 'pause', rank: 0, alone }, trial)),
        ),
      ),
  );
  setInterval(() => {
    // Without spare sets of their own, real pauses count like other trials.
    sets.growIfDue({ left: [{ trials: 0, realPauses: left }] });
  }, 500);
  await vi.advanceTimersByTimeAsync(2500);
  const early = { count: sets.count, expectedCount: sets.expectedCount };
  await vi.advanceTimersByTimeAsync(700_000);
  return { mostAtOnce, early, count: sets.count, ends: await ends };
}

it.each([
  [0.05, 6],
  [0.25, 3],
  [0.5, 2],
  [0.9, 1],
])('runs trials that each need %d of the machine on %d sets', async (busyShare, count) => {
  expect(await sweep(busyShare)).toMatchObject({ count, mostAtOnce: count });
});

it('expects the further sets before they have been opened', async () => {
  expect(await sweep(0.25)).toMatchObject({ early: { count: 2, expectedCount: 3 } });
});

it('opens no set for trials that must run alone', async () => {
  expect(await sweep(0.05, { alone: true })).toMatchObject({ count: 1, mostAtOnce: 1 });
});

it('runs every trial on the first set if a further one cannot be used', async () => {
  const open = vi.fn(() => Promise.resolve(undefined));
  const { count, mostAtOnce, ends } = await sweep(0.05, { open });
  expect({ count, mostAtOnce }).toEqual({ count: 1, mostAtOnce: 1 });
  expect(ends.filter(({ status }) => status === 'fulfilled')).toHaveLength(60);
  expect(open).toHaveBeenCalledOnce();
});

it('runs a real pause on the first set if its own cannot be used', async () => {
  const queue = new TrialQueue<number>(['pause']);
  const spares = { open: () => Promise.resolve(undefined), forPauses: 2 };
  new ServerSets(queue, 4000).open({ initial: [7], spares });
  const slots = [0, 1].map((rank) =>
    queue.submit({ fault: 'pause', rank, waits: 'pause' }, (slot) => Promise.resolve(slot)),
  );
  await vi.runAllTimersAsync();
  expect(await Promise.all(slots)).toEqual([7, 7]);
});

it('fails the remaining trials with the error of a set that does not start', async () => {
  const error = new Error('no space left');
  const { ends } = await sweep(0.05, { open: () => Promise.reject(error) });
  expect(ends.at(-1)).toEqual({ status: 'rejected', reason: error });
});
