/** Runs one part of a test: its baselines, and then its trials. */
import { collectGarbageEarly } from '../../base/platform/heap.ts';
import type { Undoing } from '../../chaos/recovery/undoing.ts';
import type { AppProblem, TrialReport } from '../../chaos/model/app-report.ts';
import type { Baseline } from '../baseline/baseline.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { JvmTuning } from '../instance/jvm-tuning.ts';
import { KeptProcesses } from '../reuse/kept-processes.ts';
import { ignoreInconclusive, Inconclusive } from '../../chaos/services/inconclusive.ts';
import { usualPauseMs } from '../strategies/real-pause.ts';
import { maskedWorkProblem } from '../verdict/masked-work.ts';
import { serialProblem } from '../verdict/serial-coverage.ts';
import { FurtherData } from './further-data.ts';
import { noteKnownProblems } from './early-notes.ts';
import { obstacleOf, sharingHints } from './speed-hints.ts';
import { ServerSets, type OpenSet } from './server-sets.ts';
import { Scheduler, type SchedulerOptions, type TrialServers } from './scheduler.ts';
import { endOutage } from './server-trials.ts';
import type { RenewalWait } from './renewal-wait.ts';
import type { SharedState } from './trial-runner.ts';
import { idsOf, type TestPart } from './test-plan.ts';
import { baselineAfter, keepForNextPart, type CarryOver } from './carry-over.ts';

export interface PartOptions extends SchedulerOptions {
  /** Find the points and run no trial. */
  readonly listOnly: boolean;
  /** How many trials may run side by side. By default, their number grows while the machine is idle. */
  readonly parallelism?: number | undefined;
}

/** What the parts of a test share. */
export interface TestServers extends SharedState {
  /** Each index has its own temporary servers. */
  readonly testbedAt: (index: number) => Promise<Testbed>;
  readonly undoing: Undoing;
  readonly carryOver: CarryOver;
  readonly jvm: JvmTuning | undefined;
  readonly renewalWait: RenewalWait;
}

/** It is filled in as the part runs, so an interrupted test can report it. */
export interface PartResult {
  readonly part: TestPart;
  readonly trials: readonly TrialReport[];
  readonly speedHints: string[];
  baseline?: Baseline;
  scheduler?: Scheduler;
  /** That of the first testbed. */
  pool?: KeptProcesses;
  failure?: AppProblem | undefined;
  /** Set if `serial` compares nothing that these operations change. */
  blindness?: AppProblem | undefined;
  /** Set if `serial` cannot compare the work, because it varies between runs. */
  maskedWork?: AppProblem | undefined;
  isFinished: boolean;
}

export function emptyResult(part: TestPart): PartResult {
  return {
    part,
    speedHints: [],
    isFinished: false,
    get trials() {
      return this.scheduler?.trials ?? [];
    },
  };
}

/** A problem ends only this part. @param label begins its progress lines */
export async function runPart(
  result: PartResult,
  options: PartOptions,
  servers: TestServers,
  label: string,
): Promise<void> {
  const { part } = result;
  const { carryOver } = servers;
  const pools: KeptProcesses[] = [];
  const openPool = async (index: number): Promise<KeptProcesses> => {
    const shared = await servers.testbedAt(index);
    const onProgress = (text: string): void => {
      // Further servers are prepared while the trials run, and must not replace their count.
      if (index === 0) shared.onProgress(label + text);
    };
    const jvm = servers.jvm?.newLauncher();
    const own = { ...shared, file: part.file, direct: new Set(shared.direct), onProgress, jvm };
    const pool = new KeptProcesses(own, result.pool?.evidence);
    servers.undoing.push('processes between trials', () => pool.clear());
    // The replay of a finding comes after this part.
    servers.undoing.push('a lost replica', () => endOutage(own).catch(ignoreInconclusive));
    pools.push(pool);
    return pool;
  };
  try {
    const { baseline, pool } = await baselineAfter(carryOver, part, () => openPool(0));
    Object.assign(result, { baseline, pool });
    if (!options.listOnly) {
      const { testbed } = pool;
      noteKnownProblems(baseline, testbed);
      const only = options.only && idsOf(options.only, part.file.pair).join();
      const facts = servers.renewalWait.offerTo(baseline);
      const data = new FurtherData(baseline);
      const open: OpenSet<KeptProcesses> = async (index) => data.prepare(await openPool(index));
      const sets = trialServers(pool, open, options, baseline);
      result.scheduler = new Scheduler(testbed, facts, { ...options, ...servers, only }, sets);
      collectGarbageEarly();
      const startedMs = performance.now();
      await result.scheduler.run().finally(() => {
        const tookMs = performance.now() - startedMs;
        result.speedHints.push(...sharingHints(testbed, baseline, options.parallelism, tookMs));
        if (data.speedHint !== undefined) result.speedHints.push(data.speedHint);
      });
    }
    await keepForNextPart(carryOver, part, pool);
  } catch (error) {
    if (!(error instanceof Inconclusive) || (await servers.testbedAt(0)).signal.aborted)
      throw error;
    result.failure = error.problem;
  } finally {
    checkComparison(result);
    await Promise.all(pools.map(({ testbed }) => endOutage(testbed).catch(ignoreInconclusive)));
  }
  result.isFinished = true;
  await Promise.all(pools.filter((one) => one !== carryOver.pool).map((one) => one.clear()));
}

function trialServers(
  first: KeptProcesses,
  open: OpenSet<KeptProcesses>,
  { parallelism, only }: PartOptions,
  baseline: Baseline,
): TrialServers {
  const { prepared, copied } = first.testbed;
  const never = { delay: false, pause: false };
  if (obstacleOf(first.testbed) !== undefined)
    return { sets: new ServerSets(first), active: 1, waitsAside: never };
  const sets = new ServerSets(first, open);
  // Other servers would lack the sessions that the serial runs had.
  if ((prepared.callers ?? copied) !== undefined)
    return { sets, active: parallelism ?? 1, waitsAside: never };
  return {
    sets,
    active: parallelism ?? (only === undefined ? undefined : 1),
    // `--jobs 1` keeps the real pauses apart too.
    waitsAside: { delay: true, pause: parallelism !== 1 && usualPauseMs(baseline) > 0 },
  };
}

/**
 * A later serial run may have shown that more of the compared data varies. That also concerns the
 * faults that had finished when a test ended early.
 */
function checkComparison(result: PartResult): void {
  const { baseline } = result;
  if (baseline === undefined) return;
  const { reference } = baseline.serialRuns.basis;
  if (baseline.problems.length === 0) result.blindness = serialProblem(reference, baseline.faults);
  result.maskedWork = maskedWorkProblem(reference, baseline.faults);
}
