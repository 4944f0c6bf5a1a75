/** Runs an application test: prepare, find the points, run the trials, undo, and report. */
import { setMaxListeners } from 'node:events';
import { hideLateSecrets } from '../../chaos/store/late-secrets.ts';
import { EarlyEnd, startDeadline } from '../../chaos/early-end.ts';
import { PermissionError, TargetError } from '../../base/domain/errors.ts';
import type { AppProblem, AppReport } from '../../chaos/model/app-report.ts';
import { pairName } from '../../chaos/model/operation-pairs.ts';
import { findJobLeases, withLeasesIn } from '../baseline/job-leases.ts';
import { prepareLogins } from '../baseline/logins.ts';
import { AddressGuard } from '../testbed/address-guard.ts';
import { Secrets } from '../testbed/secrets.ts';
import { openTestbed, type Testbed, openCleanup, type Cleanup } from '../testbed/testbed.ts';
import { describeServers } from './server-notes.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import { locateFindings, withLocations, withoutReplay } from './locations.ts';
import { type TestServers, runPart, emptyResult } from './part.ts';
import { RenewalWait } from './renewal-wait.ts';
import { planTest } from './test-plan.ts';
import { reportOf } from './test-report.ts';
import { type TestRequest, type TestState, runOf } from './test-state.ts';
import { TimelineBudget } from '../explain/timeline.ts';
import { roughDuration } from './progress.ts';
import type { CarryOver } from './carry-over.ts';
import { clusterFailure } from './server-trials.ts';
import { RuntimeSurvey } from '../locate/observers.ts';
import { isExplainedFailure } from './confirmations.ts';
import { JvmTuning } from '../instance/jvm-tuning.ts';
import { replacesPrimary } from '../../chaos/fault-table/table.ts';

/** @throws {FencepostError} a server is unreachable at the start, or the lock is in use */
export async function runAppTest(request: TestRequest): Promise<AppReport> {
  const state: TestState = { startedAt: new Date(), problems: [], runs: [], speedHints: [] };
  const renewalWait = new RenewalWait(request.env);
  // A timer can fire a moment early.
  const endsAtMs = performance.now() + (request.deadlineMs ?? Infinity) - 5;
  const end = new EarlyEnd(request.signal, startDeadline(request.deadlineMs));
  const addresses = new AddressGuard(request);
  const signal = AbortSignal.any([end.signal, addresses.signal]);
  // Every trial that runs beside another waits on it.
  setMaxListeners(0, signal);
  const limited = { ...request, addresses, signal };
  const secrets = new Secrets();
  const cleanup = await openCleanup(limited).catch((error: unknown) => {
    end.close();
    throw error;
  });
  let undoFailures: readonly AppProblem[];
  try {
    const { undoing } = cleanup;
    const opened = await openTestbed(limited, cleanup, secrets);
    const { testbed: first, firstRun } = await findJobLeases(opened, undoing);
    const open = async (): Promise<Testbed> =>
      withLeasesIn(first.leaseChannel, await first.openAnother(), undoing);
    state.leaseSystem = request.file.dependencies[first.leaseChannel ?? '']?.type;
    state.serverNotes = await describeServers(first.services);
    const { logins, repeatReason } = await prepareLogins(first, loginObstacle(request));
    if (repeatReason !== undefined)
      state.speedHints.push(`"before" was not shared by all trials, because ${repeatReason}`);
    const testbeds = [Promise.resolve(first)];
    const testbedAt = async (index: number): Promise<Testbed> => ({
      ...(await (testbeds[index] ??= open())),
      logins,
    });
    const runtimes = new RuntimeSurvey();
    const carryOver: CarryOver = { firstRun };
    const shared = { timelines: new TimelineBudget(), observer: runtimes.observer(first.env) };
    const jvm = mayTuneJvm(request, first) ? JvmTuning.open(first, undoing) : undefined;
    const servers = { testbedAt, undoing, endsAtMs, carryOver, jvm, renewalWait, ...shared };
    await runParts(request, servers, state, addresses);
    // The restart of a lost replica, which follows the last trial, runs to its end after Ctrl-C.
    request.signal.throwIfAborted();
    await carryOver.pool?.clear();
    state.serverNotes = await describeServers(first.services, state.serverNotes);
    // A replay would inject one more fault into the team's servers.
    if (request.origin.isSample !== true)
      state.locations = await locateFindings(
        reportOf(request, state),
        state.runs,
        runtimes,
        endsAtMs,
      );
  } catch (error) {
    if (addresses.error === undefined) state.problems.push(problemOf(error, end, state));
    if (limited.signal.aborted) state.locations = withoutReplay(reportOf(request, state));
  } finally {
    end.close();
    undoFailures = await cleanup.run();
    hideLateSecrets(request.folder);
  }
  if (addresses.error !== undefined) state.problems.push(addresses.error.problem);
  return finalReport(request, state, { ...cleanup, secrets }, undoFailures);
}

function finalReport(
  request: TestRequest,
  state: TestState,
  { secrets, liveServers }: Cleanup & Pick<Testbed, 'secrets'>,
  undoFailures: readonly AppProblem[],
): AppReport {
  state.problems.push(...undoFailures);
  if (liveServers?.failure !== undefined)
    state.problems.push(clusterFailure(liveServers.failure).problem);
  const ending = { cluster: liveServers?.report(), undoFailed: undoFailures.length > 0 };
  const report = withLocations(reportOf(request, state, ending), state.locations);
  return { ...secrets.hideInNames(report), name: request.file.name };
}

/** A replay must run as its trial was confirmed, and the user's servers must not get a fault twice. */
function mayTuneJvm({ only, listOnly }: TestRequest, { live }: Testbed): boolean {
  return only === undefined && !listOnly && !live;
}

/** Other servers would have other sessions than the serial runs had. */
function loginObstacle({ parallelism = 1, faults }: TestRequest): string | undefined {
  if (parallelism > 1) return '--jobs runs them on several sets of servers.';
  const fault = faults.find(replacesPrimary);
  return fault && `${fault} replaces the lock servers.`;
}

async function runParts(
  request: TestRequest,
  servers: TestServers,
  state: TestState,
  addresses: AddressGuard,
): Promise<void> {
  const { faults, namedFaults, skippedFaults, minServers } = request;
  const selection = { faults, namedFaults, skippedFaults, minServers };
  for await (const plan of planTest(await servers.testbedAt(0), selection, request)) {
    state.plan = plan;
    const runs = plan.parts
      .filter((part) => part.selection.faults.length > 0 || plan.pairs === undefined)
      .filter((part) => runOf(state, part) === undefined)
      .map(emptyResult);
    state.runs.push(...runs);
    const startedMs = performance.now();
    for (const [index, run] of runs.entries()) {
      const { pair } = run.part.file;
      const place = placeText(index, runs.length, performance.now() - startedMs);
      const label = `${pair ? pairName(pair) : 'one caller'} (${place}): `;
      await runPart(run, request, servers, state.runs.length === 1 ? '' : label);
      addresses.signal.throwIfAborted();
      if (request.failFast && run.scheduler?.results.some(isExplainedFailure) === true) return;
      // Every further run could change the data of a server that the user did not choose.
      if (run.baseline === undefined && run.failure?.code === 'proxy-bypassed') return;
    }
    await servers.carryOver.pool?.clear();
  }
}

/** The scheduler of a pair estimates only its own time, so the later pairs are estimated from the earlier ones. */
function placeText(done: number, total: number, tookMs: number): string {
  const later = total - done - 1;
  const place = `${done + 1} of ${total}`;
  return done < 2 || later === 0
    ? place
    : `${place}, then about ${roughDuration((tookMs / done) * later)}`;
}

/** Rethrows an error that is not a result of the test. */
function problemOf(
  error: unknown,
  { result: earlyEnd }: EarlyEnd,
  { runs }: TestState,
): AppProblem {
  if (earlyEnd !== undefined) {
    const cause = earlyEnd.outcome === 'interrupted' ? 'was interrupted' : 'reached its --deadline';
    const hint =
      earlyEnd.outcome === 'interrupted'
        ? 'Run it again. To run less, add --max-pairs 0.'
        : 'Raise --deadline, or run less, with --max-pairs, --max-points or --shard.';
    return { code: 'not-finished', message: `the test ${cause}`, hint };
  }
  if (error instanceof Inconclusive) return error.problem;
  if (
    runs.some(({ baseline }) => baseline) &&
    (error instanceof TargetError || error instanceof PermissionError)
  ) {
    return {
      code: 'service-failed',
      message: error.message,
      hint: error.hint ?? 'Check that the server is running, and run the test again.',
      endedTest: true,
    };
  }
  throw error;
}
