/** The result of `fencepost test`, as stored in `run.json`. It holds no request values. */
import type { OperationPair, PairReport } from './operation-pairs.ts';
import type { AppFaultName, SkippedFault, TrialVariant } from './app-faults.ts';
import type { Sharded, ShardProblem } from './shard.ts';
import type { CodeFrame, Violation, ViolationCause, LockAnswers, Renewal } from './violation.ts';
import type { ClusterReport, IsolationReport } from './cluster-report.ts';
import type { Provenance, TestOrigin } from '../../base/domain/provenance.ts';
import type { FaultNeed } from '../fault-table/traits.ts';
import type { TestGap } from './test-gaps.ts';
import type { EquivalentTrials, TestProgress, TestScope } from './test-progress.ts';
import type { TimeRange } from '../../base/domain/duration.ts';

export type InstanceName = 'A' | 'B';

/** The channel of the lock service. Every other channel has the name of its dependency. */
export const lockChannel = 'lock';

/** An application file cannot declare an invariant with one of these names. */
export const reservedInvariants = [
  'no-foreign-release',
  'no-foreign-renewal',
  'lock-expires',
] as const;

/** They compare what a lock client did with what the server had granted, and have the names that `run` uses. */
export const clientInvariants = [
  'no-effect-without-grant',
  'no-work-after-known-loss',
  'progress',
] as const;

export const builtInInvariants = [
  ...reservedInvariants,
  'no-deadlock',
  'lock-released',
  ...clientInvariants,
] as const;
export type BuiltInInvariant = (typeof builtInInvariants)[number];

/** Built in, but checked and listed only with `lock.mustRenew`. */
export const renewalInvariant = 'lock-renewed';

export function otherInstance(name: InstanceName): InstanceName {
  return name === 'A' ? 'B' : 'A';
}

/** Why a test or a trial is inconclusive. */
export type ProblemCode =
  | 'program-crashed'
  | 'lock-not-taken'
  | 'proxy-bypassed'
  | 'dependency-unused'
  | 'undecodable-traffic'
  | 'no-work'
  | 'state-not-reset'
  | 'setup-failed'
  | 'baseline-violation'
  | 'invariant-unchecked'
  | 'point-not-reached'
  | 'not-as-planned'
  | 'pause-not-proven'
  | 'pause-not-timed'
  | 'too-many-orderings'
  | 'fault-not-proven'
  | 'lease-not-ended'
  | 'no-takeover'
  | 'not-delivered'
  | 'shortened-lease-only'
  | 'not-permitted'
  | 'not-repeated'
  | 'not-drained'
  | 'unit-differs'
  | 'unknown-trial'
  | 'service-failed'
  | 'timeout'
  | ShardProblem['code']
  | 'not-finished';

export interface AppProblem {
  readonly code: ProblemCode;
  readonly message: string;
  /** The remedy. */
  readonly hint: string;
  /** Set if it affects only the results of these faults. */
  readonly faults?: readonly AppFaultName[];
  /** Like `not-finished`, it stopped the test, and casts no doubt on the earlier trials. */
  readonly endedTest?: true;
  /** Set if it leaves only this invariant untested, and casts no doubt on the others. */
  readonly invariant?: string;
}

/** What a request did to the sender's own lock. */
export type LockEffect = 'acquire' | 'renew' | 'release';

/** A request, or the commit of one, before which an instance can be stopped. */
export interface PausePoint {
  /** Such as `db:3fa2`, or `db:3fa2.2` for the second occurrence, or `db:3fa2:commit` for its commit. */
  readonly id: string;
  readonly channel: string;
  /** Shown in place of `channel`: `database`, if the lock's database gets a statement that is not for the lock. */
  readonly label?: string | undefined;
  readonly request: string;
  /** Counted from 1 while the lock is held or, with `anywhere`, from the start of the work. */
  readonly occurrence: number;
  /** The point does not depend on a lock. */
  readonly anywhere?: true;
  readonly writes: boolean;
  /** Absent if it only controls a transaction. A read that locks rows `writes`, but is still a read. */
  readonly dataUse?: 'read' | 'write' | undefined;
  /** It only begins a transaction, so holding an instance there equals holding it at the next request. */
  readonly begins?: true;
  /** It writes outside a transaction. Its commit is another point. */
  readonly commitsItself?: true;
  /** The server has executed the request, and has not yet committed it. */
  readonly isCommit?: true;
  readonly lockEffect?: LockEffect | undefined;
}

export interface TrialEvent {
  /** Set if a step of the trial's schedule shows it. */
  readonly id?: string | undefined;
  /** Since the start of the trial. For a request, the time at which it took effect. */
  readonly atMs: number;
  readonly instance: InstanceName;
  readonly kind:
    | 'request'
    | 'acquire'
    | 'release'
    | 'pause'
    | 'expire'
    | 'hold'
    | 'blocked'
    | 'resume'
    | 'fault';
  /** The request, the lock's name, or what the instance waits for. A `fault` has a phrase: `was killed`. */
  readonly text: string;
  /** It is a server fault, and `instance` only says whose lock it aimed at. */
  readonly isOnServers?: true | undefined;
  readonly channel?: string;
  readonly writes?: boolean;
  /** Absent if the request was not answered. */
  readonly reply?: string | undefined;
  readonly rejected?: boolean;
}

/** One line of a schedule. */
export interface ScheduleStep extends Pick<TrialEvent, 'instance' | 'text' | 'isOnServers'> {
  /** It is one of the steps that together cause the violation. */
  readonly conflict?: true;
  /** The `id` of its event. Absent if the line is folded. */
  readonly event?: string | undefined;
  /** The line stands for this many requests. */
  readonly folded?: number;
  /** For a request that conflicts: its ID as a point of its instance, such as `db:3fa2c1.2`. */
  readonly point?: string | undefined;
  /** The application's own code that sent it, the innermost frame first. */
  readonly frames?: readonly CodeFrame[] | undefined;
}

export interface InvariantVerdict {
  readonly invariant: string;
  readonly builtIn: boolean;
  /** The `serial` that fencepost added. It judges only the trials that satisfy the file's own invariants. */
  readonly isAdded?: boolean | undefined;
  readonly verdict: 'held' | 'violated' | 'not-exercised';
  /** The number of trials that exercised it. */
  readonly trials: number;
}

export interface InstanceReport {
  readonly name: InstanceName;
  /** Such as `exit code 1`. It does not affect the outcome. */
  readonly ended: string;
  /** Its standard output and error, relative to the run folder. */
  readonly log: string;
  /** Its process was started for an earlier run. */
  readonly reused?: true;
}

/**
 * - `natural`: the time of the lease had passed when B took over
 * - `session`: the lock has no lease, and its database session was ended
 * - `none`: the trial did not end a lease
 */
export type Expiry = 'shortened' | 'natural' | 'session' | 'none';

/** Why a trial with a shortened lease was not repeated with natural expiry. */
export type Unrepeated = 'long-lease' | 'unknown-lease' | 'deadline';

/** A fault, and where it is injected. */
export interface TrialSpec {
  /** Set if the file has `operations` or a second caller. */
  readonly operations?: OperationPair | undefined;
  readonly fault: AppFaultName;
  readonly point: PausePoint;
  /** Set by a fault that can be injected on either side of a request. */
  readonly timing?: 'before' | 'after' | undefined;
  /**
   * - `real-pause`: A stays paused in real time
   * - `same-process`: B is a second trigger to the process of A
   * - `gives-up`: A is held until B gives up waiting
   * - `expired`: A has lost its lease to B
   * - `replicated`: the primary dies after it has replicated A's lock
   * - `holder-…`, `waiter-…`: what happens to `target`
   * - the others: what happens to B under `waiter`
   */
  readonly variant?: TrialVariant | undefined;
  /** In a pair: where B is held while A resumes. Under `error`: where A is held while B runs. */
  readonly pair?: PausePoint | undefined;
  /** The request of the lock client that is delayed, fails or loses its reply. */
  readonly target?: PausePoint | undefined;
  /** Under `overlap`: A is held until B has done the work under the lock, or for this long. */
  readonly delayMs?: number | undefined;
}

export interface TrialReport extends TrialSpec {
  /** The value for `--only`. */
  readonly id: string;
  /** `not-reached` and `not-delivered` did not test the point, and `note` gives the reason. */
  readonly outcome: 'passed' | 'violated' | 'inconclusive' | 'not-reached' | 'not-delivered';
  readonly note?: string | undefined;
  readonly problem?: AppProblem | undefined;
  readonly expiry: Expiry;
  readonly unrepeated?: Unrepeated | undefined;
  /** The trial of another fault that showed the same violations at the same requests, with natural expiry. */
  readonly confirmedBy?: string | undefined;
  readonly isolation?: IsolationReport | undefined;
  readonly takeover: boolean;
  /** Whether the server answered A's held request. */
  readonly delivered: boolean;
  /** What A sent for its lost lock while B held it. Absent in older reports. */
  readonly lateEffects?: readonly LockEffect[] | undefined;
  /** What B was waiting for when A resumed. */
  readonly blocked?: string | undefined;
  readonly violations: readonly Violation[];
  /** The invariants that the trial could have violated. */
  readonly exercised?: readonly string[];
  /** The SQL invariants that it checked, but whose tables it did not write. */
  readonly unwritten?: readonly string[] | undefined;
  /** What it showed that violates no invariant of the file. */
  readonly warnings?: readonly string[] | undefined;
  /** How the lock client broke its contract, without any sign that the program depends on it. */
  readonly breaches?: readonly ViolationCause[] | undefined;
  /** Its fault applied to the program, but the trial went wrong, as after a timeout. */
  readonly dropped?: true | undefined;
  /** Set by a slow holder. */
  readonly renewal?: Renewal | undefined;
  /** How many earlier attempts could not prove the fault. */
  readonly unprovenAttempts?: number | undefined;
  /** The times between the attempts at a busy lock, and between renewals, if nothing failed. */
  readonly retryIntervals?: TimeRange | undefined;
  readonly renewalIntervals?: TimeRange | undefined;
  /** For how long A was held, if the schedule has a long delay. */
  readonly heldMs?: number | undefined;
  /** The length of its real pause. */
  readonly pausedMs?: number | undefined;
  /** It ran on temporary lock servers, in a test of the user's own. */
  readonly isInLab?: true | undefined;
  /** Set if there are violations: what they needed, and the schedule that led to them. */
  readonly need?: FaultNeed | undefined;
  readonly steps?: readonly ScheduleStep[] | undefined;
  /** Set if the trial was judged under another fault than the planned one. */
  readonly actualFault?: AppFaultName | undefined;
  /** The file with all actions and requests of the trial, relative to the run folder. */
  readonly record?: string;
  readonly evidence: readonly {
    readonly source: string;
    readonly fact: string;
    readonly holds: boolean;
  }[];
  readonly events: readonly TrialEvent[];
  /** The requests that only the record has: setup, timers and repetitions. */
  readonly omittedRequests?: number;
  readonly instances: readonly InstanceReport[];
  /** It reused a process, ran beside other trials or had added JVM options, so another trial is the evidence for its violations. */
  readonly shared?: true | undefined;
  /** Set if `checklist --collect` took its result from an earlier run of the same code. */
  readonly savedBy?: { readonly runId: string; readonly startedAt: string } | undefined;
  readonly tookMs: number;
}

/** The best evidence for one invariant that one fault violated. */
export interface Finding
  extends Violation, Pick<TrialReport, 'operations' | 'heldMs' | 'actualFault'> {
  readonly fault: AppFaultName;
  readonly trial: string;
  readonly expiry: Expiry;
  /** False if a shortened lease may have caused it. */
  readonly confirmed: boolean;
  readonly unrepeated?: Unrepeated | undefined;
  readonly need?: FaultNeed | undefined;
  readonly steps: readonly ScheduleStep[];
  readonly fix: string;
  /** No cause was found, so `fix` is only the usual advice for the fault. */
  readonly isFixGeneral?: boolean | undefined;
  readonly replay: string;
}

export interface TestedServer {
  /** That of the dependency, or `lock`. */
  readonly name: string;
  readonly product: string;
  /** Absent if the server does not report it. */
  readonly version?: string | undefined;
}

/** `shard.planned` holds the IDs of the trials that some shard must run. */
export interface AppReport extends Sharded<string> {
  readonly schemaVersion: 1;
  readonly kind: 'application';
  readonly runId: string;
  readonly tool: string;
  readonly name: string;
  readonly origin?: TestOrigin;
  readonly startedAt: string;
  readonly tookMs: number;
  /** `listed`: `--list` found the points and tested none. `empty`: a shard that tested nothing. */
  readonly outcome: 'passed' | 'violated' | 'inconclusive' | 'interrupted' | 'listed' | 'empty';
  readonly exitCode: number;
  readonly lock: {
    readonly system: string;
    readonly names: readonly string[];
    readonly leaseMs?: number | undefined;
    /** Without a fault. Absent if the program keeps its lock. */
    readonly holdMs?: number | undefined;
    /** Set if the lock can end, but has no lease of a known length. */
    readonly ends?: 'with-session' | 'unknown-lease' | undefined;
  };
  readonly invariants: readonly string[];
  readonly verdicts: readonly InvariantVerdict[];
  /** Set if a lock was recognized. Absent in older reports. */
  readonly answers?: LockAnswers | undefined;
  /** The faults that were selected and apply. */
  readonly faults: readonly AppFaultName[];
  readonly skippedFaults: readonly SkippedFault[];
  /** The requests under the lock. */
  readonly points: readonly PausePoint[];
  /** The trials of those faults, without pairs and before any limit. */
  readonly planned: readonly TrialSpec[];
  /** Reads that follow a timer rather than the work. They are not points. */
  readonly background: readonly string[];
  readonly trials: readonly TrialReport[];
  /** The `overlap` schedules that did not run, because they equal one that did. */
  readonly equivalent?: EquivalentTrials | undefined;
  /** Set if the file has `operations` or a second caller. */
  readonly operations?: readonly PairReport[] | undefined;
  /** Violating trials, repeated with natural expiry. */
  readonly confirmations: readonly TrialReport[];
  readonly findings: readonly Finding[];
  readonly problems: readonly AppProblem[];
  /** Absent in older reports. */
  readonly scope?: TestScope | undefined;
  readonly progress: TestProgress;
  /** What the test did not cover. */
  readonly gaps: readonly TestGap[];
  readonly servers?: readonly TestedServer[] | undefined;
  /** Absent in older reports. */
  readonly deployment?: Provenance | undefined;
  /** What this machine was unable to observe, if anything. */
  readonly notChecked?: readonly string[] | undefined;
  /** Present if faults acted on the user's servers. */
  readonly cluster?: ClusterReport | undefined;
  /** Why the test could not reuse processes or run trials side by side, and how to change that. */
  readonly speedHints?: readonly string[] | undefined;
  /** Why a finding has no `frames`, and how to get them. */
  readonly locationHint?: string | undefined;
}
