/** What a fault implements. A strategy is pure: it yields actions, and receives the state after each. */
import type { OperationPair } from '../../chaos/model/operation-pairs.ts';
import type { Tolerance } from '../verdict/tolerance.ts';
import type { Interleaving } from '../traffic/interleaving.ts';
import type { ScheduleEnding } from '../record/trial.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import type { PausePoint, TrialReport, TrialSpec } from '../../chaos/model/app-report.ts';
import type { TrialObservation } from '../record/observation.ts';
import type { Action } from '../record/action.ts';
import type { TrialState } from './state.ts';
import type { TimingProfile } from '../instance/profile.ts';
import type { UnitTraits } from '../unit/unit.ts';

export type Script<Result = TrialState> = Generator<Action, Result, TrialState>;

/** What the baselines found out about the program. */
export interface ProgramFacts {
  readonly profile: TimingProfile;
  /** Empty if no lock was recognized. */
  readonly lockNames: readonly string[];
  /** The requests under the lock. */
  readonly points: readonly PausePoint[];
  /** The signatures of the data requests that it sends only under the lock. */
  readonly guarded?: ReadonlySet<string>;
  /** All requests of the work. */
  readonly anyPoints: readonly PausePoint[];
  /** The points of both kinds that every run reached alike. A trial must reach them too. */
  readonly stable: readonly PausePoint[];
  /** The first request that took the lock. Only its reply comes under the lock. */
  readonly acquirePoints: readonly PausePoint[];
  /** The first renewal of an etcd lease or a ZooKeeper session. */
  readonly keepalivePoints: readonly PausePoint[];
  readonly unit: UnitTraits;
  /** An invariant holds after A alone, and fails once B has run after it. */
  readonly failsInSequence?: boolean;
  /** One process can do the work of both instances. */
  readonly canShareProcess: boolean;
  /** It must, because the service has one replica. */
  readonly mustShareProcess?: boolean;
  /** The test can show what a process keeps in its memory, so the moment of each reply matters. */
  readonly checksMemory?: boolean;
  /** Its lock servers grant a lock only with a majority. */
  readonly needsQuorum?: boolean;
  /** The signatures of the requests that wait for replicas. */
  readonly replicaWaits?: readonly string[];
  /** It waits for replicas, and so may never begin its work with a lock that they lack. */
  readonly needsReplicatedFailover?: boolean;
  /** Those that the user asked for by name. */
  readonly namedFaults?: readonly string[];
  /** fencepost can add a waiter to the queue of its lock. */
  readonly canEnqueue?: boolean;
  readonly operations?: OperationPair | undefined;
  /** The signatures of what only a leader does, again and again. */
  readonly leaderWork: readonly string[];
  /** The longest wait for an instance to do that after a fault. */
  readonly recoveryMs: number;
  readonly timeoutMs: number;
  /** `app.takeover`. */
  readonly takeoverMs?: number | undefined;
  /** `app.maxPause`. */
  readonly maxPauseMs?: number | undefined;
  /** `lock.waitTimeout`. */
  readonly waitTimeoutMs?: number | undefined;
  /** `lock.releaseWithin`, or else `lock.maxLease`. */
  readonly maxLeftBehindMs?: number | undefined;
  /** The longest lease that the first `slow-holder` trial outwaits by default, if that is more than usual. */
  readonly maxRenewalLeaseMs?: number | undefined;
}

export type Place = Omit<TrialSpec, 'fault'>;

export interface StrategyResult extends ScheduleEnding {
  /** In addition to that of the actions. A trial passes only with evidence, all of which holds. */
  readonly evidence?: readonly Evidence[];
  readonly observation?: TrialObservation | undefined;
  readonly exercised?: readonly string[];
  /** The points at which a pair could hold the instance that ran second. */
  readonly pairs?: readonly PausePoint[];
  /**
   * Set if the fault itself stopped A before its point: the signatures of all that A sent. Another trial
   * of the fault takes the same steps until its own point, so it cannot reach any other request.
   */
  readonly reachable?: readonly string[];
  /** The faults at the requests of the lock client that this trial has shown. */
  readonly targets?: readonly Pick<TrialSpec, 'variant' | 'target'>[];
  readonly renewal?: TrialReport['renewal'];
  /** It ended with a problem that does not prevent a pass by itself. */
  readonly dropped?: true;
  /** Its ordering can occur, but did not take place. Without another attempt that works, the test cannot pass. */
  readonly unplanned?: boolean;
  /** What to do if no attempt goes as planned, where the cause is known. */
  readonly hint?: string | undefined;
  /** B met a busy lock. It was still waiting, or gave up and then did or did not use any data. */
  readonly busy?: 'waited' | 'used-data' | 'left' | undefined;
  /** Whether B waited for the recognized lock. Undefined if the trial does not show that. */
  readonly waits?: boolean | undefined;
}

export interface FinishedTrial {
  /** The server refused a renewal. */
  readonly lostRenewal?: boolean;
  readonly report: TrialReport;
  readonly outcome: StrategyResult;
  /** A reused process did not behave as a new one does, so the trial does not count. */
  readonly keptState?: boolean;
  /** It ended without the full wait, on a known path. */
  readonly skippedWait?: boolean;
  /** It showed requests after an answer, for which no earlier run waited. */
  readonly foundLateWork?: boolean;
  /** Equal for two trials of a situation in which the instances did the same. */
  readonly course?: string | undefined;
  /** Set if other schedules may be skipped because they are equivalent to it. */
  readonly interleaving?: Interleaving | undefined;
  readonly tolerance?: Tolerance | undefined;
}

export interface Strategy {
  /** Each item is one trial. */
  plan(program: ProgramFacts): readonly Place[];
  /** The trials that the results so far call for. It is asked until it returns no new ones. */
  followUps?(finished: readonly FinishedTrial[]): readonly TrialSpec[];
  /** Another follow-up that sends the work in the same order. If that one is judged, this one need not run. */
  readonly standInFor?: (plan: TrialSpec, program: ProgramFacts) => TrialSpec | undefined;
  /** After a takeover, B is expected at every point under the lock. */
  readonly pairsAtEveryPoint?: true;
  /** @throws {Inconclusive} */
  run(plan: TrialSpec, program: ProgramFacts): Script<StrategyResult>;
  /** For a violation whose cause the record does not show, without a final period. */
  readonly fix: string;
}
