/** Lets a trial use the server faults of `run`, with their evidence and safety rules. */
import type { ServerFaultContext } from '../../chaos/server-faults/fault.ts';
import { FaultNotApplied, InternalError, UndoFailed } from '../../base/domain/errors.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import type { Target } from '../../base/domain/target.ts';
import { stringToText } from '../../base/domain/text.ts';
import type { Action } from '../record/action.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { serverFaultsFor } from '../../chaos/services/server-faults.ts';
import type { TrialExecutor } from './trial-executor.ts';

/** @throws {Inconclusive} it could not be injected or ended */
export async function applyServerFault(
  trial: TrialExecutor,
  { fault: name }: Action<'server'>,
): Promise<void> {
  try {
    const { serverFault: active, evidence, tracker } = trial;
    if (name === 'restore-replication') evidence.push(...(await endOrKeep(trial)));
    else if (name !== 'await-election') await begin(trial, name);
    else if (active?.settle) evidence.push(...(await tracker.suspend(active.settle)));
  } catch (error) {
    if (!(error instanceof FaultNotApplied || error instanceof UndoFailed)) throw error;
    throw new Inconclusive(
      'fault-not-proven',
      `the fault ${trial.fault} did not complete: ${error.message}`,
      error.hint ?? 'Check that all the lock servers are healthy, and run the test again.',
    );
  }
  if (name !== 'hold-replication') await trial.tracker.refresh();
}

/** The data of independent servers is on all of them, so a lost one must be back before that is read. */
export async function restoreLostServer(trial: TrialExecutor): Promise<void> {
  if (trial.fault !== 'lose-server' || trial.serverFault === undefined) return;
  await applyServerFault(trial, { type: 'server', instance: 'A', fault: 'restore-replication' });
  trial.serverFault = undefined;
}

async function begin(trial: TrialExecutor, name: string): Promise<void> {
  const { evidence, testbed } = trial;
  const target = testbed.lock?.target;
  if (target === undefined) throw new InternalError('there is no lock service', { code: 'bug' });
  const known = await serverFaultsFor(testbed.systems, target.kind, testbed.permissions?.faults);
  const fault = known.get(name);
  if (fault === undefined)
    throw new InternalError(`the lock service has no ${name}`, { code: 'bug' });
  const active =
    testbed.outage.active ??
    (await trial.tracker.suspend(() => fault.begin(faultContext(trial, target))));
  evidence.push(...active.evidence);
  if (active.hasLasted !== undefined) testbed.outage.active = active;
  else if (fault.kind === 'lasting') trial.serverFault = active;
}

/** @returns evidence that the fault has lasted */
async function endOrKeep({ testbed, serverFault }: TrialExecutor): Promise<readonly Evidence[]> {
  const { hasLasted } = testbed.outage.active ?? {};
  return hasLasted ? [await hasLasted()] : ((await serverFault?.end()) ?? []);
}

function faultContext(trial: TrialExecutor, target: Target): ServerFaultContext {
  const { store, servers, chaos, signal } = trial.testbed;
  const originNs = process.hrtime.bigint();
  return {
    target,
    servers,
    signal,
    support: chaos.supportOf(target.kind),
    lock: trial.baseline.lockNames[0] ?? '',
    options: {},
    sparesFirstAddress: true,
    observer: {
      async state(lock) {
        const { contested } = trial;
        const record = contested.find((one) => store.nameOf(one) === lock) ?? contested[0];
        const entries = record === undefined ? [] : await store.read(record);
        const entry = entries.find(({ minority }) => minority !== true);
        if (entry === undefined) return { kind: 'absent' };
        // B has not started, and the program's own token must not be stored.
        const owner = stringToText('A');
        return { kind: 'held', owner, fence: undefined, ttlMs: entry.ttlMs, record: lock };
      },
    },
    divideClients: (sideOf) => {
      trial.divide(sideOf);
    },
    nowNs: () => process.hrtime.bigint() - originNs,
    withoutPolling: (work) => work(),
    // Lab servers end with the test, and live `servers` journal their own undo actions.
    willDo: () => Promise.resolve(),
  };
}
