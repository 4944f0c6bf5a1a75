/** The executor of a trial. It also knows the baseline, and keeps what the actions in `apply.ts` have done. */
import type { UsualRequests } from './at-most-once.ts';
import type { ProgramFacts } from '../strategies/strategy.ts';
import type { Basis, SerialRuns } from './serial-runs.ts';
import { expectedError, InternalError } from '../../base/domain/errors.ts';
import type { Evidence } from '../../base/domain/evidence.ts';
import type { AppFaultName } from '../../chaos/model/app-faults.ts';
import type { Expiry, InstanceName, TrialEvent } from '../../chaos/model/app-report.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { Instance } from '../instance/instance.ts';
import { profileFor } from '../instance/profile.ts';
import type { Exchange } from '../traffic/trace.ts';
import type { InstanceGrant, LockScope } from '../lock/grant.ts';
import { Executor, type ProcessPool } from './executor.ts';
import type { Violation } from '../../chaos/model/violation.ts';
import type { Action } from '../record/action.ts';
import type { CellEncoder } from '../record/cells.ts';
import type { LockObservation } from '../record/observation.ts';
import type { RunResult } from '../record/result.ts';
import type { TrialFacts } from '../record/trial.ts';
import type { BlockedBy, TrialState } from '../strategies/state.ts';
import type { TakeoverTimes } from './takeover.ts';
import type { ActiveFault } from '../../chaos/server-faults/fault.ts';
import type { HeldMessage } from '../instance/held-message.ts';

/** What the engine needs from the runs without a fault. */
export interface UsualBehavior extends ProgramFacts, UsualRequests {
  readonly scope: LockScope;
  /** The signatures of background traffic, which a service sends even without work: start-up, polls and heartbeats. */
  readonly background: ReadonlySet<string>;
  /** The signatures of the background traffic that recurs. */
  readonly timers: ReadonlySet<string>;
  /** Reads that follow a timer: their descriptions, by signature. */
  readonly backgroundReads: ReadonlyMap<string, string>;
  readonly serialRuns: SerialRuns;
  /** The causes of damage, and a mutual wait, that have lasted in a trial. No later trial waits for them to end. */
  readonly lastingCauses: Set<string>;
}

export interface Vacancy {
  readonly owner: InstanceName;
  /** Completes "the lock had no expiry when A". */
  readonly situation: string;
  /** When the leases would have ended on their own. */
  readonly dueMs: number;
}

export interface TrialSettings {
  readonly pool?: ProcessPool | undefined;
  readonly naturalExpiry: boolean;
  readonly takeovers: TakeoverTimes;
  /** It has new processes, and even a known path gets the full wait. */
  readonly isFresh?: boolean;
  /** It gets the full wait, whatever its processes. */
  readonly waitsInFull?: boolean;
  /** No trial can wait for it. The invariants are then also checked between the delivery of A's request and A's next step. */
  readonly isLeaseTooLong?: boolean;
  /** Awaits the end of a real pause, during which the trial needs no processor. */
  readonly pause?: ((wait: Promise<void>) => Promise<void>) | undefined;
}

export class TrialExecutor extends Executor {
  readonly baseline: UsualBehavior;
  readonly fault: AppFaultName;
  readonly settings: TrialSettings;
  /** The serial runs with which it is compared. */
  basis: Basis;
  readonly encoder: CellEncoder;
  /** The signatures of the data requests that the baseline sends only under the lock. */
  readonly guarded: ReadonlySet<string>;

  readonly schedule: Action[] = [];
  /** With times from `performance.now()`. */
  readonly events: TrialEvent[] = [];
  /** Shows that the fault took effect. */
  readonly evidence: Evidence[] = [];
  /** The built-in invariants that an action has put to the test. */
  readonly checked = new Set<string>();
  /** The process of each actor. Both may have the same one. */
  readonly actors = new Map<InstanceName, Instance>();
  /** Numbers the distinct values of lock requests, so that they can be compared without being saved. */
  readonly valueNumbers = new Map<string, number>();

  // Set by the faults.
  /** Each function ends a lasting fault. */
  readonly undo: Partial<Record<'pause' | 'cut' | 'enqueue', () => Promise<unknown>>> = {};
  /** A lasting fault on the lock servers. */
  serverFault: ActiveFault | undefined;
  /** The records that A held when the fault began. */
  contested: readonly string[] = [];
  isTrapped = false;
  expiry: Expiry = 'none';
  /** The length that a real pause will have. */
  plannedPauseMs: number | undefined;
  /** The length of a real pause. */
  pausedMs: number | undefined;
  /** Set once A has lost them, or has stopped while they had no expiry. */
  vacancy: Vacancy | undefined;
  unexpired: TrialState['unexpired'];

  // Set by `wait`.
  readonly obstacles = new Map<InstanceName, BlockedBy | undefined>();
  readonly notedHolds = new Set<HeldMessage>();
  timedOut = false;
  /** When the current wait last read the lock. */
  lockReadMs = 0;
  /** An instance has waited for something that no server reports, or its turn was cut short. */
  hasUnexplainedWait = false;
  /** Set once fencepost has renewed a lease. Its holder does not know that, and may think that it is too late after this time. */
  overdueMs: number | undefined;
  /** The turn of this instance ended while it was still running. */
  starved: InstanceName | undefined;
  /** Both instances wait for each other. If that lasts, it is a deadlock. */
  mutualWait:
    | { readonly awaited: Record<InstanceName, string>; readonly sinceMs: number }
    | undefined;
  /** One that was real, but that has not lasted. */
  endedMutualWait: LockObservation<'mutual-wait'> | undefined;
  deadlock: LockObservation<'mutual-wait' | 'stuck-queue'> | undefined;
  instanceEnds: TrialFacts['instances'];

  // Set by `check` and `rerun`.
  /** The SQL invariants whose tables it did not write. */
  unwritten: readonly string[] = [];
  readonly violations: Record<'during' | 'beforeResume' | 'after', readonly Violation[]> = {
    during: [],
    beforeResume: [],
    after: [],
  };
  /** `violations.after` is from a check of the finished work. */
  hasFinalCheck = false;
  /** What B was waiting for at the `during` check. */
  blocked: string | undefined;
  /** When B had acquired a contested record, as of that check. */
  takeoverMs: number | undefined;
  disturbance: TrialFacts['disturbance'];
  result: RunResult | undefined;
  /** The instances whose callers would run them again. */
  gaveUp: readonly InstanceName[] = [];
  readonly reruns: TrialFacts['reruns'][number][] = [];

  constructor(
    testbed: Testbed,
    baseline: UsualBehavior,
    settings: TrialSettings & { readonly fault: AppFaultName; readonly folder: string },
  ) {
    super(testbed, baseline, settings.folder, settings.pool);
    this.baseline = baseline;
    this.fault = settings.fault;
    this.settings = settings;
    this.basis = baseline.serialRuns.basis;
    this.encoder = baseline.serialRuns.newEncoder();
    this.guarded = baseline.guarded ?? new Set();
    this.completion.waitsInFull = settings.isFresh === true || settings.waitsInFull === true;
    this.completion.watch.isFaultFree = settings.fault === 'overlap';
    // A worker may first run other jobs, such as the one that recovers stalled jobs.
    this.completion.watch.needsMoreRounds = (name) =>
      name === 'B' && this.isQueue && this.vacancy?.owner === 'A' && !this.takeover;
  }

  /** The servers come first, because one that returns can bring a lock back. Their driver keeps a failure, which ends the test. */
  override async close(): Promise<void> {
    if (this.fault === 'partition') await this.serverFault?.end().catch(() => undefined);
    const { servers, outage } = this.testbed;
    if (outage.active === undefined) await servers?.restore().catch(expectedError);
    await super.close();
  }

  /** The program polls without work, or its requests do not name the record that they take. */
  get isQueue(): boolean {
    const { background, scope } = this.baseline;
    return (
      background.size > 0 || scope.undeclared === true || this.testbed.store.tables !== undefined
    );
  }

  /** The text of a cell of this trial or of a serial run, without credentials. */
  reveal(cell: string): string | undefined {
    const { baseline, testbed } = this;
    const text = this.encoder.texts.get(cell) ?? baseline.serialRuns.encoder.texts.get(cell);
    return text && testbed.redact(text);
  }

  instance(name: InstanceName): Instance {
    const instance = this.actors.get(name);
    if (instance !== undefined) return instance;
    throw new InternalError(`instance ${name} was not started`, { code: 'bug' });
  }

  get sharesProcess(): boolean {
    return this.actors.get('B')?.name === 'A';
  }

  isHeld(name: InstanceName): boolean {
    const instance = this.actors.get(name);
    return instance?.name === name && instance.valve.isHolding;
  }

  isFinished(name: InstanceName): boolean {
    const instance = this.actors.get(name);
    if (instance === undefined || this.isHeld(name)) return false;
    const { completion } = this;
    return instance.valve.isHolding && !instance.program.closed
      ? completion.isSecondFinished(instance)
      : completion.isFinished(instance);
  }

  exchangesOf(name: InstanceName): readonly Exchange[] {
    return this.actors.get(name)?.valve.trace.exchanges.filter(({ actor }) => actor === name) ?? [];
  }

  heldBy(name: InstanceName): readonly InstanceGrant[] {
    return this.tracker.grantsToActor(name).filter(({ toMs }) => toMs === undefined);
  }

  /** Whether a request may be an attempt to get a contested record. */
  contests({ actor, signature, request, tableUse }: Exchange): boolean {
    if (tableUse !== undefined && (tableUse.namesLease || tableUse.callsLock)) return true;
    const { scope, profile } = this.baseline;
    // The request of a queue does not name the job that it takes.
    const isBlind = scope.undeclared === true || tableUse !== undefined;
    if (isBlind && profileFor(profile, actor).acquires.includes(signature)) return true;
    return request.records?.some((record) => this.contested.includes(record)) === true;
  }

  /** The first grant of a contested record to B. */
  get takeover(): InstanceGrant | undefined {
    return this.tracker.grantsOf('B').find(({ record }) => this.contested.includes(record));
  }

  /** Records what has been seen of a fault. */
  addEvidence(proves: string, holds: boolean, fact: string, source = 'proxies'): void {
    this.evidence.push({ source, fact, proves, holds });
  }

  addEvent(instance: InstanceName, kind: TrialEvent['kind'], text: string): void {
    this.events.push({ atMs: performance.now(), instance, kind, text });
  }

  /** A fault at a breakpoint takes the place of the hold in the record. */
  addFault(instance: InstanceName, kind: TrialEvent['kind'], text: string): void {
    const last = this.events.findLast((event) => event.instance === instance);
    if (last?.kind === 'hold') this.events.splice(this.events.indexOf(last), 1);
    this.addEvent(instance, kind, text);
  }
}
