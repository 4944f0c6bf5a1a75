import { describe, expect, test } from 'vitest';
import { reportPieces } from '../../../../src/chaos/store/report-pieces.ts';
import type { RunReport } from '../../../../src/chaos/model/run-report.ts';
import { toJsonLine, toJsonText } from '../../../../src/base/platform/terminal/json.ts';
import { hostileReport } from '../../../helpers/hostile-report.ts';

function withCopies(count: number): RunReport {
  const cells = Array.from({ length: count }, () => hostileReport.cells).flat();
  return { ...hostileReport, cells };
}

describe.each([
  { format: 'one line', toJson: toJsonLine },
  { format: 'indented', toJson: toJsonText },
])('$format', ({ toJson }) => {
  test.each([0, 1, 3])('the pieces of %i copies of the cells make the whole text', (count) => {
    const report = withCopies(count);
    expect([...reportPieces(report, toJson)].join('')).toBe(toJson(report));
  });

  test('the longest piece does not grow with the number of cells', () => {
    const longestOf = (report: RunReport): number =>
      Math.max(...[...reportPieces(report, toJson)].map((piece) => piece.length));
    expect(longestOf(withCopies(10))).toBe(longestOf(withCopies(1)));
  });
});
