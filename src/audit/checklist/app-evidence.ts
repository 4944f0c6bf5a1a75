/** Evaluates saved application tests for each point. A pass covers only the trials that ran. */
import type { PointId, SourceResult } from '../../domain/audit/checklist.ts';
import {
  reservedInvariants,
  trialId,
  type AppReport,
  type Finding,
  type TrialReport,
} from '../../domain/run/app-report.ts';
import type { CauseCode } from '../../domain/run/violation.ts';
import { isAcceptable, isFailure } from '../../domain/run/app-verdicts.ts';
import { outdatedResult, type Age } from './staleness.ts';
import { newestFirst } from '../../domain/run/shard.ts';

interface Rule {
  /** The faults relevant to the point. Default: all. */
  readonly faults?: readonly string[];
  readonly failsOn: (finding: Finding) => boolean;
  /** Describes the coverage gap of a passed test, given the trials of one fault. */
  readonly gap: (trials: readonly TrialReport[], test: AppReport) => string | undefined;
  /** If set, only this fault can answer the point. The others can still fail it. */
  readonly requires?: string;
}

/** The other server faults can pass although a failover would lose the lock. */
const failoverFaults: readonly string[] = ['lose-primary', 'change-leader', 'partition'];
const isAboutData = ({ kind }: Finding): boolean => kind !== 'lock';
const always = (): boolean => true;

const causedBy =
  (...codes: readonly CauseCode[]): Rule['failsOn'] =>
  ({ cause }) =>
    codes.some((code) => code === cause?.code);

const rules: Readonly<Partial<Record<PointId, Rule>>> = {
  scope: { faults: ['overlap'], failsOn: causedBy('different-locks'), gap: secondInputGap },
  writers: {
    faults: ['overlap', 'error'],
    failsOn: causedBy(
      'no-lock',
      'write-outside-lock',
      'ignored-failed-acquire',
      'continued-after-error',
    ),
    gap: secondInputGap,
  },
  ttl: { faults: ['cut'], failsOn: always, gap: invariantGap },
  owner: {
    requires: 'pause',
    failsOn: ({ invariant }) => ['no-foreign-release', 'no-foreign-renewal'].includes(invariant),
    gap: ownerGap,
  },
  failover: { faults: failoverFaults, failsOn: always, gap: invariantGap },
  'fence-checked': {
    faults: ['pause', 'cut'],
    requires: 'pause',
    failsOn: isAboutData,
    gap: staleWriteGap,
  },
  idempotence: {
    faults: ['error', 'crash', 'stop', 'lose-reply'],
    failsOn: isAboutData,
    gap: invariantGap,
  },
  'fault-tests': { failsOn: always, gap: invariantGap },
};

function invariantGap(
  _trials: readonly TrialReport[],
  { invariants, verdicts }: AppReport,
): string | undefined {
  return (verdicts?.some(({ builtIn }) => !builtIn) ??
    invariants.length > reservedInvariants.length)
    ? undefined
    : 'the application file declares no invariants; add one and repeat `fencepost test`';
}

/** Equal instances take the same lock, so they say nothing about other inputs and writers. */
function secondInputGap(trials: readonly TrialReport[], test: AppReport): string | undefined {
  return test.origin?.distinctB === true
    ? invariantGap(trials, test)
    : 'not tested: both instances did the same work; give B another input or operation in app.b';
}

/** Only in a pair does B still hold the lock when A resumes. An expired session cannot deliver its request. */
function ownerGap(trials: readonly TrialReport[], { points }: AppReport): string | undefined {
  const tested = trials
    .filter(
      ({ pair, takeover, outcome }) =>
        pair !== undefined && takeover && ['passed', 'not-delivered'].includes(outcome),
    )
    .map(({ point }) => point.lockEffect);
  const renews = points.some(({ lockEffect }) => lockEffect === 'renew');
  if (!tested.includes('release'))
    return 'not tested: in no trial did the program release the lock while another instance held it';
  return renews && !tested.includes('renew')
    ? 'not tested: in no trial did the program renew the lock while another instance held it'
    : undefined;
}

function staleWriteGap(trials: readonly TrialReport[], test: AppReport): string | undefined {
  const tested = trials.some(
    ({ point, timing, takeover, delivered, outcome }) =>
      timing === undefined &&
      point.writes &&
      point.lockEffect === undefined &&
      takeover &&
      delivered &&
      outcome === 'passed',
  );
  return tested
    ? invariantGap(trials, test)
    : 'not tested: in no trial did the old holder write after another instance took the lock';
}

/** The tests of one application, newest first. */
interface Application {
  readonly name: string;
  readonly file: string | undefined;
  readonly tests: readonly AppReport[];
}

export function appResults(
  id: PointId,
  saved: readonly AppReport[],
  age: Age,
): readonly SourceResult[] {
  const rule = rules[id];
  if (rule === undefined) return [];
  return applications(saved).flatMap((app) => {
    const faults = new Set<string>(app.tests.flatMap((test) => test.faults));
    if (rule.requires !== undefined || id === 'fault-tests') faults.add('pause');
    const results = [...faults]
      .filter((fault) => rule.faults?.includes(fault) ?? true)
      .flatMap((fault) => {
        const result = faultResult(app, fault, rule, age);
        return fault === (rule.requires ?? fault) ||
          ['contradicted', 'tolerated'].includes(result.state)
          ? result
          : [];
      });
    const lacksFailover =
      id === 'fault-tests' && !failoverFaults.some((fault) => faults.has(fault));
    return lacksFailover ? [...results, failoverMissing(app)] : results;
  });
}

/** The examples that ship with fencepost are not the team's code. */
function applications(saved: readonly AppReport[]): readonly Application[] {
  const own = saved
    .filter(({ origin, outcome }) => origin?.example === false && outcome !== 'listed')
    .sort(newestFirst);
  return [...new Set(own.map(({ name }) => name))].map((name) => {
    const tests = own.filter((test) => test.name === name);
    return { name, file: tests[0]?.origin?.file, tests };
  });
}

function faultResult(
  { name, file, tests }: Application,
  fault: string,
  rule: Rule,
  age: Age,
): SourceResult {
  const source = `test ${name} (${fault})`;
  const need = { kind: 'test', file, fault } as const;
  const relevant = tests.filter(({ faults }) => faults.some((one) => one === fault));
  const violations = ({ findings }: AppReport): readonly Finding[] =>
    findings.filter((one) => one.fault === fault && isFailure(one));
  // A partial test that found nothing does not replace an earlier result.
  const test =
    relevant.find(
      (one) => isComplete(one, fault) || one.problems.length + violations(one).length > 0,
    ) ?? relevant[0];
  if (test === undefined)
    return { source, state: 'unknown', text: 'no saved test', absent: true, need };
  const next = `fencepost report ${test.runId}`;
  const violated = violations(test)
    .filter(rule.failsOn)
    .map(({ invariant }) => invariant);
  if (violated.length > 0)
    return {
      source,
      state: 'contradicted',
      text: `violated ${violated.join(', ')} in run ${test.runId}`,
      next,
    };
  const outdated = outdatedResult(test.startedAt, test.origin?.source, age);
  if (outdated !== undefined) return { source, ...outdated, need };
  const [problem] = test.problems;
  if (problem !== undefined) {
    const newer =
      test === relevant[0] ? '' : '; a newer test does not count, because it skipped trials';
    return {
      source,
      state: 'missing',
      text: `inconclusive: ${problem.message}${newer}`,
      next,
      need,
    };
  }
  if (!isComplete(test, fault)) {
    const text = 'some trials were not run (--only, --max-points or --fail-fast)';
    return { source, state: 'unknown', text, next, need };
  }
  return { source, ...completedResult(test, fault, rule), next };
}

function completedResult(
  test: AppReport,
  fault: string,
  rule: Rule,
): Pick<SourceResult, 'state' | 'text'> {
  const trials = test.trials.filter((trial) => trial.fault === fault);
  const count = (outcome: TrialReport['outcome']): number =>
    trials.filter((trial) => trial.outcome === outcome).length;
  const findings = test.findings.filter((finding) => finding.fault === fault);
  const risks = findings
    .filter(rule.failsOn)
    .flatMap(({ invariant, tolerated }) =>
      tolerated === undefined ? [] : `${invariant} is violated in run ${test.runId}: ${tolerated}`,
    );
  if (risks.length > 0) return { state: 'tolerated', text: risks.join('; ') };
  if (trials.some((trial) => trial.outcome === 'violated' && !isAcceptable(trial)))
    return {
      state: 'unknown',
      text: 'the test failed on an invariant that this checklist point does not cover',
    };
  const gap = count('passed') === 0 ? 'no trial passed' : rule.gap(trials, test);
  if (gap !== undefined) return { state: 'unknown', text: gap };
  const limits = test.notCovered.filter((note) => note.includes(`${fault} pair`));
  return {
    state: 'ok',
    text: `${count('passed')} of ${trials.length} trials passed in run ${test.runId}${limits.length === 0 ? '' : `. ${limits.join(' ')}`}`,
  };
}

function isComplete({ origin, planned, trials, equivalent }: AppReport, fault: string): boolean {
  const ran = new Set([...trials.map(({ id }) => id), ...(equivalent?.points ?? [])]);
  return (
    origin?.only === undefined &&
    planned.every((spec) => spec.fault !== fault || ran.has(trialId(spec)))
  );
}

/** `all` selects the failover that suits the lock service. */
function failoverMissing({ name, file, tests }: Application): SourceResult {
  const source = `test ${name} (failover)`;
  const skipped = (tests[0]?.skippedFaults ?? []).filter(({ fault }) =>
    failoverFaults.includes(fault),
  );
  if (skipped.length > 0) {
    const text = skipped.map(({ fault, reason }) => `${fault} was skipped: ${reason}`).join('; ');
    return {
      source,
      state: 'unknown',
      text,
      next: 'sign an answer under points.fault-tests.answer',
    };
  }
  return {
    source,
    state: 'unknown',
    text: 'no saved test',
    absent: true,
    need: { kind: 'test', file, fault: 'all' },
  };
}
