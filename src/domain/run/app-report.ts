/** The result of `fencepost test`, as stored in `run.json`. It holds no request values. */
import type { AppFaultName, SkippedFault } from './app-faults.ts';
import type { Sharded, ShardProblem } from './shard.ts';

export type InstanceName = 'A' | 'B';

/** The channel of the lock service. Every other channel has the name of its dependency. */
export const lockChannel = 'lock';

/** Checked in every trial. */
export const builtInInvariants = [
  'no-foreign-release',
  'no-foreign-renewal',
  'lock-expires',
] as const;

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
  | 'pause-not-proven'
  | 'fault-not-proven'
  | 'lease-not-ended'
  | 'no-takeover'
  | 'not-delivered'
  | 'shortened-lease-only'
  | 'unknown-trial'
  | 'service-failed'
  | 'timeout'
  | ShardProblem['code']
  | 'not-finished';

export interface AppProblem {
  readonly code: ProblemCode;
  readonly message: string;
  readonly hint?: string | undefined;
}

/** What a request did to the sender's own lock. */
export type LockEffect = 'acquire' | 'renew' | 'release';

/** A request before which an instance can be stopped. */
export interface PausePoint {
  /** Such as `db:3fa2`, or `db:3fa2.2` for the second occurrence. */
  readonly id: string;
  readonly channel: string;
  readonly request: string;
  /** Counted from 1 while the lock is held. */
  readonly occurrence: number;
  readonly writes: boolean;
  readonly lockEffect?: LockEffect | undefined;
}

export interface TrialEvent {
  /** Since the start of the trial. */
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
  readonly channel?: string;
  readonly writes?: boolean;
  /** Absent if the request was not answered. */
  readonly reply?: string | undefined;
  readonly rejected?: boolean;
}

export interface Violation {
  readonly invariant: string;
  readonly kind: 'sql' | 'command' | 'http' | 'at-most-once' | 'lock';
  readonly detail: string;
  /** The first rows that an SQL invariant returned. */
  readonly rows?: readonly Readonly<Record<string, string | null>>[];
}

export interface InstanceReport {
  readonly name: InstanceName;
  /** Such as `exit code 1`. It does not affect the outcome. */
  readonly ended: string;
  /** Its standard output and error, relative to the run folder. */
  readonly log: string;
}

/** `none`: the trial did not end a lease. */
export type Expiry = 'shortened' | 'natural' | 'none';

/** A fault, and where it is injected. */
export interface TrialSpec {
  readonly fault: AppFaultName;
  readonly point: PausePoint;
  /** Set by a fault that can be injected on either side of a request. */
  readonly timing?: 'before' | 'after' | undefined;
  /** In a pair: where B is held while A resumes. */
  readonly pair?: PausePoint | undefined;
}

export interface TrialReport extends TrialSpec {
  /** The value for `--only`. */
  readonly id: string;
  /** `not-reached` and `not-delivered` did not test the point, and `note` gives the reason. */
  readonly outcome: 'passed' | 'violated' | 'inconclusive' | 'not-reached' | 'not-delivered';
  readonly note?: string | undefined;
  readonly problem?: AppProblem | undefined;
  readonly expiry: Expiry;
  readonly takeover: boolean;
  /** Whether the server answered A's held request. */
  readonly delivered: boolean;
  /** What B was waiting for when A resumed. */
  readonly blocked?: string | undefined;
  readonly violations: readonly Violation[];
  readonly evidence: readonly {
    readonly source: string;
    readonly fact: string;
    readonly holds: boolean;
  }[];
  readonly events: readonly TrialEvent[];
  readonly instances: readonly InstanceReport[];
  readonly tookMs: number;
}

/** The best evidence for one invariant that one fault violated. */
export interface Finding extends Violation {
  readonly fault: AppFaultName;
  readonly trial: string;
  readonly expiry: Expiry;
  /** False if it was seen only with a shortened lease. */
  readonly confirmed: boolean;
  readonly interleaving: readonly string[];
  readonly fix: string;
  readonly replay: string;
}

/** How a test was started. */
export interface TestOrigin {
  /** The application file, unless it is the default one. */
  readonly file?: string | undefined;
  /** Whether the program ships with fencepost. */
  readonly example: boolean;
  readonly only?: string | undefined;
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
  };
  readonly invariants: readonly string[];
  /** The faults that were selected and apply. */
  readonly faults: readonly AppFaultName[];
  readonly skippedFaults: readonly SkippedFault[];
  readonly points: readonly PausePoint[];
  /** The trials of those faults, without pairs and before any limit. */
  readonly planned: readonly TrialSpec[];
  /** Reads that follow a timer rather than the work. They are not pause points. */
  readonly background: readonly string[];
  readonly trials: readonly TrialReport[];
  /** Violating trials, repeated with natural expiry. */
  readonly confirmations: readonly TrialReport[];
  readonly findings: readonly Finding[];
  readonly problems: readonly AppProblem[];
  readonly notCovered: readonly string[];
}

export function trialId({ fault, point, timing, pair }: TrialSpec): string {
  return `${fault}:${point.id}${timing === 'after' ? ':after' : ''}${pair === undefined ? '' : `+${pair.id}`}`;
}

/** Describes where a fault is injected. */
export function placeText({ point, timing }: Pick<TrialSpec, 'point' | 'timing'>): string {
  return timing === undefined ? pointText(point) : `${timing} ${pointText(point)}`;
}

/** Describes the request of a point. */
export function pointText({ request, occurrence, lockEffect }: PausePoint): string {
  const text = lockEffect === undefined ? request : `${lockEffect} (${request})`;
  return occurrence > 1 ? `#${occurrence} ${text}` : text;
}
