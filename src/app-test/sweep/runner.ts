/** Runs an application test: prepare, find the points, run the trials, undo, and report. */
import type { KeptProcesses } from '../reuse/kept-processes.ts';
import {
  unrepeatedTexts,
  type AppProblem,
  type AppReport,
  type Finding,
  type TestOrigin,
} from '../../domain/run/app-report.ts';
import { exitCodes, PermissionError, TargetError } from '../../domain/errors.ts';
import { EarlyEnd } from '../../chaos/early-end.ts';
import { findBaseline, type Baseline } from '../baseline/baseline.ts';
import type { TestContext } from '../environment/context.ts';
import type { EnvironmentRequest } from '../environment/environment.ts';
import type { FaultSelection } from '../baseline/fault-selection.ts';
import { invariantsOf } from '../file/schema.ts';
import { findingsOf } from '../explain/findings.ts';
import { Inconclusive } from '../servers/inconclusive.ts';
import { openPool, openSandboxes, restartHints, sharingOf } from './sandbox.ts';
import { serialProblem } from '../verdict/serial-coverage.ts';
import { planTrials } from '../strategies/registry.ts';
import { Sweep, type SweepOptions } from './sweep.ts';
import { openSession } from '../environment/test-session.ts';
import type { Shard } from '../../domain/run/shard.ts';
import {
  invariantVerdicts,
  isAcceptable,
  isFailure,
  untestedFaults,
} from '../../domain/run/app-verdicts.ts';
import { coverageGaps } from './coverage.ts';

export interface TestRequest
  extends
    Omit<EnvironmentRequest, 'minServers'>,
    SweepOptions,
    FaultSelection,
    Pick<TestContext, 'runId' | 'folder' | 'signal'> {
  /** Find the points and run no trial. */
  readonly listOnly: boolean;
  /** How many trials may run side by side. */
  readonly jobs?: number;
  readonly deadlineMs: number | undefined;
  /** The command line that repeats this test. */
  readonly command: string;
  readonly tool: string;
  readonly origin: TestOrigin;
  readonly shard: (Shard & { readonly fingerprint: string }) | undefined;
}

/** How far the test got. */
interface TestState {
  readonly startedAt: Date;
  readonly problems: AppProblem[];
  baseline?: Baseline;
  pool?: KeptProcesses;
  sweep?: Sweep;
  speedHints?: readonly string[];
}

/** @throws {FencepostError} a server is unreachable at the start, or the lock is in use */
export async function runAppTest(request: TestRequest): Promise<AppReport> {
  const state: TestState = { startedAt: new Date(), problems: [] };
  // A timer can fire a moment early.
  const endsAtMs = performance.now() + (request.deadlineMs ?? Infinity) - 5;
  const end = new EarlyEnd(request.signal, request.deadlineMs);
  const session = await openSession(request, end.signal).catch((error: unknown) => {
    end.close();
    throw error;
  });
  let undoFailures: readonly AppProblem[];
  try {
    const context = await session.openContext();
    const pool = (state.pool = openPool(context, session.undoing));
    const baseline = (state.baseline = await findBaseline(context, request, pool));
    if (!request.listOnly) {
      const { jobs, hints } = sharingOf(context, baseline, request.jobs ?? 1);
      const contexts = [
        Promise.resolve(context),
        ...Array.from({ length: jobs - 1 }, session.openContext),
      ];
      state.speedHints = hints;
      state.sweep = new Sweep(context, baseline, { ...request, endsAtMs });
      await state.sweep.run(openSandboxes(pool, contexts, baseline, session.undoing));
      // A later serial run may have shown that all the compared data varies.
      const blind = serialProblem(baseline.serialRuns.basis.reference, baseline.faults);
      if (blind !== undefined && baseline.problems.length === 0) state.problems.push(blind);
    }
  } catch (error) {
    state.problems.push(problemOf(error, end, state));
  } finally {
    end.close();
    undoFailures = await session.close();
  }
  state.problems.push(...undoFailures);
  const report = withShard(reportOf(request, state), request, state);
  return undoFailures.length > 0 ? { ...report, exitCode: exitCodes.undo } : report;
}

/** Rethrows an error that is not a result of the test. */
function problemOf(
  error: unknown,
  { result: earlyEnd }: EarlyEnd,
  { baseline }: TestState,
): AppProblem {
  if (earlyEnd !== undefined) {
    const cause = earlyEnd.outcome === 'interrupted' ? 'was interrupted' : 'reached its --deadline';
    const hint =
      earlyEnd.outcome === 'interrupted'
        ? 'Run it again. For a shorter test, add --max-pairs 0.'
        : 'Raise --deadline, or shorten the test with --max-pairs 0 or --shard.';
    return { code: 'not-finished', message: `the test ${cause}`, hint };
  }
  if (error instanceof Inconclusive) return error.problem;
  if (
    baseline !== undefined &&
    (error instanceof TargetError || error instanceof PermissionError)
  ) {
    return {
      code: 'service-failed',
      message: error.message,
      hint: error.hint ?? 'Check that the server is running, and run the test again.',
    };
  }
  throw error;
}

function reportOf(request: TestRequest, state: TestState): AppReport {
  const { file, runId, tool } = request;
  const { startedAt, baseline, sweep } = state;
  const { trials = [], confirmations = [], equivalent } = sweep ?? {};
  const findings = findingsOf([...trials, ...confirmations], request.command);
  const problems = problemsOf(request, state, findings);
  const invariants = invariantsOf(file);
  const outcome = outcomeOf(request, findings, problems);
  return {
    schemaVersion: 1,
    kind: 'application',
    runId,
    tool,
    name: file.name,
    origin: request.origin,
    startedAt: startedAt.toISOString(),
    tookMs: Date.now() - startedAt.getTime(),
    outcome,
    exitCode: { ...exitCodes, passed: exitCodes.ok, listed: exitCodes.ok }[outcome],
    invariants: invariants.map(({ invariant }) => invariant),
    verdicts: invariantVerdicts(invariants, { trials, findings }),
    ...scopeOf(request, baseline),
    findings,
    problems,
    notCovered: gapsOf(request, state),
    speedHints: speedHintsOf(request, state),
    trials,
    equivalent,
    confirmations,
  };
}

function gapsOf(request: TestRequest, { baseline, sweep }: TestState): readonly string[] {
  const { trials = [], notCovered = [], equivalent } = sweep ?? {};
  return [
    ...(baseline ? coverageGaps(baseline, trials, request, equivalent?.points ?? []) : []),
    ...notCovered,
    ...(request.savedData?.reuseNotes ?? []),
  ];
}

function speedHintsOf(
  { savedData }: TestRequest,
  { speedHints = [], pool }: TestState,
): readonly string[] {
  return [
    ...speedHints,
    ...(pool ? restartHints(pool.evidence) : []),
    ...(savedData?.speedHints ?? []),
  ];
}

function withShard(report: AppReport, { shard }: TestRequest, { sweep }: TestState): AppReport {
  if (shard === undefined) return report;
  const isEmpty = report.outcome === 'passed' && !report.trials.some(isAcceptable);
  return {
    ...report,
    outcome: isEmpty ? 'empty' : report.outcome,
    shard: { ...shard, planned: sweep?.expected ?? [] },
  };
}

function scopeOf(
  request: TestRequest,
  baseline: Baseline | undefined,
): Pick<AppReport, 'lock' | 'faults' | 'skippedFaults' | 'points' | 'planned' | 'background'> {
  const { faults, skippedFaults } = baseline ?? request;
  const system = request.lockSystem ?? 'none';
  if (baseline === undefined)
    return {
      lock: { system, names: [] },
      faults,
      skippedFaults,
      points: [],
      planned: [],
      background: [],
    };
  const { leaseMs, ends } = baseline.profile;
  return {
    lock: { system, names: baseline.lockNames, leaseMs, ends },
    faults,
    skippedFaults,
    points: baseline.points,
    planned: planTrials(faults, baseline),
    background: [...baseline.background.values()],
  };
}

function outcomeOf(
  { signal, listOnly }: TestRequest,
  findings: readonly Finding[],
  problems: readonly AppProblem[],
): Exclude<AppReport['outcome'], 'empty'> {
  if (signal.aborted) return 'interrupted';
  if (findings.some(isFailure)) return 'violated';
  if (problems.length > 0) return 'inconclusive';
  return listOnly ? 'listed' : 'passed';
}

function problemsOf(
  { shard }: TestRequest,
  { problems: earlier, baseline, sweep }: TestState,
  findings: readonly Finding[],
): readonly AppProblem[] {
  const trials = sweep?.trials ?? [];
  const unconfirmed = findings
    .filter(({ confirmed, tolerated }) => !confirmed && tolerated === undefined)
    .map(({ invariant, unrepeated }): AppProblem => ({
      code: 'shortened-lease-only',
      message: `${invariant} was violated when fencepost ended the lease early, and was not confirmed${unrepeated === undefined ? ' with natural expiry' : `: ${unrepeatedTexts[unrepeated]}`}`,
      hint: `This can be a false alarm if the program correctly stops at its own lease deadline. To find out, ${unrepeated === 'unknown-lease' ? 'set lock.convention.lease' : 'run the test with --natural-expiry'}.`,
    }));
  const problems = [
    ...earlier,
    ...(baseline?.problems ?? []),
    ...trials.map(({ problem }) => problem),
    ...unconfirmed,
  ].filter((problem) => problem !== undefined);
  // For shards, the merge checks this.
  if (
    sweep !== undefined &&
    shard === undefined &&
    problems.length === 0 &&
    !findings.some(isFailure)
  )
    problems.push(...untestedFaults(baseline?.faults ?? [], trials));
  return [...new Map(problems.map((problem) => [problem.message, problem])).values()];
}
