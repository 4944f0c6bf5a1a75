/** One trial: pause A at a point, end its lease, let B take over, resume A, and check the invariants. */
import {
  lockChannel,
  pointText,
  trialId,
  type Expiry,
  type InstanceName,
  type PausePoint,
  type TrialEvent,
  type TrialReport,
  type Violation,
} from '../../domain/run/app-report.ts';
import type { Evidence } from '../../domain/lock/evidence.ts';
import type { Baseline } from './baseline.ts';
import type { TestContext } from './context.ts';
import { Execution } from './execution.ts';
import { Inconclusive } from './inconclusive.ts';
import { databaseLock } from './instance/completion.ts';
import type { Instance } from './instance/instance.ts';
import { checkFinalState, checkInvariants } from './invariants.ts';
import { selectPoints } from './points.ts';
import { trialEvents } from './trial-events.ts';

export interface TrialPlan {
  readonly point: PausePoint;
  /** Where B is held while A resumes. */
  readonly pair?: PausePoint | undefined;
  readonly naturalExpiry: boolean;
  /** Starts B together with A, and holds its traffic until A's lease has ended. */
  readonly standby?: boolean;
}

export interface TrialResult {
  readonly report: TrialReport;
  /** The points that B reached between its takeover and A's resumption. */
  readonly pointsOfB: readonly PausePoint[];
}

type Verdict = Pick<TrialReport, 'outcome' | 'note' | 'problem'>;

/** Requests that were sent just before SIGSTOP may still be in a socket buffer. */
const lateRequestMs = 1000;
/** How long A stays stopped for the reply to its held request, so that it cannot cancel it. */
const deliveryMs = 200;

export function runTrial(
  context: TestContext,
  baseline: Baseline,
  plan: TrialPlan,
): Promise<TrialResult> {
  return new Trial(context, baseline, plan).run();
}

class Trial {
  readonly #context: TestContext;
  readonly #baseline: Baseline;
  readonly #plan: TrialPlan;
  readonly #execution: Execution;
  readonly #steps: TrialEvent[] = [];
  readonly #evidence: Evidence[] = [];
  readonly #violations: Violation[] = [];
  #pause: ReturnType<Instance['program']['pause']> | undefined;
  /** The records that A held when it was paused. */
  #records: readonly string[] = [];
  #expiry: Expiry = 'none';
  #stoppedMs = 0;
  #takeover = false;
  #blocked: string | undefined;
  #pointsOfB: readonly PausePoint[] = [];

  constructor(context: TestContext, baseline: Baseline, plan: TrialPlan) {
    this.#context = context;
    this.#baseline = baseline;
    this.#plan = plan;
    // CI artifact stores reject a colon in a file name.
    const name = trialId(plan.point, plan.pair).replaceAll(':', '-');
    this.#execution = new Execution(
      context,
      baseline,
      `trials/${name}${plan.naturalExpiry ? '-natural' : ''}`,
    );
  }

  async run(): Promise<TrialResult> {
    const startedMs = performance.now();
    try {
      await this.#execution.setUp();
      const verdict = await this.#execute().catch((error: unknown): Verdict => {
        if (!(error instanceof Inconclusive)) throw error;
        return { outcome: 'inconclusive', problem: error.problem };
      });
      return { report: await this.#report(verdict, startedMs), pointsOfB: this.#pointsOfB };
    } finally {
      await this.#execution.close(this.#baseline.scope);
    }
  }

  async #execute(): Promise<Verdict> {
    const execution = this.#execution;
    const a = await this.#pauseA();
    if (a.gate.held === undefined) return this.#pointNotReached(a);
    await execution.tracker.refresh();
    if (execution.tracker.checkExpiry('A', 'was paused')) return { outcome: 'violated' };
    await this.#endLease();
    const b = await this.#takeOver(a);
    this.#violations.push(...(await checkInvariants(this.#context, 'during')));
    await this.#resumeA(a);
    if (b.gate.held !== undefined) {
      await this.#runUntilStuck(a, b, () => false);
      this.#step('B', 'resume', '');
      b.gate.release();
    }
    await execution.finish();
    this.#violations.push(
      ...(await checkFinalState(this.#context, execution, this.#baseline.faultFree)),
    );
    return this.#takeover ? this.#coverage(a, b) : this.#noTakeover(b);
  }

  async #pauseA(): Promise<Instance> {
    const execution = this.#execution;
    const a: Instance = await execution.start('A', {
      holdAt: this.#plan.point.id,
      onHold: () => {
        this.#step('A', 'pause', pointText(this.#plan.point));
        this.#records = execution.tracker.heldBy('A').map(({ record }) => record);
        this.#pause = a.program.pause();
      },
    });
    if (this.#plan.standby === true) await this.#startB();
    const stopped = await execution.waitFor(
      () => a.gate.held !== undefined || execution.completion.isFinished(a),
    );
    if (!stopped) throw execution.timedOut(a);
    await this.#pause;
    this.#stoppedMs = performance.now();
    return a;
  }

  async #endLease(): Promise<void> {
    // Deleting a lock that clients expire would skip the program's own takeover code.
    const shortened =
      !this.#plan.naturalExpiry &&
      (await this.#execution.tracker.endLeases('A', ({ expiry }) => expiry === 'server'));
    this.#expiry = shortened ? 'shortened' : 'natural';
    await this.#execution.waitForExpiry('A', this.#records);
    this.#step('A', 'expire', this.#expiry);
  }

  #startB(): Promise<Instance> {
    return this.#execution.start('B', { holdAt: this.#plan.pair?.id, standby: true });
  }

  /** B proceeds only now, because a program that tries once would give up while A holds the lock. */
  async #takeOver(a: Instance): Promise<Instance> {
    const { pair } = this.#plan;
    const b = this.#execution.instances[1] ?? (await this.#startB());
    b.gate.activate();
    this.#blocked = await this.#runUntilStuck(b, a, () => b.gate.held !== undefined);
    if (pair !== undefined && b.gate.held !== undefined) this.#step('B', 'hold', pointText(pair));
    else b.gate.release();
    const grant = this.#execution.tracker
      .grantsOf('B')
      .find(({ record }) => this.#records.includes(record));
    if (grant === undefined) return b;
    this.#takeover = true;
    const section = b.gate.trace.exchanges.filter(
      ({ arrivedMs, signature }) =>
        arrivedMs >= grant.fromMs &&
        arrivedMs <= (grant.toMs ?? Infinity) &&
        !this.#baseline.background.has(signature),
    );
    this.#pointsOfB = selectPoints([section]).points;
    return b;
  }

  /** Waits until the instance has finished, is held or is blocked. @returns what blocks it */
  async #runUntilStuck(
    instance: Instance,
    other: Instance,
    isHeld: () => boolean,
  ): Promise<string | undefined> {
    const { completion } = this.#execution;
    let blocked: string | undefined;
    const stuck = await this.#execution.waitFor(async () => {
      if (isHeld() || completion.isFinished(instance)) return true;
      blocked = await completion.blockedOn(instance, other);
      return blocked !== undefined;
    });
    if (!stuck) throw this.#execution.timedOut(instance);
    if (blocked !== undefined) this.#step(instance.name, 'blocked', blocked);
    return blocked;
  }

  async #resumeA({ gate, program }: Instance): Promise<void> {
    const { held, trace } = gate;
    const readEvidence = await this.#pause;
    if (held === undefined || readEvidence === undefined) return;
    const late = trace.exchanges.filter(
      ({ arrivedMs }) => arrivedMs > this.#stoppedMs + lateRequestMs,
    ).length;
    this.#evidence.push(...(await readEvidence()), {
      source: 'proxies',
      fact: `${late} requests during the pause`,
      proves: 'A was silent',
      holds: late === 0,
    });
    this.#step('A', 'resume', '');
    gate.release();
    await this.#execution.waitFor(
      () => held.sentMs !== undefined && !trace.inFlight.has(held),
      deliveryMs,
    );
    program.resume();
  }

  #pointNotReached(a: Instance): Verdict {
    const { point } = this.#plan;
    if (point.writes && this.#baseline.stable.has(point.id)) {
      throw new Inconclusive(
        'point-not-reached',
        `A finished without sending ${pointText(point)} (${a.summary})`,
        'The program must do the same work after every "setup".',
      );
    }
    return { outcome: 'not-reached', note: 'A did not send this request in the trial' };
  }

  /** A program may check for work before it takes the lock, and find none. */
  #noTakeover(b: Instance): Verdict {
    const { exchanges } = b.gate.trace;
    const tried = exchanges.some(({ request }) =>
      request.records?.some((record) => this.#records.includes(record)),
    );

    if (this.#blocked === databaseLock)
      return { outcome: 'not-reached', note: 'B was blocked before it took the lock' };
    if (exchanges.length > 0 && !tried)
      return { outcome: 'not-reached', note: `B did not request the lock (${b.summary})` };
    throw new Inconclusive(
      'no-takeover',
      `no takeover: B did not acquire the lock after A's lease ended (${b.summary})`,
      'Two instances must be able to run at once, and use the same lock name.',
    );
  }

  /** Whether the planned interleaving took place. */
  #coverage(a: Instance, b: Instance): Verdict {
    const { point, pair } = this.#plan;
    const missing = this.#evidence.find(({ holds }) => !holds);
    if (missing !== undefined) {
      throw new Inconclusive(
        'pause-not-proven',
        `A was not fully paused: ${missing.fact}`,
        'The program must run as a child process of app.command, not in a container.',
      );
    }
    if (pair !== undefined && b.gate.held === undefined)
      return { outcome: 'not-reached', note: 'B did not send its request in the trial' };
    const lost = [a.gate, b.gate].find((gate) => gate.held !== undefined && !gate.delivered)?.held;
    if (lost === undefined) return { outcome: 'passed' };
    // ZooKeeper always closes the connection of an expired session.
    if (lost.channel === lockChannel && this.#execution.tracker.sessions.length > 0) {
      return {
        outcome: 'not-delivered',
        note: 'the server closed the connection when the session expired',
      };
    }
    const request = lost.instance === 'A' ? pointText(point) : lost.request.text;
    throw new Inconclusive(
      'not-delivered',
      `${request} was not delivered: "${lost.channel}" closed the connection while it was held`,
      'Raise the idle timeouts of that server for the test.',
    );
  }

  #step(instance: InstanceName, kind: TrialEvent['kind'], text: string): void {
    this.#steps.push({ atMs: performance.now(), instance, kind, text });
  }

  async #report(verdict: Verdict, startedMs: number): Promise<TrialReport> {
    const { point, pair } = this.#plan;
    const execution = this.#execution;
    const all = [...this.#violations, ...execution.tracker.violations];
    const violations = all.filter(
      (one) => all.find(({ invariant }) => invariant === one.invariant) === one,
    );
    return {
      id: trialId(point, pair),
      point,
      pair,
      ...(violations.length > 0 ? { outcome: 'violated' } : verdict),
      expiry: this.#expiry,
      takeover: this.#takeover,
      delivered: execution.instances[0]?.gate.delivered === true,
      blocked: this.#blocked,
      violations,
      evidence: this.#evidence.map(({ source, fact, holds }) => ({ source, fact, holds })),
      events: trialEvents(
        execution,
        this.#steps,
        this.#baseline.background,
        this.#context.environment.lock.store,
      ),
      instances: await execution.stop(),
      tookMs: Math.round(performance.now() - startedMs),
    };
  }
}
