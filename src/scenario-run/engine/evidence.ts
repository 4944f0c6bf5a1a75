/**
 * Checks the evidence that a pass requires: faults took effect, operations ran, unsafe requests
 * arrived and the final state was read. Pure.
 */
import type { FaultReport, StepReport } from '../../chaos/model/run-report.ts';
import type { Scenario } from '../../chaos/model/scenario.ts';
import type { LedgerRow } from '../../chaos/services/resource/resource.ts';
import { coded, type ExecutionProblem } from './problems.ts';
import type { Performed } from './step-runner.ts';

export interface ExecutionFacts {
  readonly scenario: Scenario;
  readonly steps: readonly StepReport[];
  readonly faults: readonly FaultReport[];
  readonly performed: readonly Performed[];
  /** Undefined when the ledger could not be read after quiescence. */
  readonly ledger: readonly LedgerRow[] | undefined;
  /** The owners of the grants that the service recorded. Undefined if they could not be read. */
  readonly grantOwners: readonly string[] | undefined;
  /** Owners whose lease expired by the service's clock. */
  readonly expiredOwners: readonly string[];
  /** The workers whose leases a fault on the servers may end. */
  readonly exposedWorkers?: readonly string[];
  readonly schedulerLagMs: number;
  /** The largest sum of the runner's delays within one lease. */
  readonly totalLagMs: number;
  readonly clockStepMs: number | undefined;
  readonly leaseMs: number;
  readonly machine: string;
  /** Explains the steps that were not reached. */
  readonly protection?: string | undefined;
  /** Other problems during the execution. */
  readonly notes: readonly ExecutionProblem[];
}

/** Returns the gaps in an execution's evidence. */
export function missingEvidence(facts: ExecutionFacts): readonly ExecutionProblem[] {
  return [
    ...facts.notes,
    ...coded('step-failed', stepProblems(facts)),
    ...coded('fault-not-proven', faultProblems(facts)),
    ...coded('not-exercised', operationProblems(facts)),
    ...coded('not-exercised', ownerProblems(facts)),
    ...coded('lease-expired', expiryProblems(facts)),
    ...coded('scheduler-lag', lagProblems(facts)),
    ...coded('clock-step', clockProblems(facts)),
  ];
}

function stepProblems({ steps, protection }: ExecutionFacts): readonly string[] {
  const wrong = steps
    .filter(({ status }) => status === 'failed' || status === 'mismatch')
    .map(({ id, line, note }) => `step ${id} (line ${line}): ${note}`);
  const missed = steps.filter(({ status }) => status === 'not-reached').length;
  if (missed === 0 || protection !== undefined) return wrong;
  return [...wrong, missed === 1 ? 'one step was not reached' : `${missed} steps were not reached`];
}

function faultProblems({ faults }: ExecutionFacts): readonly string[] {
  return faults.flatMap(({ id, fault, proven, endedAtMs, evidence }) => {
    if (proven) return [];
    const wrong = evidence.find(({ holds }) => !holds);
    const why = wrong?.fact ?? (endedAtMs === undefined ? 'it did not end' : 'no evidence');
    return [`fault ${fault} (${id}) is not proven to have taken effect: ${why}`];
  });
}

/** Result codes that mean the worker sent no request. */
const keptBack: readonly string[] = ['self-check', 'no-grant', 'nothing-to-send'];

/**
 * Each type of operation must succeed once, unless a refusal is expected. Business requests must
 * reach the resource.
 */
function operationProblems({
  scenario,
  performed,
  ledger,
  steps,
}: ExecutionFacts): readonly string[] {
  if (steps.some(({ status }) => status === 'not-reached')) return [];
  const problems: string[] = [];
  const refusedOnly = new Set<string>(
    scenario.steps.flatMap((step) =>
      'expect' in step && step.expect.outcome !== 'ok' && step.kind !== 'go' ? [step.kind] : [],
    ),
  );
  const kinds = new Set(performed.map(({ step }) => step.kind));
  for (const kind of kinds) {
    const some = performed.some(
      ({ step, result }) => step.kind === kind && result.outcome === 'ok',
    );
    if (!some && !refusedOnly.has(kind)) problems.push(`no ${kind} operation succeeded`);
  }
  if (ledger === undefined) return problems;
  for (const { step, result } of performed) {
    if (step.kind !== 'business' || keptBack.includes(result.code ?? '')) continue;
    if (result.outcome === 'unknown') continue;
    const arrived = ledger.some(({ requestId }) => requestId.startsWith(`${step.id}/`));
    if (!arrived) problems.push(`step ${step.id}: its request never reached the resource`);
  }
  return problems;
}

function ownerProblems({ scenario, grantOwners, steps }: ExecutionFacts): readonly string[] {
  if (grantOwners === undefined) return [];
  const wanted = new Set(
    scenario.steps.flatMap((step) =>
      step.kind === 'acquire' && step.optional !== true && step.expect?.outcome !== 'fail'
        ? [step.worker]
        : [],
    ),
  ).size;
  const seen = new Set(grantOwners).size;
  const complete = steps.every(({ status }) => status !== 'not-reached');
  if (!complete || seen >= Math.min(2, wanted)) return [];
  return [`too few workers acquired the lock: ${seen}`];
}

/** A slow machine can let a healthy holder's lease expire, which invalidates the later steps. */
function expiryProblems(facts: ExecutionFacts): readonly string[] {
  const { leaseMs, performed, faults, expiredOwners, exposedWorkers = [] } = facts;
  const struck = new Set([...faults.map(({ target }) => target), ...exposedWorkers]);
  const unforeseen = performed.flatMap(({ step, op }) => {
    const expired = op.action === 'acquire' && expiredOwners.includes(op.owner);
    return expired && 'worker' in step && !struck.has(step.worker) ? [step.worker] : [];
  });
  return unforeseen.map(
    (worker) => `the ${leaseMs} ms lease of ${worker} expired although no fault targeted it`,
  );
}

function lagProblems(facts: ExecutionFacts): readonly string[] {
  const { schedulerLagMs, totalLagMs, leaseMs, machine } = facts;
  // Many short delays matter only if the scenario did not go as planned.
  const disturbed = [...stepProblems(facts), ...expiryProblems(facts)].length > 0;
  const lagMs = Math.max(schedulerLagMs, disturbed ? totalLagMs : 0);
  if (lagMs <= leaseMs / 4) return [];
  return [
    `scheduler lag on ${machine} was ${lagMs} ms, more than a quarter of the lease (${leaseMs} ms)`,
  ];
}

function clockProblems({ clockStepMs, machine }: ExecutionFacts): readonly string[] {
  if (clockStepMs === undefined) return [];
  return [
    `the clock of ${machine} stepped by ${clockStepMs} ms, so lease expiry times are unreliable`,
  ];
}
