/** The `check` action: it checks the invariants, and records what a trial left behind and told its callers. */
import { appInvariantName, customCheckOf } from '../file/schema.ts';
import { mayRunAgain } from '../verdict/participation.ts';
import { checkFinishedWork, checkInvariants } from './invariants.ts';
import { disturbanceOf } from './disturbance.ts';
import { leaveOutIncidental } from './incidental-writes.ts';
import { drainTicks } from './tick-drain.ts';
import { judgeVacancy } from './leases.ts';
import { recordOperation } from './operations.ts';
import { instanceEnds } from './recorder.ts';
import { restoreLostServer } from './server-faults.ts';
import { unnamedData } from './unnamed-data.ts';
import { separateActors } from './same-process.ts';
import type { TrialExecutor } from './trial-executor.ts';
import { unwrittenInvariants } from './unwritten-invariants.ts';
import { type RunResult, comparesData } from '../record/result.ts';

export async function checkDuring(trial: TrialExecutor): Promise<void> {
  trial.takeoverMs = trial.takeover?.fromMs;
  trial.blocked = trial.obstacles.get('B')?.text;
  trial.unexpired = judgeVacancy(trial, trial.obstacles.get('B')) ?? trial.unexpired;
  trial.violations.during = await checkInvariants(trial.testbed, 'during');
  markChecked(trial, 'during');
}

/** A B that is held has done only part of its work. */
export async function checkBeforeResume(trial: TrialExecutor): Promise<void> {
  if (trial.settings.isLeaseTooLong !== true || trial.expiry !== 'shortened') return;
  if (trial.isFinished('B'))
    trial.violations.beforeResume = await checkInvariants(trial.testbed, 'after');
}

export async function checkAfter(trial: TrialExecutor): Promise<void> {
  await drainTicks(trial);
  if (leaveOutIncidental(trial, trial.baseline)) trial.basis = trial.baseline.serialRuns.basis;
  const result = trial.reruns.length === 0 ? await recordOperations(trial) : undefined;
  trial.violations.after = await checkFinishedWork(trial);
  trial.hasFinalCheck = true;
  if (result !== undefined) await recordData(trial, result);
  markChecked(trial, 'after');
  trial.unwritten = (await unwrittenInvariants(trial)).filter((name) => trial.checked.has(name));
}

/** What `read` would find after `checkAfter`. The instances keep running, and the trial keeps no result. */
export async function previewAfter<T>(trial: TrialExecutor, read: () => T): Promise<T> {
  await drainTicks(trial);
  if (leaveOutIncidental(trial, trial.baseline)) trial.basis = trial.baseline.serialRuns.basis;
  try {
    const result = await recordOperations(trial);
    trial.violations.after = await checkInvariants(trial.testbed, 'after');
    await recordData(trial, result);
    return read();
  } finally {
    trial.result = trial.disturbance = trial.instanceEnds = undefined;
    trial.violations.after = trial.gaveUp = [];
  }
}

/** The user's checks do not run, because they may require work that is still missing. */
export function checkUnfinished(trial: TrialExecutor): void {
  trial.disturbance ??= disturbanceOf(trial);
}

function markChecked(trial: TrialExecutor, time: 'during' | 'after'): void {
  for (const invariant of trial.testbed.file.invariants) {
    const { when = ['after'] } = customCheckOf(invariant) ?? {};
    if (when.includes(time) && (invariant.serial ?? invariant['no-errors']) === undefined)
      trial.checked.add(appInvariantName(invariant));
  }
}

/** Call it before the instances are stopped. */
async function recordOperations(trial: TrialExecutor): Promise<RunResult> {
  const { actors, baseline, fromEpochMs } = trial;
  trial.disturbance = disturbanceOf(trial);
  trial.instanceEnds = instanceEnds(trial);
  separateActors(trial);
  if (isCompared(trial)) await trial.sendAfter();
  const operations = [...actors].map(
    ([name, instance]) => [name, recordOperation(name, instance, baseline, trial.encoder)] as const,
  );
  const times = { fromEpochMs, toEpochMs: Date.now(), pausedMs: trial.pausedMs };
  trial.result = { ...times, operations: Object.fromEntries(operations) };
  return trial.result;
}

/** @throws {Inconclusive} */
async function recordData(trial: TrialExecutor, told: RunResult): Promise<void> {
  const { actors, sharesProcess, basis, violations } = trial;
  const mayRerun = violations.after.length > 0 && !trial.completion.traits.isQueued;
  if (!isCompared(trial) && !mayRerun) return;
  await restoreLostServer(trial);
  const state = await trial.readData(isCompared(trial));
  const changes = state && basis.changesOf(state, trial.encoder);
  const violated = violations.after.map(({ invariant }) => invariant);
  const unnamed = mayRerun ? unnamedData(trial.testbed.file, violated, basis.reference) : undefined;
  const result = { ...told, changes, expired: state?.expired, unnamed };
  trial.result = result;
  trial.gaveUp = [...(mayRerun ? actors.keys() : [])].filter(
    (name) => mayRunAgain(basis.reference, { result, oneProcess: sharesProcess }, name) !== 'no',
  );
}

function isCompared({ fault, expiry, disturbance, basis }: TrialExecutor): boolean {
  const faults = [fault, expiry === 'session' ? 'crash' : [], disturbance?.fault ?? []].flat();
  return comparesData(basis.reference.baseline.serial, faults);
}
