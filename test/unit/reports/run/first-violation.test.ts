import { expect, test } from 'vitest';
import type { InvariantReport, RunReport } from '../../../../src/domain/run/run-report.ts';
import { firstViolation } from '../../../../src/reports/run/first-violation.ts';
import { runDocument } from '../../../../src/reports/run/document.ts';
import { writeHtml } from '../../../../src/reports/writers/html.ts';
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

test('the page opens with the earliest unexpected violation and its cause', () => {
  const report = reportOf(
    'failed',
    violation('noted', 1, { reportOnly: true }),
    intended,
    violation('late', 9),
    violation('early', 5),
  );
  const opening = /<h1.*?<\/div>/s.exec(writeHtml(runDocument(report, () => undefined)))?.[0];
  expect(opening).toMatch(/First violation: early .*note of early.*event 5.*pause of A/s);
});

test('an expected violation is highlighted only if the run passed', () => {
  expect(firstViolation(reportOf('passed', intended))?.invariant).toBe(intended);
  expect(firstViolation(reportOf('inconclusive', intended))).toBeUndefined();
});
