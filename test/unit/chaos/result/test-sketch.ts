/** Builds the facts of a test from a short description, as its engine would report them. */
import { findingsOf } from '../../../../src/app-test/explain/findings.ts';
import { mergeShards } from '../../../../src/chaos/shards/merge.ts';
import { resultOfTest, withTestOutcome } from '../../../../src/chaos/result/of-test.ts';
import { judgeResult } from '../../../../src/chaos/result/outcome.ts';
import type { TestFacts } from '../../../../src/chaos/result/test-facts.ts';
import type { AppProblem, AppReport, TrialReport } from '../../../../src/chaos/model/app-report.ts';
import { invariantVerdicts } from '../../../../src/chaos/model/app-verdicts.ts';
import { trialId } from '../../../../src/chaos/model/trial-names.ts';
import { pairName } from '../../../../src/chaos/model/operation-pairs.ts';
import type { TestProgress } from '../../../../src/chaos/model/test-progress.ts';

export const problem = (code: AppProblem['code']): AppProblem => ({
  code,
  message: code,
  hint: '',
});
const violation = { invariant: 'sum', kind: 'sql', detail: '' } as const;

export const trialKinds = {
  passed: {},
  unchecked: { exercised: [] },
  unreached: { outcome: 'not-reached', note: 'B did not take over', exercised: [] },
  unproven: { outcome: 'inconclusive', problem: problem('fault-not-proven') },
  bypassed: { outcome: 'inconclusive', problem: problem('proxy-bypassed') },
  violated: { outcome: 'violated', violations: [violation] },
  unconfirmed: { outcome: 'violated', violations: [violation], expiry: 'shortened' },
  tolerated: {
    outcome: 'violated',
    violations: [{ ...violation, invariant: 'mail', tolerated: 'harmless' }],
  },
} satisfies Record<string, Partial<TrialReport>>;
export type TrialKind = keyof typeof trialKinds;

export interface TestSketch extends Partial<
  Pick<TestProgress, 'namedFaults' | 'serialOnly' | 'mustRenew'>
> {
  /** For each combination of operations, the trials of each fault. */
  readonly parts: readonly Readonly<Record<string, readonly TrialKind[]>>[];
  readonly unfinishedFaults?: readonly string[];
  readonly problems?: readonly AppProblem[];
}

const ending = { isInterrupted: false, undoFailed: false };

function operationsOf({ parts }: TestSketch, index: number) {
  return parts.length === 1 ? undefined : { A: 'pay', B: `other-${index}` };
}

function trialsOf(sketch: TestSketch): readonly TrialReport[] {
  return sketch.parts.flatMap((part, index) =>
    Object.entries(part).flatMap(([fault, kinds]) =>
      kinds.map((kind, at): TrialReport => {
        const point = {
          id: `db:00000${at}`,
          channel: 'db',
          request: 'UPDATE',
          occurrence: 1,
          writes: true,
        };
        const spec = { fault, point, operations: operationsOf(sketch, index) };
        return {
          ...spec,
          id: trialId(spec),
          outcome: 'passed',
          expiry: 'natural',
          takeover: true,
          delivered: true,
          violations: [],
          exercised: ['sum'],
          evidence: [{ source: 'proxy', fact: 'A was held', holds: true }],
          events: [],
          instances: [],
          tookMs: 0,
          ...trialKinds[kind],
        };
      }),
    ),
  );
}

function factsOf(sketch: TestSketch, trials: readonly TrialReport[]): TestFacts {
  const { namedFaults = [], serialOnly = [], unfinishedFaults = [], problems = [] } = sketch;
  const planned = trialsOf(sketch);
  const parts = sketch.parts.map((part, index) => {
    const operations = operationsOf(sketch, index);
    return {
      operations,
      combination: operations && pairName(operations),
      faults: Object.keys(part),
      unfinishedFaults,
    };
  });
  const invariants = ['sum', 'mail'].map((invariant) => ({ invariant, builtIn: false }));
  const findings = findingsOf(trials, '');
  return {
    schemaVersion: 1,
    kind: 'application',
    runId: 'run',
    tool: 'test',
    name: 'job',
    origin: { example: false },
    startedAt: new Date().toISOString(),
    tookMs: 0,
    lock: { system: 'redis', names: ['lock'] },
    invariants: ['sum', 'mail'],
    verdicts: invariantVerdicts(invariants, { trials, findings }),
    faults: parts[0]?.faults ?? [],
    skippedFaults: [],
    points: [],
    planned,
    background: [],
    trials,
    operations: parts.flatMap(({ operations }) =>
      operations ? { ...operations, conflicts: [], outcome: 'not-run' } : [],
    ),
    confirmations: [],
    findings,
    problems,
    gaps: [],
    progress: {
      namedFaults,
      isDefault: false,
      serialOnly,
      mustRenew: sketch.mustRenew,
      parts,
      expectedTrials: planned.map(({ id }) => id),
      limitedFaults: [],
      untestedPairs: [],
    },
  };
}

export function wholeTest(sketch: TestSketch, isInterrupted = false): AppReport {
  return withTestOutcome(factsOf(sketch, trialsOf(sketch)), { ...ending, isInterrupted });
}

/** @param assignment chooses the shard of each trial. By default, the shards take turns. */
export function mergedTest(
  sketch: TestSketch,
  count: number,
  assignment: readonly number[] = [],
): AppReport {
  const all = trialsOf(sketch);
  const shards = Array.from({ length: count }, (_, index) => {
    const own = all.filter((_trial, at) => (assignment[at] ?? at) % count === index);
    const shard = { index: index + 1, count, fingerprint: '', planned: all.map(({ id }) => id) };
    return { ...withTestOutcome({ ...factsOf(sketch, own), shard }, ending), shard };
  });
  return mergeShards(shards) as AppReport;
}

export function faultOutcomes(report: AppReport): Readonly<Record<string, string>> {
  const result = resultOfTest(report);
  return Object.fromEntries(
    result.cases.map((one) => [one.fault ?? '', judgeResult({ ...result, cases: [one] }).outcome]),
  );
}
