import { expect, test } from 'vitest';
import type { CellReport } from '../../../../src/chaos/model/run-report.ts';
import { orderNotes } from '../../../../src/scenario-run/reports/fault-rows.ts';

test.each([
  [32 * 86_400_000, 'up to 32 days '],
  [90_000, 'up to 1m30s '],
])('a longest pause of %i ms is named in words if it is whole days', (maxPauseMs, text) => {
  const cell = { orders: { isExhaustive: true, maxPauseMs } } as CellReport;
  expect(orderNotes([cell]).join()).toContain(text);
});
