/** Lets a trial use the server faults of `run`, with their evidence and permission rules. */
import { FaultNotApplied } from '../../domain/errors.ts';
import { stringToText } from '../../domain/text.ts';
import type { DeploymentServers } from '../../chaos/drivers/driver.ts';
import type { ActiveFault, ServerFault, ServerFaultContext } from '../../chaos/faults/fault.ts';
import { Inconclusive } from '../inconclusive.ts';
import type { Trial } from '../trial.ts';

/** A primary with two replicas, or an ensemble that keeps its quorum without one member. */
export const minServers = 3;

export function tooFewServers(source: string, count = minServers): string | undefined {
  return count < minServers
    ? `this fault requires ${minServers} servers, but ${source} ${count}`
    : undefined;
}

/**
 * Injects the fault and adds its evidence to the trial. Call it while the tracker is suspended.
 * @throws {Inconclusive} it could not be injected
 */
export async function beginServerFault(
  trial: Trial,
  fault: Pick<ServerFault, 'begin'>,
  servers: DeploymentServers | undefined,
): Promise<ActiveFault> {
  try {
    const active = await fault.begin(contextOf(trial, servers));
    trial.evidence.push(...active.evidence);
    return active;
  } catch (error) {
    if (!(error instanceof FaultNotApplied)) throw error;
    const message = `the fault ${trial.plan.fault} was not injected: ${error.message}`;
    throw new Inconclusive('fault-not-proven', message, error.hint);
  }
}

function contextOf(trial: Trial, servers: DeploymentServers | undefined): ServerFaultContext {
  const { environment, chaos, signal } = trial.context;
  const {
    lockTarget: target,
    lock: { store },
  } = environment;
  const originNs = process.hrtime.bigint();
  return {
    target,
    servers,
    signal,
    support: chaos.supportOf(target.kind),
    lock: trial.baseline.lockNames[0] ?? '',
    options: {},
    observer: {
      async state(lock) {
        const record = trial.records.find((one) => store.nameOf(one) === lock) ?? trial.records[0];
        const [entry] = record === undefined ? [] : await store.read(record);
        if (entry === undefined) return { kind: 'absent' };
        // B has not started, and the program's own token must not be stored.
        const owner = stringToText('A');
        return { kind: 'held', owner, fence: undefined, ttlMs: entry.ttlMs, record: lock };
      },
    },
    nowNs: () => process.hrtime.bigint() - originNs,
    withoutPolling: (work) => work(),
    // Lab servers end with the test, and live `servers` journal their own undo actions.
    willDo: () => Promise.resolve(),
  };
}
