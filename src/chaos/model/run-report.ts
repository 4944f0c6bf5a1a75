/**
 * The result of `fencepost run`, as rendered by reports and stored in `run.json`. Times are in
 * milliseconds since the execution began; 64-bit numbers are decimal strings.
 */
import type { Verdict } from './verdict.ts';
import type { RunEvent } from './run-event.ts';
import type { Sharded } from './shard.ts';
import type { ClusterReport, IsolationReport } from './cluster-report.ts';
import type { Provenance, TestedSource } from '../../base/domain/provenance.ts';
import type { SituationId, StatementReport, OrdersReport } from './sql-work.ts';
import type { ComposeReport } from './compose-report.ts';

/**
 * - `passed`: every invariant as expected, every fault proven, every control failed as expected
 * - `failed`: an invariant provably differed from its expected result
 * - `inconclusive`: a fault is not proven, something was not exercised, or evidence is missing
 */
export type RunOutcome = 'passed' | 'failed' | 'inconclusive' | 'interrupted' | 'unreachable';

/** Why a result is inconclusive. Documented in docs/reference/scenarios.md. */
export const reasonCodes = [
  'scheduler-lag',
  'clock-step',
  'lease-expired',
  'no-steady-state',
  'step-failed',
  'fault-not-proven',
  'proxy-bypassed',
  'worker-error',
  'not-exercised',
  'evidence-missing',
  'control-not-violated',
  'undo-failed',
  'ended-early',
  'not-started',
] as const;
export type ReasonCode = (typeof reasonCodes)[number];

/** An attempt that was discarded because of scheduler lag or a clock step. */
interface DiscardedAttempt {
  /** Holds its history; relative to the run's folder. */
  readonly folder: string;
  readonly reasons: readonly ReasonCode[];
  readonly problems: readonly string[];
}

export interface EvidenceReport {
  readonly source: string;
  readonly atMs?: number | undefined;
  readonly fact: string;
  readonly proves: string;
  readonly holds: boolean;
}

export interface StepReport {
  readonly id: string;
  readonly line: number;
  /** A description, such as `A closes o-42`. */
  readonly text: string;
  /** `mismatch`: the reply was not the expected one. `failed`: it could not be carried out. */
  readonly status: 'done' | 'mismatch' | 'failed' | 'not-reached';
  readonly atMs?: number | undefined;
  readonly note: string;
}

export interface FaultReport {
  readonly id: string;
  readonly fault: string;
  readonly target: string;
  readonly beganAtMs: number;
  readonly endedAtMs?: number | undefined;
  /** The fault began and ended, and all its evidence holds. */
  readonly proven: boolean;
  readonly isolation?: IsolationReport | undefined;
  readonly evidence: readonly EvidenceReport[];
}

export interface InvariantReport {
  /** `mutual-exclusion:service`, or the bare name. */
  readonly invariant: string;
  /** The time bound, if any, such as `lease + 2s`. */
  readonly bound?: string | undefined;
  readonly verdict: Verdict;
  readonly expected: Verdict;
  /** The scenario's reason for expecting a verdict other than `held`. */
  readonly because?: string | undefined;
  readonly reportOnly: boolean;
  /** `custom`: the user's own check. `added`: `core` added it to a file. Absent otherwise, and in older reports. */
  readonly origin?: 'custom' | 'added' | undefined;
  readonly exercised: number;
  readonly note: string;
  /** The fewest events that show the violation, by seq in history.jsonl and as readable lines. */
  readonly witness: readonly number[];
  readonly witnessLines: readonly string[];
  /** The first rows that violate an `sql` invariant. */
  readonly rows?: readonly Readonly<Record<string, string | null>>[] | undefined;
}

/** One execution of the steps: the unmodified scenario, or one of its controls. */
export interface ExecutionReport {
  /** `main`, or the control's mutation. */
  readonly arm: string;
  /** Folder of its files, relative to the run's. */
  readonly folder: string;
  readonly tookMs: number;
  readonly steps: readonly StepReport[];
  readonly faults: readonly FaultReport[];
  readonly invariants: readonly InvariantReport[];
  /** What reports show among the statements. */
  readonly events?: readonly RunEvent[] | undefined;
  /** Problems that weaken the result; empty for a pass. */
  readonly problems: readonly string[];
  /** The codes of `problems`. Absent in older reports. */
  readonly reasons?: readonly ReasonCode[] | undefined;
  /** Present if this execution is a retry. */
  readonly firstAttempt?: DiscardedAttempt | undefined;
  /** Why the execution ended early. Its partial history is not checked, so it has no invariants. */
  readonly cutShort?: string | undefined;
  /** The setting that refused a lock which the fault would have lost. The steps ended there. */
  readonly protection?: string | undefined;
  readonly schedulerLagMs: number;
  /** The size of a local clock step during the execution, if any. */
  readonly clockStepMs?: number | undefined;
  /** Operations that too few replicas confirmed in time. Undefined if none are required. */
  readonly shortfalls?: number | undefined;
  /** The user's own statements, in the order of their replies. */
  readonly statements?: readonly StatementReport[] | undefined;
  /** The grants under which they run. */
  readonly grants?: readonly Pick<StatementReport, 'worker' | 'fence'>[] | undefined;
  /** What would fix their violation. */
  readonly advice?: string | undefined;
}

export interface ControlReport {
  readonly mutate: string;
  /** `not-needed`: the user's statements violate nothing without the lock. */
  readonly result:
    | 'went-red'
    | 'not-needed'
    | 'stayed-green'
    | 'prevented'
    | 'not-run'
    | 'inconclusive';
  readonly note: string;
  readonly arm?: ExecutionReport | undefined;
  /** The invariants that held even with a statement dropped or repeated. */
  readonly neverFailed?: readonly string[] | undefined;
}

/** One scenario on one column of the matrix. */
export interface CellReport {
  readonly scenario: string;
  readonly title: string;
  /** Set if the steps were generated. */
  readonly situation?: SituationId | undefined;
  /** Set in the cell that stands for all orders of a fault, if they ran. */
  readonly orders?: OrdersReport | undefined;
  /** The `scenario` of that cell, if this is one of its orders. `main` then has the steps of its injection. */
  readonly replayOf?: string | undefined;
  /** Column: `redis`, `etcd`, … or a protocol id. */
  readonly column: string;
  readonly protocol: string;
  /** Of its target. Absent in older reports. */
  readonly kind?: string | undefined;
  /** Its servers elect a leader, and have no primary. */
  readonly hasLeader?: boolean | undefined;
  /** Its servers do not replicate, and a majority of them grants the lock. */
  readonly isIndependent?: boolean | undefined;
  /** Without password. */
  readonly target: string;
  /** From 1; above 1 with `--repeat`. */
  readonly round: number;
  /** The seed that replays this round, if rounds have different seeds. */
  readonly seed?: string | undefined;
  readonly outcome: RunOutcome;
  readonly problems: readonly string[];
  /** Empty unless the outcome is `inconclusive`. Absent in older reports. */
  readonly reasons?: readonly ReasonCode[] | undefined;
  /** The code of the error that kept it from running, such as `lab-clock-unsupported`. */
  readonly errorCode?: string | undefined;
  readonly main?: ExecutionReport | undefined;
  readonly controls: readonly ControlReport[];
}

/** A scenario that does not apply to a column. */
export interface NotApplicable {
  readonly scenario: string;
  readonly title: string;
  readonly column: string;
  readonly reason: string;
  /** The user named it, and it lacked only an opt-in or a command. The run cannot pass. */
  readonly requested?: true | undefined;
  /** An opt-in or a command of the context would let it run. Older reports have it only for generated scenarios. */
  readonly lacksPermission?: boolean | undefined;
}

/** A file of a run as it was when the run ended. */
export interface RunFile {
  /** Relative to the run's folder. */
  readonly path: string;
  readonly bytes: number;
  readonly sha256: string;
}

export interface RunSeal {
  readonly files: readonly RunFile[];
  /** SHA-256 of `run.json` without its seal. */
  readonly report: string;
}

export type PlannedCell = Pick<CellReport, 'scenario' | 'title' | 'column' | 'protocol'>;

export interface RunReport extends Sharded<PlannedCell> {
  readonly schemaVersion: 1;
  readonly runId: string;
  readonly tool: string;
  /** ISO time by this machine's clock. */
  readonly startedAt: string;
  readonly tookMs: number;
  readonly seed: string;
  /** SHA-256 of the plan; equal for an equal scenario, seed and set of columns. */
  readonly planHash: string;
  /** Every scenario belongs to `core`. Absent in older reports. */
  readonly isCore?: true | undefined;
  /** `empty`: a shard that was assigned no work. */
  readonly outcome: RunOutcome | 'empty';
  readonly exitCode: number;
  readonly undoFailed: boolean;
  /** A custom worker ran with `--no-isolation`. */
  readonly lacksIsolation?: true | undefined;
  /** Present if faults acted on the user's servers. */
  readonly cluster?: ClusterReport | undefined;
  /** Absent in older reports. */
  readonly deployment?: Provenance | undefined;
  /** Present with `--compose`. */
  readonly compose?: ComposeReport | undefined;
  readonly cells: readonly CellReport[];
  readonly notApplicable: readonly NotApplicable[];
  /** The files of each scenario that has the user's own statements or worker, by its name. */
  readonly sources?: Readonly<Record<string, TestedSource>> | undefined;
  /** Set once the run is saved. */
  readonly seal?: RunSeal | undefined;
}
