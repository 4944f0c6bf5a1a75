import { expect, test } from 'vitest';
import type { InvariantReport, RunReport } from '../../../../src/chaos/model/run-report.ts';
import { firstViolation } from '../../../../src/scenario-run/reports/first-violation.ts';
import { runDocument } from '../../../../src/scenario-run/reports/document.ts';
import { plainPaint } from '../../../../src/base/platform/terminal/paint.ts';
import { verdictMatrix } from '../../../../src/scenario-run/reports/tables.ts';
import { renderRun } from '../../../../src/scenario-run/reports/terminal.ts';
import { writeMarkdown } from '../../../../src/base/reports/writers/markdown.ts';
import { writeHtml } from '../../../../src/base/reports/writers/html.ts';
import { hostileReport } from '../../../helpers/hostile-report.ts';

const violation = (
  invariant: string,
  lastSeq: number,
  more: Partial<InvariantReport> = {},
): InvariantReport => ({
  invariant,
  verdict: 'violated',
  expected: 'held',
  reportOnly: false,
  exercised: 1,
  note: `note of ${invariant}`,
  witness: [0, lastSeq],
  witnessLines: [`event ${lastSeq}`],
  ...more,
});

const reportOf = (outcome: RunReport['outcome'], ...invariants: InvariantReport[]): RunReport => ({
  ...hostileReport,
  outcome,
  cells: hostileReport.cells.map((cell) => ({
    ...cell,
    main: cell.main && { ...cell.main, invariants },
  })),
});

const intended = violation('intended', 2, { expected: 'violated' });

test('the page shows the earliest unexpected violation and its cause', () => {
  const report = reportOf(
    'failed',
    violation('noted', 1, { reportOnly: true }),
    intended,
    violation('late', 9),
    violation('early', 5),
  );
  const opening = /First violation.*?<\/div>/s.exec(
    writeHtml(runDocument(report, () => undefined)),
  )?.[0];
  expect(opening).toMatch(/First violation: early .*note of early.*event 5.*A acquires/s);
});

test('an expected violation is highlighted only if the run passed', () => {
  expect(firstViolation(reportOf('passed', intended))?.invariant).toBe(intended);
  expect(firstViolation(reportOf('inconclusive', intended))).toBeUndefined();
});

test('the terminal and the page begin with each invariant under the fault, violations first', () => {
  const report = reportOf(
    'failed',
    violation('unused', 1, { verdict: 'not-exercised' }),
    violation('noted', 1, { reportOnly: true }),
    violation('broken', 5),
  );
  const order =
    /Under pause[^]*broken\W+VIOLATED[^]*unused\W+not tested[^]*noted was violated[^]*note of broken/;
  expect(renderRun(report, plainPaint, 200).join('\n')).toMatch(order);
  expect(writeMarkdown(runDocument(report, () => undefined))).toMatch(order);
});

test('a run of statements that scrolls ends with its invariants, only in a terminal', () => {
  const whole = reportOf('failed', violation('paid-once', 5));
  const problems = Array.from({ length: 24 }, (_, at) => `problem ${at}`);
  const situation = { scenario: 'wallet', fault: 'pause' };
  const cells = whole.cells.map((cell) => ({ ...cell, situation, problems }));
  const endOf = (columns?: number): string =>
    renderRun({ ...whole, cells }, plainPaint, columns)
      .slice(-8)
      .join('\n');
  expect(endOf(80)).toContain('paid-once: VIOLATED under pause');
  expect(endOf()).not.toContain('under pause');
});

test.each([
  [[], 'held'],
  [['pause is not proven'], 'inconclusive'],
])('with the problems %j, an invariant that was true is %s', (problems, result) => {
  const whole = reportOf('passed', violation('kept', 1, { verdict: 'held' }));
  const cells = whole.cells.map((cell) => ({
    ...cell,
    outcome: 'passed' as const,
    problems,
    controls: [{ mutate: 'm', result: 'went-red', note: '' } as const],
    main: cell.main && { ...cell.main, faults: [], problems: [] },
  }));
  expect(verdictMatrix(cells, whole)?.rows[0]?.map(({ text }) => text)).toEqual(['kept', result]);
});
