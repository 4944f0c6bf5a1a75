/** One execution of a scenario: unchanged, or as a control with one safeguard removed. */
import { hostname } from 'node:os';
import { judge } from '../invariants/judge.ts';
import { FencepostError } from '../../base/domain/errors.ts';
import type { History } from '../../locks/model/history-event.ts';
import type { OwnerToken } from '../../locks/model/holder.ts';
import type { ExecutionReport } from '../../chaos/model/run-report.ts';
import type { LedgerRow } from '../../chaos/services/resource/resource.ts';
import type { ExecutionContext, ExecutionRequest } from './execution-request.ts';
import { missingEvidence } from './evidence.ts';
import { eventText } from '../timeline/event-text.ts';
import { withGranularity } from '../plan/granularity.ts';
import { ClockMeter } from './clock-meter.ts';
import { LagMeter, type SilentTime } from './lag-meter.ts';
import { isCustomCheck } from '../resource/scenario-checks.ts';
import { coded, withProblems, type ExecutionProblem } from './problems.ts';
import { runScenarioSteps, stepsNotRun, type PerformedSteps } from './step-runner.ts';
import { prepareEnvironment, type ExecutionEnvironment } from './environment.ts';
import { stepEvents } from './step-events.ts';
import { heartbeatEveryMs } from '../../chaos/protocol/timing.ts';
import { Undoing } from '../../chaos/recovery/undoing.ts';
import { invariantReports } from './verdicts.ts';
import { timeoutSignal } from '../../base/domain/waiting.ts';
import { withStatements } from './work-evidence.ts';
import { deferred } from '../../base/domain/deferred.ts';
import { takeDatabase } from './open-resource.ts';
import { withWatchedWorkers } from './worker-addresses.ts';
import { isBareInjection } from '../plan/generated-scenarios.ts';

export interface ExecutionResult {
  readonly report: ExecutionReport;
  readonly history: History;
  /** What could not be undone. */
  readonly undoFailures: readonly string[];
}

/**
 * Prepares, executes, checks, undoes and reports. The undo always runs. It precedes the report,
 * so that servers are restored first and the report covers the complete history.
 * @throws {TargetError} if the lock service or the resource is unreachable at the start
 */
export async function runExecution(
  request: ExecutionRequest,
  context: ExecutionContext,
): Promise<ExecutionResult> {
  const undoing = new Undoing(context.journal);
  const ended = deferred<undefined>();
  let observed: Observed;
  let undoFailures: readonly string[];
  try {
    observed = await withWatchedWorkers(request, context, undoing, async (watched) => {
      const environment = await prepareEnvironment(request, watched, undoing);
      await context.onReady();
      if (request.work !== undefined && !isBareInjection(request.scenario))
        await takeDatabase(request.work, ended.promise, watched.signal);
      const executed = await execute(request, watched, environment);
      return check(request, environment, executed);
    });
  } finally {
    undoFailures = await undoing.run();
    ended.resolve(undefined);
  }
  const history = observed.environment.recorder.history();
  return { report: report(request, observed, history, context.whyEnded()), history, undoFailures };
}

interface Executed {
  readonly stepsResult: PerformedSteps;
  /** Custom checks that failed before the first step. If there are any, no step ran. */
  readonly initialFailures: readonly string[];
  readonly schedulerLagMs: number;
  readonly totalLagMs: number;
  readonly clockStepMs: number | undefined;
}

interface Observed extends Executed {
  readonly environment: ExecutionEnvironment;
  readonly ledger: readonly LedgerRow[] | undefined;
  readonly grantOwners: readonly OwnerToken[] | undefined;
  readonly expiredOwners: readonly OwnerToken[];
  readonly notes: readonly ExecutionProblem[];
}

/** Runs the steps and ends their faults. Measures scheduler lag and clock steps meanwhile. */
async function execute(
  request: ExecutionRequest,
  context: ExecutionContext,
  environment: ExecutionEnvironment,
): Promise<Executed> {
  const lag = new LagMeter(environment.actors.values(), heartbeatEveryMs);
  const clock = new ClockMeter();
  const initialFailures = await environment.customChecks.steadyState();
  const stepsResult =
    initialFailures.length > 0
      ? stepsNotRun(request.scenario)
      : await runSteps(request, context, environment);
  await environment.faults.endAll();
  await environment.routes.check();
  const schedulerLagMs = lag.stop(silentTimes(environment));
  const totalLagMs = lag.totalWithin(stepsResult.leaseMs);
  return { stepsResult, initialFailures, schedulerLagMs, totalLagMs, clockStepMs: clock.stop() };
}

/** Reads the final state of the lock and the resource, and runs the last custom checks. */
async function check(
  request: ExecutionRequest,
  environment: ExecutionEnvironment,
  executed: Executed,
): Promise<Observed> {
  const { initialFailures } = executed;
  const ran = initialFailures.length === 0;
  const problems = ran ? notesOf(environment) : coded('no-steady-state', initialFailures);
  const unread: string[] = [];
  const { ledger, grantOwners } = await readWitnesses(environment, unread);
  // Only the final read shows a grant that began and ended between two polls.
  const bypasses = ran ? environment.bypass.problems(request.scenario) : [];
  const notes = [
    ...environment.notes,
    ...problems,
    ...coded('proxy-bypassed', bypasses),
    ...coded('evidence-missing', unread),
  ];
  if (ran) await environment.customChecks.run('after', 'at the end');
  const expiredOwners = (grantOwners ?? []).filter(
    (owner) => environment.watch.endOf(owner)?.cause === 'expired',
  );
  return { ...executed, environment, ledger, grantOwners, expiredOwners, notes };
}

/** Evaluates the invariants and the evidence, unless the execution was cut short. */
function report(
  request: ExecutionRequest,
  observed: Observed,
  history: History,
  cutShort: string | undefined,
): ExecutionReport {
  const { scenario, protocol } = request;
  const { environment, stepsResult, schedulerLagMs, clockStepMs } = observed;
  const faults = environment.faults.reports();
  const facts = {
    arm: request.mutation ?? 'main',
    folder: request.folderName,
    tookMs: environment.recorder.reportMs(),
    steps: stepsResult.steps,
    faults,
    events: stepEvents(stepsResult.finished, scenario, faults, new Set()),
    schedulerLagMs,
    clockStepMs,
  };
  if (cutShort !== undefined)
    return { ...facts, invariants: [], problems: [cutShort], reasons: ['ended-early'], cutShort };
  const specs = [...scenario.invariants, ...scenario.reportOnly].filter(
    (spec) => !isCustomCheck(spec),
  );
  const builtIn = judge(history, withGranularity(specs, protocol));
  const results = [...builtIn, ...environment.customChecks.results()];
  const invariants = invariantReports(scenario, results, eventDescriber(observed, history));
  const shortfalls = shortfallsIn(history, protocol.shortfallCodes);
  const { exposedWorkers } = environment.faults;
  const gaps = missingEvidence({
    ...observed,
    ...stepsResult,
    scenario,
    faults,
    exposedWorkers,
    machine: hostname(),
  });
  const { protection } = stepsResult;
  // Without the lock, the remaining steps and what they would have shown do not apply.
  const judged = invariants.filter(
    ({ verdict }) => protection === undefined || verdict === 'violated',
  );
  const events = stepEvents(stepsResult.finished, scenario, faults, witnessedOps(judged, history));
  const result = withProblems(
    { ...facts, events, invariants: judged, problems: [], shortfalls, protection },
    gaps,
  );
  if (request.work === undefined || protection !== undefined) return result;
  return withStatements(
    result,
    scenario,
    request.work.work,
    environment.statements ?? [],
    stepsResult.performed,
  );
}

function witnessedOps(
  invariants: ExecutionReport['invariants'],
  { events }: History,
): ReadonlySet<string> {
  const witnesses = invariants
    .filter(({ verdict, reportOnly }) => verdict === 'violated' && !reportOnly)
    .flatMap(({ witness }) => witness.flatMap((seq) => events[seq] ?? []));
  return new Set(witnesses.flatMap((event) => ('op' in event ? event.op : [])));
}

function runSteps(
  { scenario, protocol }: ExecutionRequest,
  context: ExecutionContext,
  environment: ExecutionEnvironment,
): Promise<PerformedSteps> {
  const limit = timeoutSignal(scenario.limits.runMs);
  return runScenarioSteps({
    scenario,
    ...environment,
    granularityMs: protocol.expiryGranularityMs,
    signal: AbortSignal.any([context.signal, limit]),
    onStep: context.onStep,
    afterStep: ({ id }) => environment.customChecks.run('during', `after step ${id}`),
  });
}

const settlingNs = 1_000_000_000n;

/** The periods in which a fault explains the late heartbeats of a worker. */
function silentTimes({ faults, recorder }: ExecutionEnvironment): readonly SilentTime[] {
  return faults.reports().map(({ target, beganAtMs, endedAtMs }) => ({
    worker: target,
    fromNs: recorder.monotonicNs(beganAtMs) - settlingNs,
    toNs: recorder.monotonicNs(endedAtMs ?? beganAtMs) + settlingNs,
  }));
}

function notesOf({ actors, routes, faults }: ExecutionEnvironment): readonly ExecutionProblem[] {
  const errors = [...actors.values()].flatMap(({ handle }) =>
    handle.problems().map(({ message }) => message),
  );
  return [
    ...coded('worker-error', errors),
    ...routes.problems,
    ...coded('undo-failed', faults.failures),
  ];
}

/** Stops the workers first, so that no request arrives after the final reads. */
async function readWitnesses(
  environment: ExecutionEnvironment,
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
    notes.push(
      `fencepost's monitoring connection could not read the lock: ${messageOf(environment.watch.failure)}`,
    );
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

function eventDescriber(
  { stepsResult, environment }: Observed,
  history: History,
): (seq: number) => string {
  const steps = new Map(stepsResult.performed.map(({ op, step }) => [op.id, step.id]));
  const stepOf = (op: string): string => steps.get(op)?.replace(/^[^-]*-/, '') ?? op;
  return (seq) => {
    const event = history.events[seq];
    if (event === undefined) return `event ${seq}`;
    return eventText(event, environment.recorder.reportMs(event.atNs), stepOf);
  };
}

/** Counts in the history, because automatic renewals are not steps. */
function shortfallsIn(
  { events }: History,
  codes: readonly string[] | undefined,
): number | undefined {
  if (codes === undefined) return undefined;
  return events.filter((event) => event.kind === 'complete' && codes.includes(event.code ?? ''))
    .length;
}
