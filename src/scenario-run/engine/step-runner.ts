/**
 * Runs a scenario's steps in order. An unexpected reply is recorded and the scenario continues. If a
 * step cannot be performed, the remaining steps are reported as not reached.
 */
import { FencepostError } from '../../base/domain/errors.ts';
import type { StepReport } from '../../chaos/model/run-report.ts';
import type { Scenario, Step, StepExpectation } from '../../chaos/model/scenario.ts';
import { formatSpan, spanMs } from '../../base/domain/span.ts';
import type { ObservedState } from '../../chaos/protocol/protocol.ts';
import { untilAborted } from '../../base/domain/waiting.ts';
import type { Actor, Order, Sent } from '../workers/actor.ts';
import type { FaultLog } from './fault-log.ts';
import { expiryEvidence } from './expiry.ts';
import type { LockWatch } from './lock-watch.ts';
import type { HistoryRecorder } from '../../locks/history/recorder.ts';
import { findBegun } from '../file/step-order.ts';
import { shownStepText, stepText } from '../file/step-text.ts';
import type { RouteCheck } from './route-check.ts';
import {
  businessActions,
  parkPoints,
  type OpMessage,
  type ResultMessage,
} from '../workers/worker-protocol.ts';
import { countWithCommits, type StatementReport } from '../../chaos/model/sql-work.ts';
import {
  type JudgedStep,
  type WorkerStep,
  faultOutcome,
  isExpected,
  expectationText,
  resultText,
} from './step-outcome.ts';

export interface StepsContext {
  readonly scenario: Scenario;
  readonly actors: ReadonlyMap<string, Actor>;
  readonly watch: LockWatch;
  /** Watches of the other locks that steps use. */
  readonly others: ReadonlyMap<string, LockWatch>;
  readonly recorder: HistoryRecorder;
  readonly faults: FaultLog;
  readonly routes: Pick<RouteCheck, 'beforeFault'>;
  /** The user's statements that the database has answered so far. */
  readonly statements: readonly StatementReport[] | undefined;
  /** Expiry granularity of the server, added to every lease. */
  readonly granularityMs: number;
  /** Aborted by Ctrl-C and by the run's time limit. */
  readonly signal: AbortSignal;
  readonly onStep: (report: StepReport) => void;
  /** Runs the custom checks after `step`. */
  readonly afterStep: (step: Step) => Promise<void>;
}

/** An operation that the scenario sent, with its result. */
export interface Performed {
  readonly step: Step;
  readonly op: OpMessage;
  readonly result: ResultMessage;
}

export interface FinishedStep {
  readonly step: Step;
  readonly report: StepReport;
  /** The operation that ended in this step. An earlier step may have sent it. */
  readonly performed: Performed | undefined;
  /** The number of the user's statements and commits before the step. */
  readonly position: number;
}

export interface PerformedSteps {
  readonly steps: readonly StepReport[];
  readonly performed: readonly Performed[];
  readonly finished: readonly FinishedStep[];
  /** Set if the scenario ended because the deployment refused a lock that it could have lost. */
  readonly protection?: string | undefined;
  /** The granted lease with the server's granularity, in ms. */
  readonly leaseMs: number;
}

interface Parked {
  readonly sent: Sent;
  readonly step: WorkerStep;
}

/** Runs the scenario. Step failures are part of the result. Only unexpected errors are thrown. */
export async function runScenarioSteps(context: StepsContext): Promise<PerformedSteps> {
  const runner = new StepRunner(context);
  const steps: StepReport[] = [];
  const finished: FinishedStep[] = [];
  let failed = false;
  for (const step of context.scenario.steps) {
    const [earlier, position] = [
      runner.performed.length,
      countWithCommits(context.statements ?? []),
    ];
    const report: StepReport = failed ? notReached(step) : await runner.run(step);
    if (!failed) {
      finished.push({ step, report, performed: runner.performed[earlier], position });
      await context.afterStep(step);
    }
    failed ||= report.status === 'failed' || runner.protection !== undefined;
    steps.push(report);
    context.onStep(report);
  }
  return {
    steps,
    performed: runner.performed,
    finished,
    leaseMs: runner.leaseMs,
    protection: runner.protection,
  };
}

/** The result of a scenario that never started. */
export function stepsNotRun({ steps, lock }: Scenario): PerformedSteps {
  return { steps: steps.map(notReached), performed: [], finished: [], leaseMs: lock.leaseMs };
}

function notReached(step: Step): StepReport {
  const { id, line } = step;
  return {
    id,
    line,
    text: shownStepText(stepText(step)),
    status: 'not-reached',
    atMs: undefined,
    note: '',
  };
}

class StepRunner {
  readonly performed: Performed[] = [];
  leaseMs: number;
  protection: string | undefined;
  readonly #context: StepsContext;
  readonly #parked = new Map<string, Parked>();
  #grantedAtMs: number | undefined;

  constructor(context: StepsContext) {
    this.#context = context;
    this.leaseMs = context.scenario.lock.leaseMs + context.granularityMs;
  }

  async run(step: Step): Promise<StepReport> {
    const { recorder, signal } = this.#context;
    let outcome: JudgedStep;
    try {
      signal.throwIfAborted();
      outcome = await this.#settleAndPerform(step);
    } catch (error) {
      outcome = { status: 'failed', note: this.#whyFailed(error) };
    }
    const { id, line } = step;
    return { id, line, text: shownStepText(stepText(step)), atMs: recorder.reportMs(), ...outcome };
  }

  #whyFailed(error: unknown): string {
    const { signal, scenario } = this.#context;
    if (signal.aborted) {
      const limit = signal.reason instanceof Error && signal.reason.name === 'TimeoutError';
      return limit
        ? `the run took longer than its limit of ${scenario.limits.runMs} ms`
        : 'stopped';
    }
    if (error instanceof FencepostError) return error.message;
    throw error;
  }

  /** The worker of a partition goes on at once. Every other step waits for the election. */
  async #settleAndPerform(step: Step): Promise<JudgedStep> {
    const evidence = await this.#context.faults.settle(
      step.kind === 'wait' ? undefined : step.worker,
    );
    const wrong = evidence.find(({ holds }) => !holds);
    if (wrong !== undefined) return { status: 'failed', note: `not proven: ${wrong.fact}` };
    const { status, note } = await this.#perform(step);
    return { status, note: [note, ...evidence.map(({ fact }) => fact)].filter(Boolean).join('; ') };
  }

  #perform(step: Step): Promise<JudgedStep> {
    switch (step.kind) {
      case 'wait':
        return this.#wait(step);
      case 'fault':
        return this.#beginFault(step);
      case 'end-fault':
        return this.#endFault(step);
      case 'go':
        return this.#go(step);
      case 'acquire':
      case 'renew':
      case 'confirm':
      case 'release':
      case 'business':
        return this.#operate(step);
    }
  }

  async #operate(step: WorkerStep): Promise<JudgedStep> {
    const actor = this.#actor(step.worker);
    const park = parkPoints.find((point) => point === step.park);
    await this.#pollLocks(step);
    const sent = actor.send(step.id, this.#order(step), park);
    if (step.kind === 'acquire' && step.later === true) {
      this.#parked.set(step.worker, { sent, step });
      return { status: 'done', note: 'not waited for' };
    }
    if (park === undefined) return this.#finish(step, step.expect, actor, sent);
    const parked = await untilAborted(actor.parked(sent), this.#context.signal);
    if (parked === undefined) return this.#finish(step, step.expect, actor, sent);
    this.#parked.set(step.worker, { sent, step });
    return { status: 'done', note: '' };
  }

  #order(step: WorkerStep): Order {
    if (step.kind === 'acquire') {
      const waitMs = step.wait === undefined ? 0 : Math.round(spanMs(step.wait, this.leaseMs));
      return { action: 'acquire', waitMs, lock: step.lock };
    }
    if (step.kind !== 'business') return { action: step.kind, lock: step.lock };
    const business = businessActions.find((action) => action === step.action);
    if (business === undefined) {
      throw new FencepostError(`workers cannot "${step.action}"`, { code: 'unknown-action' });
    }
    // All attempts at an effect share one operation ID. Each plain write has its own.
    const shared = business === 'write' || business === 'checkpoint' ? step.id : step.subject;
    return {
      action: 'business',
      business,
      subject: step.subject,
      operationId: step.operation ?? `${business}:${shared}`,
      ...(step.value === undefined ? {} : { value: step.value }),
      ...(step.selfCheck === undefined ? {} : { selfCheck: step.selfCheck }),
      ...(step.bypass === undefined ? {} : { bypass: step.bypass }),
    };
  }

  async #go(step: Step & { kind: 'go' }): Promise<JudgedStep> {
    const parked = this.#parked.get(step.worker);
    if (parked === undefined)
      return { status: 'failed', note: `worker ${step.worker} is not waiting at a \`park\` point` };
    this.#parked.delete(step.worker);
    const actor = this.#actor(step.worker);
    await this.#pollLocks(parked.step);
    actor.handle.go(parked.sent.id);
    return this.#finish(parked.step, step.expect ?? parked.step.expect, actor, parked.sent);
  }

  async #finish(
    step: WorkerStep,
    expect: StepExpectation | undefined,
    actor: Actor,
    sent: Sent,
  ): Promise<JudgedStep> {
    const result = await untilAborted(sent.result, this.#context.signal);
    this.performed.push({ step, op: sent.op, result });
    if (step.kind === 'acquire' && result.outcome === 'ok') {
      this.#grantedAtMs = this.#context.recorder.reportMs();
      this.leaseMs = (result.grantedTtlMs ?? this.leaseMs) + this.#context.granularityMs;
    }
    await this.#pollLocks(step);
    if (result.code === 'worker-exited' || result.code === 'worker-protocol') {
      return { status: 'failed', note: `worker ${actor.id}: ${result.code}` };
    }
    const note = resultText(step, result);
    const mayFail =
      'optional' in step && expect === undefined && this.#context.faults.strands(step.worker);
    if (mayFail || isExpected(step, result, expect)) return { status: 'done', note };
    return this.#unexpected(step, expect, result, note);
  }

  #unexpected(
    step: WorkerStep,
    expect: StepExpectation | undefined,
    result: ResultMessage,
    note: string,
  ): JudgedStep {
    // The later steps are meaningless without the lock.
    const status = step.kind === 'acquire' && expect === undefined ? 'failed' : 'mismatch';
    if (status === 'failed')
      this.protection = this.#context.faults.protection(result, this.#grantedAtMs);
    if (this.protection !== undefined) return { status: 'done', note };
    return { status, note: `${note}; expected ${expectationText(expect)}` };
  }

  async #wait(step: Step & { kind: 'wait' }): Promise<JudgedStep> {
    const { watch, signal, faults, recorder } = this.#context;
    const holder = this.#holder(step);
    const withinMs = spanMs(step.within, this.leaseMs);
    const state = await watch.until((seen) => this.#isReached(step, seen), withinMs, signal);
    if (state === undefined) {
      return { status: 'failed', note: `not within ${formatSpan(step.within)}` };
    }
    if (step.cause === 'any' || holder === undefined) return { status: 'done', note: '' };
    const owner = holder.owner;
    const end = owner === undefined ? undefined : watch.endOf(owner);
    const hold = watch.holdOf(owner);
    const evidence = expiryEvidence(holder.id, hold, end, recorder.nowNs());
    const report = faults.observed(step.id, 'expiry', holder.id, evidence);
    return faultOutcome(report, end?.witness ?? '');
  }

  /** Returns the step's worker, or by default the last observed holder. */
  #holder(step: Step & { kind: 'wait' }): Actor | undefined {
    if (step.worker !== undefined) return this.#actor(step.worker);
    const owner = this.#context.watch.lastHold?.owner;
    return [...this.#context.actors.values()].find((actor) => actor.owner === owner);
  }

  #isReached(step: Step & { kind: 'wait' }, state: ObservedState): boolean {
    if (step.until === 'absent') return state.kind === 'absent';
    const owner = this.#actor(step.worker ?? '').owner;
    const held = state.kind === 'held' && state.owner === owner;
    return step.until === 'held-by' ? held : !held;
  }

  async #beginFault(step: Step & { kind: 'fault' }): Promise<JudgedStep> {
    const { faults, scenario, routes } = this.#context;
    await routes.beforeFault();
    const lifetimeMs = Math.min(spanMs(step.lifetime, this.leaseMs), scenario.limits.faultMs);
    const report = await faults.begin(step, this.#actor(step.worker ?? ''), lifetimeMs);
    const wrong = report.evidence.find(({ holds }) => !holds);
    if (wrong !== undefined) return { status: 'failed', note: `not proven: ${wrong.fact}` };
    return { status: 'done', note: report.evidence.map(({ fact }) => fact).join(', ') };
  }

  async #endFault(step: Step & { kind: 'end-fault' }): Promise<JudgedStep> {
    const { faults } = this.#context;
    const begun = findBegun(faults.active, step);
    if (begun === undefined) return { status: 'failed', note: `${step.fault} is not active` };
    const report = await faults.end(begun.id);
    const lastedMs = (report.endedAtMs ?? 0) - report.beganAtMs;
    return faultOutcome(report, `after ${(lastedMs / 1000).toFixed(2)} s`);
  }

  /** Polls the lock. Called just before and after each operation that could remove its record. */
  async #pollLocks(step: WorkerStep): Promise<void> {
    if (step.kind === 'business') return;
    const { watch, others } = this.#context;
    await (step.lock === undefined ? watch : others.get(step.lock))?.look(true);
  }

  #actor(id: string): Actor {
    const actor = this.#context.actors.get(id);
    if (actor !== undefined) return actor;
    throw new FencepostError(`there is no worker "${id}"`, { code: 'unknown-worker' });
  }
}
