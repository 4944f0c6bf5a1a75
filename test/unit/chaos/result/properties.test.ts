/** Properties of `judgeResult`, on generated tests and on a saved run and test. */
import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import {
  migrateTestReport,
  type StoredTestReport,
} from '../../../../src/chaos/store/migrate-test-report.ts';
import { mergeShards } from '../../../../src/chaos/shards/merge.ts';
import { reportOf } from '../../../../src/chaos/shards/saved.ts';
import { resultOfRun, withRunOutcome } from '../../../../src/chaos/result/of-run.ts';
import { resultOfTest } from '../../../../src/chaos/result/of-test.ts';
import { judgeResult } from '../../../../src/chaos/result/outcome.ts';
import type { AppReport, TrialReport } from '../../../../src/chaos/model/app-report.ts';
import type { CellReport, RunReport } from '../../../../src/chaos/model/run-report.ts';
import {
  faultOutcomes,
  mergedTest,
  trialKinds,
  wholeTest,
  type TestSketch,
  type TrialKind,
} from './test-sketch.ts';

const read = (name: string): unknown =>
  JSON.parse(
    gunzipSync(readFileSync(new URL(`../../../fixtures/gate/${name}`, import.meta.url))).toString(),
  );
const outcomeOf = (report: AppReport) => judgeResult(resultOfTest(report)).outcome;

const otherFaults = ['pause', 'crash', 'waiter', 'lose-primary', 'disk-stall'];

function sketches(kinds: fc.Arbitrary<TrialKind[]>): fc.Arbitrary<TestSketch> {
  return fc
    .tuple(fc.subarray(otherFaults), fc.integer({ min: 1, max: 2 }))
    .chain(([others, partCount]) => {
      const faults = ['overlap', ...others];
      const part = fc.record(Object.fromEntries(faults.map((fault) => [fault, kinds])));
      return fc.record({
        parts: fc.array(part, { minLength: partCount, maxLength: partCount }),
        namedFaults: fc.subarray(faults),
      });
    });
}

const passingKinds = fc
  .array(fc.constantFrom<TrialKind>('passed', 'tolerated', 'unreached'), { maxLength: 2 })
  .map((kinds): TrialKind[] => ['passed', ...kinds]);
const anyKinds = fc.oneof(
  { weight: 4, arbitrary: passingKinds },
  fc.array(fc.constant<TrialKind>('unreached'), { maxLength: 2 }),
  fc.array(fc.constantFrom(...(Object.keys(trialKinds) as TrialKind[])), { maxLength: 3 }),
);
const shardCounts = fc.integer({ min: 1, max: 4 });
const assignments = fc.array(fc.nat(), { minLength: 40, maxLength: 40 });

describe('test', () => {
  test('any split into shards gives the outcome of the whole, of each fault and of each combination', () => {
    const seen = new Set<string>();
    const summaryOf = (report: AppReport) => ({
      ...judgeResult(resultOfTest(report)),
      stored: [report.outcome, report.exitCode],
      faults: faultOutcomes(report),
      leftOut: report.skippedFaults.map(({ fault }) => fault).sort(),
      operations: report.operations,
    });
    const property = fc.property(
      sketches(anyKinds),
      shardCounts,
      assignments,
      (sketch, count, assignment) => {
        const whole = wholeTest(sketch);
        seen.add(whole.outcome);
        expect(summaryOf(mergedTest(sketch, count, assignment))).toEqual(summaryOf(whole));
      },
    );
    fc.assert(property, { numRuns: 300 });
    expect([...seen].sort()).toEqual(['inconclusive', 'passed', 'violated']);
  });

  type Damage = (victim: TrialReport, trials: readonly TrialReport[]) => readonly TrialReport[];
  const change =
    (changes: Partial<TrialReport>): Damage =>
    (victim, trials) =>
      trials.map((one) => (one === victim ? { ...one, ...changes } : one));
  const damages: Record<string, Damage> = {
    'a proof is removed': change({ evidence: [] }),
    'a proof is false': change({
      evidence: [true, false].map((holds) => ({ source: 'proxy', fact: 'A was held', holds })),
    }),
    'a trial is removed': (victim, trials) => trials.filter((one) => one !== victim),
    'all trials of a fault are removed': ({ fault }, trials) =>
      trials.filter((one) => one.fault !== fault),
  };

  test.each(Object.entries(damages))(
    'if %s, that fault and the whole are inconclusive, and the other faults still pass',
    (_name, damage) => {
      fc.assert(
        fc.property(sketches(passingKinds), fc.nat(), (sketch, seed) => {
          const report = wholeTest(sketch);
          const passed = report.trials.filter(({ outcome }) => outcome === 'passed');
          const victim = passed[seed % passed.length] ?? expect.unreachable();
          const damaged = { ...report, trials: damage(victim, report.trials) };
          expect([outcomeOf(report), outcomeOf(damaged)]).toEqual(['passed', 'inconclusive']);
          expect(faultOutcomes(damaged)).toEqual({
            ...faultOutcomes(report),
            [victim.fault]: 'inconclusive',
          });
        }),
      );
    },
  );

  test('a saved pass without progress needs its trials, their proofs and an invariant', () => {
    const saved = migrateTestReport(read('test.json.gz') as StoredTestReport);
    const withAll = (changes: object) => saved.trials.map((one) => ({ ...one, ...changes }));
    expect(outcomeOf(saved)).toBe('passed');
    const evidence = [{ source: 'proxy', fact: 'A was held', holds: false }];
    for (const trials of [
      [],
      withAll({ evidence }),
      withAll({ evidence: [] }),
      withAll({ exercised: [] }),
    ])
      expect(outcomeOf({ ...saved, trials })).toBe('inconclusive');
  });
});

describe('run', () => {
  const saved = read('run.json.gz') as RunReport;
  const withMain = (cell: CellReport, changes: object): CellReport => ({
    ...cell,
    main: cell.main && { ...cell.main, ...changes },
  });
  const withFaults = (changes: object) => (cell: CellReport) =>
    withMain(cell, { faults: cell.main?.faults.map((one) => ({ ...one, ...changes })) });
  const damages: ((cell: CellReport) => CellReport)[] = [
    withFaults({ proven: false }),
    withFaults({ evidence: [] }),
    withFaults({ evidence: [{ holds: false }] }),
    (cell) => withMain(cell, { faults: [] }),
    (cell) => withMain(cell, { invariants: [] }),
    (cell) => ({ ...cell, main: undefined }),
    (cell) => ({ ...cell, controls: [] }),
    (cell) => ({
      ...cell,
      controls: cell.controls.map((one) => ({ ...one, result: 'stayed-green' })),
    }),
  ];
  const violate = (cell: CellReport) =>
    withMain(cell, {
      invariants: cell.main?.invariants.map((one) => ({ ...one, verdict: 'violated' })),
    });
  const faulted = saved.cells.flatMap(({ situation }, index) =>
    situation?.fault === undefined ? [] : index,
  );
  const changedRuns = (changes: typeof damages) =>
    fc.tuple(fc.constantFrom(...faulted), fc.constantFrom(...changes)).map(([victim, change]) => ({
      ...saved,
      cells: saved.cells.map((cell, index) => (index === victim ? change(cell) : cell)),
    }));

  test('removing or falsifying a proof never leaves a pass', () => {
    expect(judgeResult(resultOfRun(saved)).outcome).toBe('passed');
    fc.assert(
      fc.property(changedRuns(damages), (run) => {
        expect(judgeResult(resultOfRun(run)).outcome).toBe('inconclusive');
      }),
    );
  });

  test('any split into shards gives the outcome of the whole', () => {
    const runs = fc.oneof(fc.constant(saved), changedRuns(damages), changedRuns([violate]));
    fc.assert(
      fc.property(runs, shardCounts, assignments, (run, count, assignment) => {
        const shards = Array.from({ length: count }, (_, index) => {
          const cells = run.cells.filter((_cell, at) => (assignment[at] ?? at) % count === index);
          const shard = { index: index + 1, count, fingerprint: '', planned: run.cells };
          return { folder: '.', report: { ...withRunOutcome({ ...run, cells }), shard } };
        });
        expect(reportOf(mergeShards(shards))).toMatchObject(judgeResult(resultOfRun(run)));
      }),
    );
  });
});
