import { expect, test } from 'vitest';
import type { ExecutionReport } from '../../../src/domain/run/run-report.ts';
import { statementLines } from '../../../src/reports/run/situations.ts';

test('a long statement is shown in full once', () => {
  const text = `DELETE FROM job WHERE ${'id = 1 OR '.repeat(40)}id = 2`;
  const statements = ['A', 'B'].map((worker) => ({ worker, text, outcome: 'committed' }));
  const lines = statementLines({ statements } as unknown as ExecutionReport, 300);
  expect(lines.map((line) => line.includes(text))).toEqual([true, false]);
});
