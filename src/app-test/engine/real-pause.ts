/** The `outlast` action: a pause in real time, after which all that was to expire meanwhile has expired. */
import { setTimeout as sleep } from 'node:timers/promises';
import { formatDuration } from '../../base/domain/duration.ts';
import { TargetError } from '../../base/domain/errors.ts';
import { without } from '../../base/domain/multiset.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Action } from '../record/action.ts';
import { timeMsOf, wordsOf } from '../record/cells.ts';
import { isSurelyLock, type EncodedRow } from '../record/result.ts';
import { usualPauseMs } from '../strategies/real-pause.ts';
import { rowPrecisionMs, unawaitedLeaseMs } from '../testbed/timing.ts';
import { heldTableLock } from '../traffic/transactions.ts';
import { readTables } from './data-state.ts';
import { expiringEntries } from './expiring-records.ts';
import type { TrialExecutor } from './trial-executor.ts';

/** @returns the length of the pause @throws {Inconclusive} */
export async function timePause(
  trial: TrialExecutor,
  { instance }: Action<'time-pause' | 'outlast'>,
): Promise<number> {
  trial.plannedPauseMs ??= trial.baseline.maxPauseMs ?? (await longestLifeMs(trial, instance));
  return trial.plannedPauseMs;
}

export async function outlast(trial: TrialExecutor, action: Action<'outlast'>): Promise<void> {
  const { baseline, testbed, settings } = trial;
  const pausedMs = await timePause(trial, action);
  const marginMs = baseline.maxPauseMs === undefined && pausedMs > 0 ? rowPrecisionMs : 0;
  const wait = sleep(pausedMs + marginMs, undefined, { signal: testbed.signal });
  await (settings.pause?.(wait) ?? wait);
  trial.pausedMs = pausedMs;
  if (pausedMs > 0)
    trial.addEvent(action.instance, 'fault', `stayed paused for ${formatDuration(pausedMs)}`);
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

/**
 * The time left until each time that it has stored, such as `claimed_until`. A row has no other TTL.
 * @throws {Inconclusive}
 */
async function deadlinesMs(
  trial: TrialExecutor,
  instance: InstanceName,
): Promise<readonly number[]> {
  const blocking = heldTableLock(trial.exchangesOf(instance));
  if (blocking !== undefined)
    throw unknownPause(`${instance} keeps a table locked with ${blocking.request.text}`);
  // A claim is often in a table that `serial` ignores.
  const state = await readTables(trial).catch((error: unknown) => {
    if (error instanceof Inconclusive || error instanceof TargetError)
      throw unknownPause(error.message);
    throw error;
  });
  const nowMs = Date.now();
  return trial.basis
    .changesOf(state, trial.encoder)
    .filter((table) => !isSurelyLock(table))
    .flatMap(({ added, removed }) => without(timesIn(added), timesIn(removed)))
    .map((atMs) => atMs - nowMs);
}

function unknownPause(reason: string): Inconclusive {
  return new Inconclusive(
    'pause-not-timed',
    `cannot choose the length of a real pause, because the times that the program has stored cannot be read: ${reason}`,
    'Set app.maxPause to more than the lease, and more than the life of any claim that the program stores.',
  );
}

function timesIn(rows: readonly EncodedRow[]): readonly number[] {
  const tokens = rows.flatMap((row) => Object.values(row).flatMap(wordsOf)).flat();
  return tokens.map(timeMsOf).filter((atMs) => !Number.isNaN(atMs));
}
