/**
 * One execution of a scenario: as it is, or with one safety swapped out (a control). Phases only:
 * steady state, set-up, script, quiescence, observations, undo, judgement.
 */
import { hostname } from 'node:os';
import { judge } from '../../history/invariants/judge.ts';
import { FencepostError } from '../../domain/errors.ts';
import type { History } from '../../domain/run/event.ts';
import type { OwnerToken } from '../../domain/lock/holder.ts';
import type { ExecutionReport } from '../../domain/run/run-report.ts';
import type { CheckResult } from '../../domain/run/verdict.ts';
import type { LedgerRow } from '../resource/resource.ts';
import type { ExecutionContext, ExecutionRequest } from './execution-request.ts';
import { missingEvidence } from './evidence.ts';
import { eventText } from '../../history/timeline/event-text.ts';
import { withGranularity } from './granularity.ts';
import type { FaultLog } from './fault-log.ts';
import { ClockMeter } from './clock-meter.ts';
import { LagMeter, type SilentTime } from './lag-meter.ts';
import type { Recorder } from '../../history/recorder.ts';
import { isCustomCheck } from './custom-checks.ts';
import { coded, withProblems, type Problem } from './problems.ts';
import { runScript, scriptNotRun, type ScriptResult } from './script.ts';
import { setUpEnvironment, type Environment } from './environment.ts';
import { timelineOf } from './timeline.ts';
import { heartbeatEveryMs } from './timing.ts';
import { Undoing } from '../recovery/undoing.ts';
import { invariantReports } from './verdicts.ts';

export interface ExecutionResult {
  readonly report: ExecutionReport;
  readonly history: History;
  /** What could not be undone. */
  readonly undoFailures: readonly string[];
}

/**
 * Runs one execution and undoes everything it did, whatever happens. One that the signal cuts short tells what
 * it saw by then, and is not judged.
 * @throws {TargetError} the service or resource could not be reached at the start
 */
export async function runExecution(
  request: ExecutionRequest,
  context: ExecutionContext,
): Promise<ExecutionResult> {
  const undoing = new Undoing(context.journal);
  let observed: Observed | undefined;
  let undoFailures: readonly string[] = [];
  try {
    observed = await observe(request, context, undoing);
  } finally {
    undoFailures = await undoing.run();
  }
  const cutShort = context.whyEnded();
  if (cutShort === undefined) return { ...conclude(request, observed), undoFailures };
  const report: ExecutionReport = {
    ...seenIn(request, observed),
    invariants: [],
    problems: [cutShort],
    reasons: ['ended-early'],
    cutShort,
  };
  return { report, history: observed.recorder.history(), undoFailures };
}

/** Everything that was seen, before it is judged. */
interface Observed {
  readonly recorder: Recorder;
  readonly script: ScriptResult;
  readonly faults: FaultLog;
  readonly ledger: readonly LedgerRow[] | undefined;
  readonly grantOwners: readonly OwnerToken[] | undefined;
  readonly expiredOwners: readonly OwnerToken[];
  readonly schedulerLagMs: number;
  readonly totalLagMs: number;
  readonly clockStepMs: number | undefined;
  readonly notes: readonly Problem[];
  readonly own: readonly CheckResult[];
}

async function observe(
  request: ExecutionRequest,
  context: ExecutionContext,
  undoing: Undoing,
): Promise<Observed> {
  const environment = await setUpEnvironment(request, context, undoing);
  await context.onReady();
  const lag = new LagMeter(environment.actors.values(), heartbeatEveryMs);
  const clock = new ClockMeter();
  const unwell = await environment.customChecks.steadyState();
  const script =
    unwell.length > 0
      ? scriptNotRun(request.scenario)
      : await playScript(request, context, environment);
  await environment.faults.endAll();
  await environment.routes.atEnd();
  const schedulerLagMs = lag.stop(silentTimes(environment));
  const clockStepMs = clock.stop();
  const seenWrong =
    unwell.length > 0 ? coded('no-steady-state', unwell) : notesOf(environment, request);
  const unread: string[] = [];
  const { ledger, grantOwners } = await readWitnesses(environment, unread);
  const notes = [...environment.notes, ...seenWrong, ...coded('evidence-missing', unread)];
  if (unwell.length === 0) await environment.customChecks.request('after', 'at the end');
  const own = environment.customChecks.results();
  const expiredOwners = (grantOwners ?? []).filter(
    (owner) => environment.watch.endOf(owner)?.cause === 'expired',
  );
  const { recorder, faults } = environment;
  const machine = { totalLagMs: lag.totalWithin(script.leaseMs), schedulerLagMs, clockStepMs };
  return { recorder, script, faults, ledger, grantOwners, expiredOwners, ...machine, notes, own };
}

function playScript(
  { scenario, protocol }: ExecutionRequest,
  context: ExecutionContext,
  environment: Environment,
): Promise<ScriptResult> {
  const limit = AbortSignal.timeout(scenario.limits.runMs);
  return runScript({
    scenario,
    actors: environment.actors,
    watch: environment.watch,
    others: environment.others,
    recorder: environment.recorder,
    faults: environment.faults,
    routes: environment.routes,
    granularityMs: protocol.expiryGranularityMs,
    signal: AbortSignal.any([context.signal, limit]),
    onStep: context.onStep,
    afterStep: ({ id }) => environment.customChecks.request('during', `after step ${id}`),
  });
}

const settlingNs = 1_000_000_000n;

/** Around a fault its worker may be late for good reason. */
function silentTimes({ faults, recorder }: Environment): readonly SilentTime[] {
  return faults.reports().map(({ target, beganAtMs, endedAtMs }) => ({
    worker: target,
    fromNs: recorder.monotonicNs(beganAtMs) - settlingNs,
    toNs: recorder.monotonicNs(endedAtMs ?? beganAtMs) + settlingNs,
  }));
}

function notesOf(
  { actors, bypass, routes, faults }: Environment,
  { scenario }: ExecutionRequest,
): readonly Problem[] {
  const errors = [...actors.values()].flatMap(({ handle }) =>
    handle.problems().map(({ message }) => message),
  );
  return [
    ...coded('worker-error', errors),
    ...coded('proxy-bypassed', bypass.problems(scenario)),
    ...routes.problems,
    ...coded('undo-failed', faults.failures),
  ];
}

/** Workers are ended first: what is still on its way must have arrived, or never will. */
async function readWitnesses(
  environment: Environment,
  notes: string[],
): Promise<Pick<Observed, 'ledger' | 'grantOwners'>> {
  await environment.endWorkers();
  let grantOwners: readonly OwnerToken[] | undefined;
  let ledger: readonly LedgerRow[] | undefined;
  try {
    for (const watch of [environment.watch, ...environment.others.values()]) await watch.settle();
    grantOwners = environment.watch.grants.map(({ owner }) => owner);
  } catch (error) {
    notes.push(`the lock service could not be read at the end: ${messageOf(error)}`);
  }
  if (environment.watch.failure !== undefined) {
    notes.push(`the observer lost sight of the lock: ${messageOf(environment.watch.failure)}`);
  }
  try {
    ledger = await environment.recordLedger();
  } catch (error) {
    notes.push(`the resource could not be read at the end: ${messageOf(error)}`);
  }
  return { ledger, grantOwners };
}

function messageOf(error: unknown): string {
  if (error instanceof FencepostError) return error.message;
  throw error;
}

/** What an execution's report says whether or not it is judged. */
function seenIn(
  { arm: execution, folderName }: ExecutionRequest,
  { recorder, script, faults: log, schedulerLagMs, clockStepMs }: Observed,
): Omit<ExecutionReport, 'invariants' | 'problems'> {
  const { steps } = script;
  const faults = log.reports();
  return {
    arm: execution,
    folder: folderName,
    tookMs: recorder.reportMs(),
    steps,
    faults,
    timeline: timelineOf(steps, faults),
    schedulerLagMs,
    clockStepMs,
  };
}

function conclude(
  request: ExecutionRequest,
  observed: Observed,
): { readonly report: ExecutionReport; readonly history: History } {
  const { scenario, protocol } = request;
  const { recorder, script, schedulerLagMs, clockStepMs } = observed;
  const history = recorder.history();
  const seen = seenIn(request, observed);
  const specs = [...scenario.invariants, ...scenario.reportOnly].filter(
    (spec) => !isCustomCheck(spec),
  );
  const results = [...judge(history, withGranularity(specs, protocol)), ...observed.own];
  const ops = new Map(script.performed.map(({ op, step }) => [op.id, step.id]));
  const describe = (seq: number): string => {
    const event = history.events[seq];
    return event === undefined
      ? `event ${seq}`
      : eventText(
          event,
          recorder.reportMs(event.atNs),
          (op) => ops.get(op)?.replace(/^[^-]*-/, '') ?? op,
        );
  };
  const problems = missingEvidence({
    scenario,
    steps: script.steps,
    faults: seen.faults,
    performed: script.performed,
    ledger: observed.ledger,
    grantOwners: observed.grantOwners,
    expiredOwners: observed.expiredOwners,
    schedulerLagMs,
    clockStepMs,
    totalLagMs: observed.totalLagMs,
    leaseMs: script.leaseMs,
    machine: hostname(),
    notes: observed.notes,
  });
  const report = {
    ...seen,
    invariants: invariantReports(scenario, results, describe),
    problems: [],
    shortfalls: shortfallsIn(history, protocol.shortfallCodes),
  };
  return { report: withProblems(report, problems), history };
}

/** Counted in the history: renewals by a worker's own timer are no steps. */
function shortfallsIn(
  { events }: History,
  codes: readonly string[] | undefined,
): number | undefined {
  if (codes === undefined) return undefined;
  return events.filter((event) => event.kind === 'complete' && codes.includes(event.code ?? ''))
    .length;
}
