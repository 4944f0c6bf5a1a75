/** One trial: the steps that all faults share, the check of their evidence, and the report. */
import { setTimeout as sleep } from 'node:timers/promises';
import {
  pointText,
  trialId,
  type Expiry,
  type InstanceName,
  type PausePoint,
  type TrialEvent,
  type TrialReport,
  type TrialSpec,
  type Violation,
} from '../domain/run/app-report.ts';
import type { Evidence } from '../domain/lock/evidence.ts';
import type { Baseline } from './baseline.ts';
import type { TestContext } from './context.ts';
import { Execution } from './execution.ts';
import { Inconclusive, RowLocked } from './inconclusive.ts';
import type { TrialRules } from './instance/gate.ts';
import type { Instance } from './instance/instance.ts';
import { checkFinalState, checkInvariants } from './invariants.ts';
import { selectPoints } from './points.ts';
import { trialEvents } from './trial-events.ts';

export interface TrialPlan extends TrialSpec {
  readonly naturalExpiry: boolean;
  /** Starts B together with A, and holds its traffic until the takeover. */
  readonly standby?: boolean;
}

export interface TrialResult {
  readonly report: TrialReport;
  /** The points that B reached between its takeover and A's resumption. */
  readonly pointsOfB: readonly PausePoint[];
}

export type Verdict = Pick<TrialReport, 'outcome' | 'note' | 'problem'>;

/** A program may compare the expiry of a lease row in whole seconds. */
const rowPrecisionMs = 1000;

/** A fault usually calls `startA`, `reach`, `runToPoint`, `endLease`, `takeOver` and `finish`. */
export class Trial {
  readonly context: TestContext;
  readonly baseline: Baseline;
  readonly plan: TrialPlan;
  readonly execution: Execution;
  /** Shows that the fault took effect. */
  readonly evidence: Evidence[] = [];
  /** The records that A held when it reached the point. */
  records: readonly string[] = [];
  /** B acquired one of them. */
  takeover = false;
  /** What B was waiting for at the end of `takeOver`. */
  blocked: string | undefined;
  /** A's lease could not be ended, because a transaction locked its row. */
  rowLocked = false;
  readonly #steps: TrialEvent[] = [];
  readonly #violations: Violation[] = [];
  #reached = false;
  #expiry: Expiry = 'none';
  #pointsOfB: readonly PausePoint[] = [];

  constructor(context: TestContext, baseline: Baseline, plan: TrialPlan) {
    this.context = context;
    this.baseline = baseline;
    this.plan = plan;
    // CI artifact stores reject a colon in a file name.
    const name = trialId(plan).replaceAll(':', '-');
    this.execution = new Execution(
      context,
      baseline,
      `trials/${name}${plan.naturalExpiry ? '-natural' : ''}`,
    );
  }

  async run(inject: (trial: Trial) => Promise<Verdict>): Promise<TrialResult> {
    const startedMs = performance.now();
    try {
      await this.execution.setUp();
      const verdict = await this.#verdict(inject);
      return { report: await this.#report(verdict, startedMs), pointsOfB: this.#pointsOfB };
    } finally {
      await this.execution.close(this.baseline.scope);
    }
  }

  /** @param rules one of them calls `reach` */
  startA(rules: TrialRules): Promise<Instance> {
    return this.execution.start('A', rules);
  }

  get reached(): boolean {
    return this.#reached;
  }

  /** Records that A has reached the point, with the event that describes it. */
  reach(kind: TrialEvent['kind'], text: string): void {
    this.#reached = true;
    this.records = this.execution.tracker.heldBy('A').map(({ record }) => record);
    this.step('A', kind, text);
  }

  /** @returns false if A finished without reaching the point */
  async runToPoint(a: Instance): Promise<boolean> {
    const { execution } = this;
    if (this.plan.standby === true) await this.#startB();
    if (await execution.waitFor(() => this.#reached || execution.completion.isFinished(a)))
      return this.#reached;
    throw execution.timedOut(a);
  }

  /**
   * Ends A's lease, or waits until it expires.
   * @param situation completes "the lock had no expiry when A"
   * @returns false if it can never expire, which is a violation
   */
  async endLease(situation: string, natural = false): Promise<boolean> {
    const { tracker } = this.execution;
    await tracker.refresh();
    if (tracker.checkExpiry('A', situation)) return false;
    const shortened = !natural && (await this.shortenLease());
    if (this.rowLocked) return true;
    if (this.#expiry === 'none') this.#expiry = 'natural';
    await this.execution.waitForExpiry('A', this.records);
    if (!shortened && this.context.environment.lock.store.tables) await sleep(rowPrecisionMs);
    this.step('A', 'expire', shortened ? 'shortened' : 'natural');
    return true;
  }

  /** Ends A's lease on the server, if the plan allows it. @returns whether it did */
  async shortenLease(): Promise<boolean> {
    if (this.plan.naturalExpiry) return false;
    // Deleting a lock that clients expire would skip the program's own takeover code.
    const shortened = await this.execution.tracker
      .endLeases('A', ({ expiry }) => expiry === 'server')
      .catch((error: unknown) => {
        if (!(error instanceof RowLocked)) throw error;
        this.rowLocked = true;
        return false;
      });
    if (shortened) this.#expiry = 'shortened';
    return shortened;
  }

  /**
   * Runs B until it has finished, is blocked or is held, and checks the `during` invariants.
   * B proceeds only now, because a program that tries once would give up while A holds the lock.
   */
  async takeOver(a: Instance): Promise<Instance> {
    const { pair } = this.plan;
    const b = this.execution.instances[1] ?? (await this.#startB());
    b.gate.activate();
    this.blocked = await this.runUntilStuck(b, a, () => b.gate.held !== undefined);
    if (pair !== undefined && b.gate.held !== undefined) this.step('B', 'hold', pointText(pair));
    else b.gate.release();
    this.#noteTakeover(b);
    this.#violations.push(...(await checkInvariants(this.context, 'during')));
    return b;
  }

  /** Waits until the instance has finished, is held or is blocked. @returns what blocks it */
  async runUntilStuck(
    instance: Instance,
    other: Instance,
    isHeld = (): boolean => false,
  ): Promise<string | undefined> {
    const { completion } = this.execution;
    let blocked: string | undefined;
    const stuck = await this.execution.waitFor(async () => {
      if (isHeld() || completion.isFinished(instance)) return true;
      blocked = await completion.blockedOn(instance, other);
      return blocked !== undefined;
    });
    if (!stuck) throw this.execution.timedOut(instance);
    if (blocked !== undefined) this.step(instance.name, 'blocked', blocked);
    return blocked;
  }

  /** Resumes a held B once A can go no further, waits for both, and checks the invariants. */
  async finish(): Promise<void> {
    const { context, execution, baseline } = this;
    const [a, b] = execution.instances;
    if (a !== undefined && b?.gate.held !== undefined) {
      await this.runUntilStuck(a, b);
      this.step('B', 'resume', '');
      b.gate.release();
    }
    await execution.finish();
    this.#violations.push(...(await checkFinalState(context, execution, baseline.faultFree)));
  }

  step(instance: InstanceName, kind: TrialEvent['kind'], text: string): void {
    this.#steps.push({ atMs: performance.now(), instance, kind, text });
  }

  /** @throws {Inconclusive} there is no evidence, or some of it does not hold */
  requireProof(hint?: string): void {
    const missing = this.evidence.find(({ holds }) => !holds);
    if (missing === undefined && this.evidence.length > 0) return;
    throw new Inconclusive(
      'fault-not-proven',
      `cannot confirm that the fault ${this.plan.fault} took effect: ${missing?.fact ?? 'there is no evidence'}`,
      hint,
    );
  }

  async #verdict(inject: (trial: Trial) => Promise<Verdict>): Promise<Verdict> {
    try {
      const verdict = await inject(this);
      if (verdict.outcome === 'passed') this.requireProof();
      return verdict;
    } catch (error) {
      if (!(error instanceof Inconclusive)) throw error;
      return { outcome: 'inconclusive', problem: error.problem };
    }
  }

  #startB(): Promise<Instance> {
    return this.execution.start('B', { holdAt: this.plan.pair?.id, standby: true });
  }

  #noteTakeover(b: Instance): void {
    const grant = this.execution.tracker
      .grantsOf('B')
      .find(({ record }) => this.records.includes(record));
    if (grant === undefined) return;
    this.takeover = true;
    const section = b.gate.trace.exchanges.filter(
      ({ arrivedMs, signature }) =>
        arrivedMs >= grant.fromMs &&
        arrivedMs <= (grant.toMs ?? Infinity) &&
        !this.baseline.background.has(signature),
    );
    this.#pointsOfB = selectPoints([section]).points;
  }

  async #report(verdict: Verdict, startedMs: number): Promise<TrialReport> {
    const { execution, plan } = this;
    const { fault, point, timing, pair } = plan;
    const all = [...this.#violations, ...execution.tracker.violations];
    const violations = all.filter(
      (one) => all.find(({ invariant }) => invariant === one.invariant) === one,
    );
    return {
      id: trialId(plan),
      fault,
      point,
      timing,
      pair,
      ...(violations.length > 0 ? { outcome: 'violated' } : verdict),
      expiry: this.#expiry,
      takeover: this.takeover,
      delivered: execution.instances[0]?.gate.delivered === true,
      blocked: this.blocked,
      violations,
      evidence: this.evidence.map(({ source, fact, holds }) => ({ source, fact, holds })),
      events: trialEvents(
        execution,
        this.#steps,
        this.baseline.background,
        this.context.environment.lock.store,
      ),
      instances: await execution.stop(),
      tookMs: Math.round(performance.now() - startedMs),
    };
  }
}
