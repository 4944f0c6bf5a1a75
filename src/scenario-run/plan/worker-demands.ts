/**
 * Compares a scenario's requirements with the capabilities in a custom worker's `ready` message.
 * The worker is started once for this check, before the first step.
 */
import { UsageError } from '../../base/domain/errors.ts';
import type { Scenario, Step } from '../../chaos/model/scenario.ts';
import type { LockProtocol } from '../../chaos/protocol/protocol.ts';
import { planControl } from './plan.ts';
import type { FindFault } from '../faults/catalog.ts';

/** Something a worker must support, and the part of the scenario that needs it. */
interface Demand {
  readonly capability: string;
  readonly neededBy: string;
}

/**
 * Rejects a scenario that requires a capability the worker lacks.
 * @param controls whether controls run; if not, mutations are not required
 * @throws {UsageError} `worker-lacks` with each unsupported step and the reason
 */
export function requireCapabilities(
  scenario: Scenario,
  protocol: LockProtocol,
  capabilities: readonly string[],
  controls: boolean,
  findFault: FindFault,
): void {
  const lacking = demandsOf(scenario, protocol, controls, findFault).filter(
    ({ capability }) => !capabilities.includes(capability),
  );
  if (lacking.length === 0) return;
  const reasons = lacking.map(
    ({ capability, neededBy }) =>
      `${neededBy} needs "${capability}", which the worker does not support`,
  );
  throw new UsageError(`scenario ${scenario.name}: ${reasons.join('; ')}`, {
    code: 'worker-lacks',
    hint: 'remove these steps, or implement them and list them in "honours" of the worker\'s ready message',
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
    demands.push({ capability: 'renew-timer', neededBy: 'lock.renew' });
  }
  if (scenario.lock.renewals !== undefined) {
    demands.push({ capability: 'renew-limit', neededBy: 'lock.renewals' });
  }
  if (scenario.lock.fence !== undefined) {
    demands.push({ capability: 'drawn-fence', neededBy: 'lock.fence' });
  }
  if (protocol.fenced) demands.push({ capability: 'fence', neededBy: `protocol ${protocol.id}` });
  for (const control of controls ? scenario.controls : []) {
    const { how } = planControl(control, protocol);
    if (how !== 'protocol' && how !== 'worker') continue;
    demands.push({ capability: 'mutation', neededBy: `control ${control.mutate}` });
  }
  return demands;
}

/** Whether any step makes this worker use the lock service. */
export function usesLock({ steps }: Scenario, worker: string): boolean {
  const actions = ['acquire', 'release', ...lockActions];
  return steps.some(
    (step) => actions.includes(step.kind) && 'worker' in step && step.worker === worker,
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
  const capability = step.kind === 'fault' ? findFault(step.fault)?.capability : undefined;
  if (capability !== undefined) capabilities.push(capability);
  const neededBy = `line ${step.line}, step ${step.id}`;
  return capabilities.map((capability) => ({ capability, neededBy }));
}
