/** Gives the stored report of a test, from any release, the shape of today's. */
import {
  builtInInvariants,
  type AppProblem,
  type AppReport,
  type Finding,
  type ScheduleStep,
  type TrialReport,
} from '../model/app-report.ts';
import { invariantVerdicts } from '../model/app-verdicts.ts';
import { isCoreFault } from '../model/core.ts';
import { gapsOfKind } from '../model/test-gaps.ts';
import type { TestProgress } from '../model/test-progress.ts';
import { isAcceptable } from '../result/trial.ts';

type Lacking<T, Key extends keyof T> = Omit<T, Key> & Partial<Pick<T, Key>>;
type StoredFinding = Lacking<Finding, 'steps'> & { readonly interleaving?: readonly string[] };

type StoredProgress = Lacking<TestProgress, 'limitedFaults'> & {
  readonly scriptOnly?: readonly string[];
};

export interface StoredTestReport extends Lacking<
  Omit<AppReport, 'findings' | 'problems' | 'progress'>,
  'gaps' | 'verdicts'
> {
  readonly progress?: StoredProgress;
  readonly findings: readonly StoredFinding[];
  readonly problems: readonly Lacking<AppProblem, 'hint'>[];
  readonly notCovered?: readonly string[];
}

export function migrateTestReport({ notCovered = [], ...stored }: StoredTestReport): AppReport {
  const findings = stored.findings.map(migrateFinding);
  const trials = stored.trials.map((trial) => migrateTrial(trial, stored.invariants));
  const invariants = stored.invariants.map((invariant) => ({
    invariant,
    builtIn: builtInInvariants.some((one) => one === invariant),
  }));
  return {
    ...stored,
    findings,
    trials,
    problems: stored.problems.map(withHint),
    verdicts: stored.verdicts ?? invariantVerdicts(invariants, { trials, findings }),
    progress: withLimits(stored.progress ?? assumedProgress(stored), stored.faults),
    gaps: stored.gaps ?? gapsOfKind('limit', notCovered),
  };
}

function withHint(problem: Lacking<AppProblem, 'hint'>): AppProblem {
  return { ...problem, hint: problem.hint ?? '' };
}

/** Before 0.3.0, every trial that ran to its end checked every invariant. */
function migrateTrial(trial: TrialReport, invariants: readonly string[]): TrialReport {
  const { problem, exercised } = trial;
  if (problem !== undefined) return { ...trial, problem: withHint(problem) };
  return exercised === undefined && isAcceptable(trial)
    ? { ...trial, exercised: invariants }
    : trial;
}

/** Before 0.3.0, a schedule was a list of sentences, each about the instance that it began with. */
function migrateFinding({ interleaving = [], ...finding }: StoredFinding): Finding {
  const stepsOf = (sentence: string): readonly ScheduleStep[] =>
    sentence
      .replace(/^[AB] |\.$/g, '')
      .split('; ')
      .map((text) => ({ instance: sentence.startsWith('B ') ? 'B' : 'A', text }));
  return { ...finding, steps: finding.steps ?? interleaving.flatMap(stepsOf) };
}

/** Before 0.12.0, no pause ran in real time, and default limits could leave out pairs. */
function withLimits(
  { scriptOnly = [], ...progress }: StoredProgress,
  faults: readonly string[],
): TestProgress {
  const partial = [...scriptOnly, ...progress.untestedPairs.map(({ fault }) => fault)];
  const limited = faults.filter((fault) => isCoreFault(fault) || partial.includes(fault));
  return { ...progress, limitedFaults: progress.limitedFaults ?? limited };
}

/** Before 0.7.0, a report had no progress. This one requires the evidence that those releases did. */
function assumedProgress({ faults, shard }: Pick<AppReport, 'faults' | 'shard'>): StoredProgress {
  return {
    // The merge of shards required every fault.
    namedFaults: shard === undefined ? [] : faults,
    isDefault: false,
    serialOnly: [],
    parts: [{ faults, unfinishedFaults: undefined }],
    expectedTrials: shard?.planned ?? [],
    untestedPairs: [],
  };
}
