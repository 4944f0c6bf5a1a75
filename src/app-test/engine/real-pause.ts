/** The `outlast` action: a pause in real time, after which all that was to expire meanwhile has expired. */
import { setTimeout as sleep } from 'node:timers/promises';
import { formatDuration } from '../../base/domain/duration.ts';
import { without } from '../../base/domain/multiset.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { Action } from '../record/action.ts';
import { timeMsOf, wordsOf } from '../record/cells.ts';
import type { EncodedRow } from '../record/result.ts';
import { usualPauseMs } from '../strategies/real-pause.ts';
import { rowPrecisionMs, unawaitedLeaseMs } from '../testbed/timing.ts';
import type { Exchange } from '../traffic/trace.ts';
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
  const ttlsMs = [...entries.map(({ ttlMs }) => ttlMs), ...(await deadlinesMs(trial, instance))];
  return ttlsMs
    .map((ttlMs) => Math.ceil(ttlMs / 1000) * 1000)
    .filter((lifeMs) => lifeMs < unawaitedLeaseMs)
    .reduce((a, b) => Math.max(a, b), usualPauseMs(trial.baseline));
}

/** The time left until each time that it has stored, such as `claimed_until`. A row has no other TTL. */
async function deadlinesMs(
  trial: TrialExecutor,
  instance: InstanceName,
): Promise<readonly number[]> {
  // The read would wait for the paused instance.
  const mayLockTables = ({ request }: Exchange): boolean =>
    request.sql !== undefined && (request.sql.changesSchema || /^LOCK\b/i.test(request.text));
  if (trial.exchangesOf(instance).some(mayLockTables)) return [];
  const state = await trial.readData(false);
  const changes = state ? trial.basis.changesOf(state, trial.encoder) : [];
  const nowMs = Date.now();
  return changes
    .filter(({ isLock }) => isLock !== true)
    .flatMap(({ added, removed }) => without(timesIn(added), timesIn(removed)))
    .map((atMs) => atMs - nowMs);
}

function timesIn(rows: readonly EncodedRow[]): readonly number[] {
  const tokens = rows.flatMap((row) => Object.values(row).flatMap(wordsOf)).flat();
  return tokens.map(timeMsOf).filter((atMs) => !Number.isNaN(atMs));
}
