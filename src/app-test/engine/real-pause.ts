/** The `outlast` action: a pause in real time, after which all that was to expire meanwhile has expired. */
import { setTimeout as sleep } from 'node:timers/promises';
import { formatDuration } from '../../base/domain/duration.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { Action } from '../record/action.ts';
import { usualPauseMs } from '../strategies/real-pause.ts';
import { rowPrecisionMs, unawaitedLeaseMs } from '../testbed/timing.ts';
import { expiringEntries } from './expiring-records.ts';
import type { TrialExecutor } from './trial-executor.ts';

export async function outlast(
  trial: TrialExecutor,
  { instance }: Action<'outlast'>,
): Promise<void> {
  const { baseline, testbed, settings } = trial;
  const pausedMs = baseline.maxPauseMs ?? (await longestLifeMs(trial, instance));
  const marginMs = baseline.maxPauseMs === undefined && pausedMs > 0 ? rowPrecisionMs : 0;
  settings.onPause?.();
  await sleep(pausedMs + marginMs, undefined, { signal: testbed.signal });
  trial.pausedMs = pausedMs;
  if (pausedMs > 0)
    trial.addEvent(instance, 'fault', `stayed paused for ${formatDuration(pausedMs)}`);
}

/** A whole lease counts, not the rest of it: a claim that lapses with the lease may have been written a moment ago. */
async function longestLifeMs(trial: TrialExecutor, instance: InstanceName): Promise<number> {
  await trial.tracker.refresh();
  const entries = await expiringEntries(trial, instance, trial.exchangesOf(instance));
  const livesMs = entries
    .map(({ ttlMs }) => Math.ceil(ttlMs / 1000) * 1000)
    .filter((lifeMs) => lifeMs < unawaitedLeaseMs);
  return livesMs.reduce((a, b) => Math.max(a, b), usualPauseMs(trial.baseline));
}
