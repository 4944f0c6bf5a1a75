/** Trials that need real time. The soak group `known-verdicts` has more programs. */
import { expect, it } from 'vitest';
import { expectExit, tableRow } from '../../helpers/app-harness.ts';
import { redisJob } from './ordering-jobs.ts';

const pause = ['--fault', 'pause'];

it('pauses until a claim that outlasts the lease has lapsed, and replays that trial', async () => {
  const job = redisJob('lapsing-key', 1500);
  const { trials, findings } = await expectExit(1, job, ...pause, '--fail-fast');
  const violated = trials.filter(({ outcome }) => outcome === 'violated');
  expect(violated[0]).toMatchObject({ variant: 'real-pause', pausedMs: 3000, expiry: 'natural' });
  await expectExit(1, job, '--only', findings[0]?.trial ?? '');
});

it('exits 3 for a lease that is too long to wait for, until the file has the printed line', async () => {
  const few = [...pause, '--max-points', '1', '--max-pairs', '0'];
  const { problems } = await expectExit(3, redisJob('lapsing-key', 600_000), ...few);
  expect(problems).toMatchObject([
    { code: 'pause-not-timed', hint: expect.stringContaining('maxPause: 30s') as string },
  ]);
  const job = redisJob('lapsing-key', 600_000, { maxPause: '200ms' });
  const { stdout, progress } = await expectExit(0, job, ...few);
  expect(stdout).toContain('Pauses lasted up to 200ms.');
  expect(progress.limitedFaults).toEqual(['pause']);
  expect(tableRow(stdout, 'charged-once')).toEqual(['held so far']);
});

it('keeps the lease of A until B has given up, even if B waits for longer than a lease', async () => {
  const job = redisJob('impatient', 2000);
  const { trials } = await expectExit(1, job, '--fault', 'overlap', '--fail-fast');
  expect(trials.filter(({ outcome }) => outcome === 'violated')).toMatchObject([
    { variant: 'gives-up', takeover: false },
  ]);
});
