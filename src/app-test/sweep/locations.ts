/** Replays the trial of each cause once, to read the stacks of its marked steps. A replay decides nothing. */
import { amount } from '../../base/domain/amount.ts';
import type {
  AppReport,
  Finding,
  ScheduleStep,
  TrialReport,
} from '../../chaos/model/app-report.ts';
import { failedExhibits } from '../reports/findings.ts';
import { StackCollector, stepKey, type RuntimeSurvey } from '../locate/observers.ts';
import { SourceTree } from '../locate/source-tree.ts';
import { readers } from '../locate/readers.ts';
import type { PartResult } from './part.ts';
import { runTrial } from './trial.ts';
import { TakeoverTimes } from '../engine/takeover.ts';
import { packageFile } from '../../base/platform/package-files.ts';

export interface Locations {
  /** The steps with their frames, by the steps of the trial. */
  readonly steps: ReadonlyMap<readonly ScheduleStep[] | undefined, readonly ScheduleStep[]>;
  readonly hint: string | undefined;
}

type Results = StackCollector['results'];

const maxReplays = 5;
/** The time for one read of the stacks on a busy machine. */
const readMs = 2000;
const manual = `See "Where in the code" in ${packageFile('docs/reference/app-test-method.md')}.`;

const lacksLine = (step: ScheduleStep): boolean =>
  step.point !== undefined && step.frames?.[0]?.line === undefined;

/** Whether the step is a marked request to an SQL server. Its point begins with the name of that server. */
function isMarkedSql({ point = '' }: ScheduleStep, { pool }: PartResult): boolean {
  const [server = ''] = point.split(':');
  return pool?.testbed.services.get(server)?.sql !== undefined;
}

/** @param endsAtMs the deadline, from `performance.now()` */
export async function locateFindings(
  report: AppReport,
  runs: readonly PartResult[],
  { processes }: RuntimeSurvey,
  endsAtMs: number,
): Promise<Locations> {
  const findings = findingsToLocate(report);
  const steps = new Map<Finding['steps'], readonly ScheduleStep[]>();

  if (!processes.some(({ tool }) => tool !== undefined)) {
    const [first] = processes;
    const hasSql = findings
      .flatMap((one) => one.steps)
      .some((step) => runs.some((run) => isMarkedSql(step, run)));
    if (first === undefined && !hasSql) return { steps, hint: undefined };
    const remedy = first ? readers[first.runtime].install : 'add sqlcommenter comments to the SQL';
    const isBare = findings.some((one) => !one.steps.some(({ frames }) => frames));
    return { steps, hint: isBare ? `To see the code of the marked steps, ${remedy}.` : undefined };
  }
  const reasons: string[] = [];
  for (const [index, finding] of findings.entries()) {
    const results =
      index < maxReplays
        ? await replay(finding, runs, endsAtMs)
        : `only ${maxReplays} findings are replayed`;
    const located = finding.steps.map((step) => {
      if (!lacksLine(step)) return step;
      const result = typeof results === 'string' ? results : results.get(stepKey(step));
      if (typeof result === 'object') return { ...step, frames: result };
      if (step.frames === undefined) reasons.push(result ?? 'the replay did not reach the request');
      return step;
    });
    steps.set(finding.steps, located);
  }
  const hint = `No code location for ${amount(reasons.length, 'marked step')}: ${[...new Set(reasons)].join('; ')}. ${manual}`;
  return { steps, hint: reasons.length > 0 ? hint : undefined };
}

/** For a test that ended early. */
export function withoutReplay(report: AppReport): Locations {
  const hint =
    'The test ended before it looked for the code of the marked steps. To look for it, run the replay command of a finding.';
  return { steps: new Map(), hint: findingsToLocate(report).length > 0 ? hint : undefined };
}

function findingsToLocate(report: AppReport): readonly Finding[] {
  return failedExhibits(report).flatMap(({ main }) => (main.steps.some(lacksLine) ? main : []));
}

/** @returns the results, or why there was no replay */
async function replay(
  finding: Finding,
  runs: readonly PartResult[],

  endsAtMs: number,
): Promise<Results | string> {
  const isOwn = ({ id }: TrialReport): boolean => id === finding.trial;
  const { trials, pool, baseline } = runs.find((run) => run.trials.some(isOwn)) ?? {};
  const trial = trials?.find(isOwn);
  if (!trial || !pool || !baseline) return 'its trial cannot be replayed';
  if (baseline.unit.isScheduled) return 'a replay would wait for another tick';
  const steps = finding.steps.filter(lacksLine);
  if (performance.now() + 2 * trial.tookMs + steps.length * readMs > endsAtMs)
    return 'there was no time for a replay before --deadline';
  const { testbed } = pool;
  const collector = new StackCollector(steps, testbed, new SourceTree(testbed.file.folder));
  testbed.onProgress(`reading the stacks of ${trial.id}`);
  // The finding stands whatever happens to its replay, and the journal undoes what that leaves.
  await runTrial(pool, baseline, trial, {
    naturalExpiry: trial.expiry === 'natural',
    takeovers: new TakeoverTimes(),
    isReplay: true,
    isInLab: trial.isInLab,
    isFresh: true,
    observer: collector.observer,
  })
    .finally(() => pool.clear())
    .catch(() => undefined);
  return collector.results;
}

export function withLocations(report: AppReport, locations: Locations | undefined): AppReport {
  if (locations === undefined) return report;
  const findings = report.findings.map((finding) => ({
    ...finding,
    steps: locations.steps.get(finding.steps) ?? finding.steps,
  }));
  return { ...report, findings, locationHint: locations.hint };
}
