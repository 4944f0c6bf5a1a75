/**
 * Plans a run without side effects: each column's protocol, time spans, undo actions and controls.
 * The same input gives the same plan and hash.
 */
import { createHash } from 'node:crypto';
import { UsageError } from '../../base/domain/errors.ts';
import type { NotApplicable } from '../../chaos/model/run-report.ts';
import {
  type ControlSpec,
  type Scenario,
  type Step,
  invariantId,
} from '../../chaos/model/scenario.ts';
import { formatSpan, spanMs } from '../../base/domain/span.ts';
import type { TargetKind } from '../../base/domain/target.ts';
import { mutationRoles, type LockProtocol } from '../../chaos/protocol/protocol.ts';
import { brokenRule } from '../file/schema.ts';
import { stepText } from '../file/step-text.ts';
import { workerMutationOf } from '../workers/worker-mutations.ts';
import type { FindFault } from '../faults/catalog.ts';
import type { Shard } from '../../chaos/model/shard.ts';
import { noLockControl, allStatements } from '../../chaos/model/sql-work.ts';

/** One column of the matrix: a kind of target and a protocol. */
export interface MatrixColumn {
  readonly name: string;
  readonly kind: TargetKind;
  /** `fenced`, `unfenced` or a protocol ID. Defaults to the scenario's protocol. */
  readonly protocol: string | undefined;
}

export interface PlannedStep {
  readonly id: string;
  readonly line: number;
  readonly text: string;
  /** `within 2x lease = 4.00 s`, based on the requested lease. */
  readonly span: string | undefined;
  readonly undo: string | undefined;
}

export interface PlannedControl {
  readonly mutate: string;
  readonly how: 'resource' | 'worker' | 'protocol' | 'statements' | 'prevented';
  /** For `prevented`: why the protocol cannot have this defect. */
  readonly reason: string | undefined;
}

export interface CellPlan {
  readonly scenario: string;
  readonly title: string;
  readonly column: string;
  readonly protocol: string;
  readonly protocolTitle: string;
  readonly accept: string;
  readonly leaseMs: number;
  /** The source of fencing tokens. Defaults to the protocol's, if any. */
  readonly fence?: 'resource';
  readonly granularityMs: number;
  readonly workers: readonly string[];
  /** The scenario's custom worker command. */
  readonly workerCommand?: readonly string[];
  readonly steps: readonly PlannedStep[];
  /** The user's own statements, each after its label. */
  readonly statements?: readonly string[];
  /** Generated steps, as lines of a scenario file. */
  readonly yaml?: readonly string[];
  /** It stands for all orders of a fault. The other cells determine it, so it is not hashed. */
  readonly isSummary?: true;
  readonly invariants: readonly string[];
  readonly controls: readonly PlannedControl[];
}

export interface RunPlan {
  readonly schemaVersion: 1;
  readonly seed: string;
  /** The SHA-256 of the plan, excluding `notApplicable`. */
  readonly hash: string;
  readonly repeat: number;
  /** Each round uses a different seed. */
  readonly varySeed?: boolean;
  /** If set, `cells` holds only this shard's cells. */
  readonly shard?: Shard | undefined;
  /** Every scenario belongs to `core`. */
  readonly isCore?: true | undefined;
  readonly cells: readonly CellPlan[];
  readonly notApplicable: readonly NotApplicable[];
}

/** Plans one scenario on one column. */
export function planCell(
  scenario: Scenario,
  column: MatrixColumn,
  protocol: LockProtocol,
  findFault: FindFault,
): CellPlan {
  const leaseMs = scenario.lock.leaseMs + protocol.expiryGranularityMs;
  const { fence } = scenario.lock;
  const { work } = scenario.resource;
  if (fence !== undefined && protocol.fenced) throw fencedTwice(scenario.name, protocol.id);
  return {
    scenario: scenario.name,
    title: scenario.title,
    column: column.name,
    protocol: protocol.id,
    protocolTitle: protocol.title,
    accept: scenario.resource.accept,
    leaseMs: scenario.lock.leaseMs,
    ...(fence === undefined ? {} : { fence }),
    granularityMs: protocol.expiryGranularityMs,
    workers: scenario.workers,
    ...(scenario.worker === undefined ? {} : { workerCommand: scenario.worker.command }),
    steps: scenario.steps.map((step) => planStep(step, leaseMs, findFault)),
    ...(work && { statements: allStatements(work).map(({ label, text }) => `${label}: ${text}`) }),
    ...(scenario.generated && { yaml: scenario.generated.yaml }),
    ...(scenario.generated?.isSummary === true && { isSummary: true }),
    invariants: [...scenario.invariants, ...scenario.reportOnly].map((spec) => {
      const bound = spec.within === undefined ? '' : ` within ${formatSpan(spec.within)}`;
      return invariantId(spec) + bound;
    }),
    controls: scenario.controls.map((control) => planControl(control, protocol)),
  };
}

function fencedTwice(scenario: string, protocol: string): UsageError {
  return new UsageError(
    `scenario ${scenario}: "fence: resource" cannot be used with protocol "${protocol}", which already has a fencing token`,
    {
      code: 'fenced-twice',
      hint: 'remove lock.fence, or use a protocol without a fence (protocol: unfenced)',
    },
  );
}

function planStep(step: Step, leaseMs: number, findFault: FindFault): PlannedStep {
  const { id, line } = step;
  const undo = step.kind === 'fault' ? findFault(step.fault)?.undo : undefined;
  return { id, line, text: stepText(step), span: spanText(step, leaseMs), undo };
}

function spanText(step: Step, leaseMs: number): string | undefined {
  if (step.kind === 'wait') return `within ${resolved(step.within, leaseMs)}`;
  if (step.kind === 'fault') return `at most ${resolved(step.lifetime, leaseMs)}`;
  if (step.kind !== 'acquire' || step.wait === undefined) return undefined;
  return `waits up to ${resolved(step.wait, leaseMs)}`;
}

function resolved(span: Parameters<typeof formatSpan>[0], leaseMs: number): string {
  return `${formatSpan(span)} = ${(spanMs(span, leaseMs) / 1000).toFixed(2)} s`;
}

/** Determines how a control's mutation is applied with this protocol. */
export function planControl({ mutate }: ControlSpec, protocol: LockProtocol): PlannedControl {
  if (mutate === noLockControl) return { mutate, how: 'statements', reason: undefined };
  if (brokenRule(mutate) !== undefined) return { mutate, how: 'resource', reason: undefined };
  if (workerMutationOf(mutate) !== undefined) return { mutate, how: 'worker', reason: undefined };
  const role = mutationRoles.find((known) => known === mutate);
  const mutation = role === undefined ? undefined : protocol.mutations[role];
  if (mutation === 'variant') return { mutate, how: 'protocol', reason: undefined };
  return { mutate, how: 'prevented', reason: mutation?.prevented ?? 'no such variant' };
}

/** Combines cell plans into a run plan. */
export function planRun(
  settings: Pick<RunPlan, 'shard' | 'seed' | 'repeat' | 'varySeed' | 'isCore'>,
  cells: readonly CellPlan[],
  notApplicable: readonly NotApplicable[] = [],
): RunPlan {
  const { seed, repeat, varySeed, shard, isCore } = settings;
  const what = {
    seed,
    repeat,
    ...(varySeed === true ? { varySeed } : {}),
    ...(shard && { shard }),
    cells,
  };
  const hashed = { ...what, cells: cells.filter(({ isSummary }) => isSummary !== true) };
  const hash = createHash('sha256').update(JSON.stringify(hashed)).digest('hex');
  return { schemaVersion: 1, hash, ...what, ...(isCore && { isCore }), notApplicable };
}

/** Returns the seed of a round. A single run with this seed reproduces the round. */
export function seedOfRound(
  { seed, varySeed }: Pick<RunPlan, 'seed' | 'varySeed'>,
  round: number,
): string {
  return varySeed === true && round > 1 ? `${seed}/${round}` : seed;
}
