import { describe, expect, test } from 'vitest';
import type {
  ExecutionReport,
  CellReport,
  RunReport,
} from '../../../../src/chaos/model/run-report.ts';
import { survivalTable } from '../../../../src/scenario-run/reports/tables.ts';
import {
  omissionLines,
  shortfallText,
  summarySpan,
} from '../../../../src/scenario-run/reports/words.ts';

const execution = (shortfalls: number | undefined): ExecutionReport => ({
  arm: 'main',
  folder: '.',
  tookMs: 0,
  steps: [],
  faults: [],
  invariants: [],
  problems: [],
  schedulerLagMs: 0,
  shortfalls,
});

const cell = (main: ExecutionReport, control: ExecutionReport): CellReport => ({
  scenario: 's',
  title: 't',
  column: 'redis-wait',
  protocol: 'redis-wait',
  target: 'redis://h:1',
  round: 1,
  outcome: 'passed',
  problems: [],
  main,
  controls: [{ mutate: 'm', result: 'went-red', note: '', arm: control }],
});

test('sums replica shortfalls over a scenario and its controls', () => {
  expect(shortfallText(cell(execution(2), execution(3)))).toBe('5 operations');
  expect(shortfallText(cell(execution(0), execution(0)))).toBe('none');
});

test('reports no shortfall count for a protocol that requires no replicas', () => {
  expect(shortfallText(cell(execution(undefined), execution(undefined)))).toBeUndefined();
});

describe('survivalTable', () => {
  const ran = (more: Partial<CellReport>): CellReport => ({
    ...cell(execution(undefined), execution(undefined)),
    ...more,
  });
  const broken: ExecutionReport = {
    ...execution(undefined),
    invariants: [
      {
        invariant: 'mutual-exclusion:service',
        verdict: 'violated',
        expected: 'violated',
        reportOnly: false,
        exercised: 1,
        note: '',
        witness: [],
        witnessLines: [],
      },
    ],
  };
  const report: RunReport = {
    schemaVersion: 1,
    runId: 'r',
    tool: '0',
    startedAt: '',
    tookMs: 1000,
    seed: '1',
    planHash: '',
    outcome: 'passed',
    exitCode: 0,
    undoFailed: false,
    cells: [
      ran({ scenario: 'a', column: 'redis' }),
      ran({ scenario: 'a', column: 'etcd' }),
      ran({ scenario: 'a', column: 'etcd', round: 2, outcome: 'inconclusive' }),
      ran({ scenario: 'b', column: 'redis', main: broken }),
    ],
    notApplicable: [{ scenario: 'b', title: 't', column: 'etcd', reason: 'no replicas' }],
  };

  test('marks non-applicable cells and uses the worst round', () => {
    const rows = survivalTable(report)?.rows.map((cells) => cells.map(({ text }) => text));
    expect(rows).toEqual([
      ['a', 'survives', 'inconclusive'],
      ['b', 'violated, as expected', 'not applicable'],
    ]);
    expect(survivalTable(report)?.rows[1]?.[2]?.tone).toBe('warn');
    expect([...omissionLines(report)]).toEqual([['Not applicable', ['b on etcd: no replicas']]]);
  });

  test('the last line omits a scenario that ran elsewhere, unless it lacked a permission', () => {
    const omitted = (scenario: string, lacksPermission: boolean): string =>
      summarySpan({
        ...report,
        notApplicable: [{ scenario, title: 't', column: 'etcd', reason: 'r', lacksPermission }],
      }).text;
    expect(omitted('b', false)).not.toContain('left out');
    expect(omitted('b', true)).toContain(' · left out: b on etcd · ');
    expect(omitted('c', false)).toContain(' · left out: c · ');
  });

  test('a pass counts the faults that were not permitted', () => {
    const cells = [ran({ situation: { scenario: 'a', fault: 'pause' } })];
    const notApplicable = ['a.lose-replica', 'a.lose-primary'].map((scenario) => ({
      ...{ scenario, title: 't', column: 'redis' },
      ...{ reason: 'r', lacksPermission: true },
    }));
    expect(summarySpan({ ...report, cells, notApplicable }).text).toContain('2 faults NOT TESTED');
  });

  test('a pass says that faults took effect only if workers ran', () => {
    const situation = { scenario: 'a', fault: 'pause' } as CellReport['situation'];
    const simulated = { ...report, cells: [ran({ situation })], notApplicable: [] };
    expect(summarySpan(simulated).text).toContain('faults were simulated');
    expect(summarySpan(report).text).toContain('every fault took effect');
    const mixed = { ...simulated, cells: [...simulated.cells, ran({ scenario: 'b' })] };
    expect(summarySpan(mixed).text).toContain('the faults of a were simulated; the others took');
  });

  test('is omitted for a single scenario', () => {
    const cells = report.cells.filter(({ scenario }) => scenario === 'a');
    expect(survivalTable({ ...report, cells, notApplicable: [] })).toBeUndefined();
  });
});
