/** Starts and records runs without concurrency. */
import type { InstanceName } from '../../chaos/model/app-report.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { Executor, type ProcessPool, type ProgramModel } from '../engine/executor.ts';
import { without } from '../../base/domain/multiset.ts';
import type { LockModel } from '../engine/lock-model.ts';
import { leaveOutIncidental } from '../engine/incidental-writes.ts';
import { recordOperation } from '../engine/operations.ts';
import type { ObservedRun, SerialRuns } from '../engine/serial-runs.ts';
import { serialRules } from '../file/schema.ts';
import { instancesOf, type SerialOrder, type OperationRecord } from '../record/result.ts';
import { wantsReuse } from '../instance/sharing.ts';
import { unitTraitsOf } from '../unit/kinds.ts';
import { workWrites } from '../verdict/masked-work.ts';
import { codeText } from '../verdict/outcomes.ts';
import { formatDuration } from '../../base/domain/duration.ts';

export type SerialModel = LockModel & { readonly serialRuns: SerialRuns };

/** The start of a program. If it takes longer, the progress line says so. */
const slowStartMs = 3000;

/** @param pool without it, the run has new processes */
export function baselineRun(
  testbed: Testbed,
  model: ProgramModel,
  name: string,
  pool?: ProcessPool,
): Executor {
  const { startupMs = 0 } = model.profile ?? {};
  const start = startupMs > slowStartMs ? ` (each start takes ${formatDuration(startupMs)})` : '';
  const { isScheduled } = unitTraitsOf(testbed.file, model.profile);
  const cost = isScheduled ? ' (each run waits for a tick; a shorter schedule is faster)' : start;
  testbed.onProgress(`observing the program before the trials (run "${name}")${cost}`);
  const executor = new Executor(testbed, model, `baselines/${name}`, pool);
  executor.completion.watch.isBaseline = true;
  if (testbed.lockRecorder && !model.scope.provisional && !model.scope.guessed)
    executor.tracker.beforeReply = () => recordLocks(executor);
  return executor;
}

async function recordLocks({ testbed, tracker }: Executor): Promise<void> {
  const { lock, lockRecorder, store, signal } = testbed;
  if (lock === undefined) return;
  for (const { record, leaseMs } of tracker.held)
    await lockRecorder?.read(lock.target, { name: store.nameOf(record), leaseMs }, signal);
}

/**
 * Records a run after each of its operations.
 * @param beforeRead runs when the outcomes are recorded. It may stop the instances.
 * @throws {Inconclusive}
 */
export async function recordRun(
  executor: Executor,
  model: SerialModel,
  order: SerialOrder,
  beforeRead?: () => Promise<unknown>,
): Promise<ObservedRun> {
  const { file } = executor.testbed;
  const operations: Partial<Record<InstanceName, OperationRecord>> = {};
  for (const name of instancesOf(order)) {
    const instance = executor.instances.find(({ triggers }) => triggers.has(name));
    if (instance)
      operations[name] = recordOperation(name, instance, model, model.serialRuns.encoder);
  }
  leaveOutIncidental(executor, model);
  await beforeRead?.();
  const isUsed = file.invariants.length > 0 || wantsReuse(file);
  const state = isUsed ? await executor.readData(serialRules(file).length > 0) : undefined;
  return { order, fromEpochMs: executor.fromEpochMs, toEpochMs: Date.now(), operations, state };
}

/** What a run did, without values. A program that expects particular IDs takes another path without them. */
export function pathOf({ order, operations }: ObservedRun): string {
  return JSON.stringify(
    instancesOf(order).map((name) => {
      const { outcome, writes = [] } = operations[name] ?? {};
      const work = writes.filter(({ role }) => role === 'data' || role === 'before-lock');
      return [
        outcome && codeText(outcome),
        [...new Set(work.map(({ signature }) => signature))].sort(),
      ];
    }),
  );
}

/** Whether a write of the usual work took effect more often in this run. */
export function repeatsWork(run: ObservedRun, usual: ObservedRun): boolean {
  const [own = [], others = []] = [run, usual].map((one) =>
    workWrites(one).flatMap(({ signature, count }) => Array<string>(count).fill(signature)),
  );
  return without(own, others).some((signature) => others.includes(signature));
}

export function orderFrom(first: InstanceName): SerialOrder {
  return first === 'A' ? 'AB' : 'BA';
}
