/** Ends leases, and finds the locks that never end. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { RowLocked } from '../../chaos/services/inconclusive.ts';
import type { Action } from '../record/action.ts';
import type { TrialExecutor } from './trial-executor.ts';
import type { BlockedBy, TrialState } from '../strategies/state.ts';
import { rowPrecisionMs } from '../testbed/timing.ts';
import { hasExpiringRecord } from './expiring-records.ts';

/** Ends the leases of an instance, or waits until they expire. */
export async function expire(
  trial: TrialExecutor,
  action: Action<'expire'>,
): Promise<TrialState['unexpired']> {
  const { instance, situation, only, beforeB } = action;
  const { tracker } = trial;
  await tracker.refresh();
  if (beforeB !== true && tracker.checkExpiry(instance, situation)) return 'no-expiry';
  const held = tracker.recordsOf(instance);
  if (held.length > 0) trial.contested = held;
  const entries = held.flatMap((record) => tracker.entriesOf(instance, record));
  const leftMs = Math.max(0, ...entries.map((entry) => tracker.leaseMs(entry) ?? Infinity));
  trial.vacancy = { owner: instance, situation, dueMs: performance.now() + leftMs };
  // Only B can show whether a lock without expiry is recovered.
  if (tracker.abandon(instance)) return undefined;
  markExercised(trial);
  // Nothing ends a database session, or a lease of unknown length, in a known time.
  const shortens = leftMs === Infinity || (await mayShorten(trial, action, leftMs));
  const isSession = entries.every(({ expiry }) => expiry === 'connection');
  return endLeases(trial, instance, { shortens, isSession, waits: only !== 'shorten' });
}

async function mayShorten(
  trial: TrialExecutor,
  { instance, only }: Action<'expire'>,
  leftMs: number,
): Promise<boolean> {
  const { naturalExpiry, isLeaseTooLong = false } = trial.settings;
  const isOutlasted = (trial.pausedMs ?? 0) >= (trial.baseline.profile.leaseMs ?? Infinity);
  if (naturalExpiry || isOutlasted || only === 'wait') return false;
  if (isLeaseTooLong || only === 'shorten') return true;
  return !(await hasExpiringRecord(trial, instance, leftMs));
}

async function endLeases(
  trial: TrialExecutor,
  instance: InstanceName,
  { shortens, isSession, waits }: Readonly<Record<'shortens' | 'isSession' | 'waits', boolean>>,
): Promise<TrialState['unexpired']> {
  const shortened = shortens && (await shorten(trial, instance));
  if (shortened === 'row-locked') {
    trial.vacancy = undefined;
    return shortened;
  }
  if (shortened) {
    trial.expiry = isSession ? 'session' : 'shortened';
    if (waits) await trial.waitForExpiry(instance, trial.contested);
    trial.addEvent(instance, 'expire', trial.expiry);
  } else if (waits) await expireNaturally(trial, instance);
  return undefined;
}

/** Call it when B has had its chance. Records a lock without expiry that B asked for in vain. */
export function judgeVacancy(trial: TrialExecutor, blockedBy?: BlockedBy): TrialState['unexpired'] {
  const { vacancy, takeover } = trial;
  if (vacancy === undefined) return undefined;
  if (takeover !== undefined) {
    markExercised(trial);
    // B took so long that the shortening made no difference to A.
    if (trial.expiry === 'shortened' && takeover.fromMs > vacancy.dueMs) trial.expiry = 'natural';
    return undefined;
  }
  const asked = trial.exchangesOf('B').some((one) => trial.contests(one));
  const failed = asked && blockedBy?.kind !== 'database';
  if (!failed || !trial.tracker.isAbandonedBy(vacancy.owner)) return undefined;
  return trial.tracker.checkExpiry(vacancy.owner, vacancy.situation) ? 'no-expiry' : undefined;
}

function markExercised({ baseline, checked }: TrialExecutor): void {
  if (baseline.scope.guessed !== true) checked.add('lock-expires');
}

async function expireNaturally(trial: TrialExecutor, instance: InstanceName): Promise<void> {
  if (trial.expiry === 'none') trial.expiry = 'natural';
  await trial.waitForExpiry(instance, trial.contested);
  if (trial.testbed.store.tables) await sleep(rowPrecisionMs);
  trial.addEvent(instance, 'expire', 'natural');
}

/** Deleting a lock that clients expire would skip the program's own takeover code. */
function shorten({ tracker }: TrialExecutor, name: InstanceName): Promise<boolean | 'row-locked'> {
  return tracker
    .endLeases(name, ({ expiry }) => ['server', 'connection'].includes(expiry))
    .catch((error: unknown) => {
      if (error instanceof RowLocked) return 'row-locked';
      throw error;
    });
}
