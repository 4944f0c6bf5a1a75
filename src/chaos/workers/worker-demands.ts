/**
 * What a scenario needs of a user's own worker, and the question to that worker before the first
 * step: it is started once, says in `ready` what it honours, and is ended again.
 */
import { UsageError } from '../../domain/errors.ts';
import type { Scenario, Step } from '../../domain/run/scenario.ts';
import type { LockProtocol } from '../protocol/protocol.ts';
import { planControl } from '../run/plan.ts';
import type { FindFault } from '../catalog.ts';

/** Something a worker must honour, and the part of the scenario that needs it. */
interface Demand {
  readonly honour: string;
  readonly neededBy: string;
}

/**
 * Refuses a scenario that needs what its worker does not honour.
 * @param controls whether they are run; without them no broken variant is asked for
 * @throws {UsageError} `worker-lacks` with every step that cannot be done, and why
 */
export function requireHonoured(
  scenario: Scenario,
  protocol: LockProtocol,
  capabilities: readonly string[],
  controls: boolean,
  findFault: FindFault,
): void {
  const lacking = demandsOf(scenario, protocol, controls, findFault).filter(
    ({ honour }) => !capabilities.includes(honour),
  );
  if (lacking.length === 0) return;
  const reasons = lacking.map(
    ({ honour, neededBy }) => `${neededBy} needs "${honour}", which the worker does not honour`,
  );
  throw new UsageError(`scenario ${scenario.name}: ${reasons.join('; ')}`, {
    code: 'worker-lacks',
    hint: 'leave these out, or let the worker do them and name them in "honours" of its ready',
    definite: true,
  });
}

function demandsOf(
  scenario: Scenario,
  protocol: LockProtocol,
  controls: boolean,
  findFault: FindFault,
): readonly Demand[] {
  const demands = scenario.steps.flatMap((step) => stepDemands(step, findFault));
  if (scenario.lock.renewEveryMs !== undefined) {
    demands.push({ honour: 'renew-timer', neededBy: 'lock.renew' });
  }
  if (scenario.lock.renewals !== undefined) {
    demands.push({ honour: 'renew-limit', neededBy: 'lock.renewals' });
  }
  if (scenario.lock.fence !== undefined) {
    demands.push({ honour: 'drawn-fence', neededBy: 'lock.fence' });
  }
  if (protocol.fenced) demands.push({ honour: 'fence', neededBy: `protocol ${protocol.id}` });
  for (const control of controls ? scenario.controls : []) {
    const { how } = planControl(control, protocol);
    if (how !== 'protocol' && how !== 'worker') continue;
    demands.push({ honour: 'mutation', neededBy: `control ${control.mutate}` });
  }
  return demands;
}

/** Whether a step has this worker ask the lock service for anything. */
export function usesLock({ steps }: Scenario, worker: string): boolean {
  const asks = ['acquire', 'release', ...lockActions];
  return steps.some(
    (step) => asks.includes(step.kind) && 'worker' in step && step.worker === worker,
  );
}

/** Lock operations that a library may not have; every worker acquires and releases. */
const lockActions: readonly string[] = ['renew', 'confirm'];

function stepDemands(step: Step, findFault: FindFault): Demand[] {
  const capabilities: string[] = [];
  if (lockActions.includes(step.kind)) capabilities.push(step.kind);
  if (step.kind === 'business') {
    capabilities.push(step.action);
    if (step.selfCheck === true) capabilities.push('self-check');
    if (step.bypass === true) capabilities.push('bypass');
  }
  if ('park' in step) capabilities.push(step.park);
  if ('lock' in step) capabilities.push('other-lock');
  const honour = step.kind === 'fault' ? findFault(step.fault)?.honour : undefined;
  if (honour !== undefined) capabilities.push(honour);
  const neededBy = `line ${step.line}, step ${step.id}`;
  return capabilities.map((honour) => ({ honour, neededBy }));
}
