/** Selects the violation that a report opens with, and states what led to it. */
import type {
  CellReport,
  ExecutionReport,
  InvariantReport,
  RunReport,
} from '../../chaos/model/run-report.ts';
import { list, paragraph, section, type Block, type Picture } from '../../base/reports/model.ts';
import { verdictSpan } from './tables.ts';
import { withoutReplays } from './fault-rows.ts';
import { causesOf, situationGroups } from './situations.ts';
import { cellPicture, scheduleBlocks } from './timeline.ts';
import { cellName } from './words.ts';

interface Violation {
  readonly cell: CellReport;
  readonly execution: ExecutionReport;
  readonly invariant: InvariantReport;
}

/** Unexpected violations come first. Those of control runs are deliberate, and are left out. */
export function firstViolation({ cells, outcome }: RunReport): Violation | undefined {
  const all = cells.flatMap((cell): Violation[] => {
    const execution = cell.main;
    if (execution === undefined) return [];
    return violationsOf(cell).map((invariant) => ({ cell, execution, invariant }));
  });
  return all.find(({ invariant }) => outcome === 'passed' || invariant.expected !== 'violated');
}

/** The unexpected ones come first, and then those that happened first. */
export function violationsOf({ main }: CellReport): readonly InvariantReport[] {
  const isExpected = ({ expected }: InvariantReport): number => Number(expected === 'violated');
  return (main?.invariants ?? [])
    .filter(({ verdict, reportOnly }) => verdict === 'violated' && !reportOnly)
    .sort((a, b) => isExpected(a) - isExpected(b) || completedAt(a) - completedAt(b));
}

/** The sequence number of the last event that is needed to show the violation. */
function completedAt({ witness }: InvariantReport): number {
  return witness.length === 0 ? Number.MAX_SAFE_INTEGER : Math.max(...witness);
}

/** The cell whose timeline the page opens with. A violation of the user's statements comes first. */
export function openingCell(whole: RunReport): CellReport | undefined {
  const report = withoutReplays(whole);
  const [cause] = [...situationGroups(report).values()].flatMap(causesOf);
  return cause?.cell ?? firstViolation(report)?.cell;
}

export function runViolationPicture(report: RunReport): Picture | undefined {
  const cell = openingCell(report);
  return cell && cellPicture(cell);
}

export function violationCallout(
  { cell, invariant }: Violation,
  report: RunReport,
): Block | undefined {
  const { expected, note, because, witnessLines } = invariant;
  const { tone } = verdictSpan(invariant);
  const kind = expected === 'violated' ? 'Expected violation' : 'First violation';
  const content = [
    paragraph(`Cause: ${note}`),
    list(witnessLines),
    ...scheduleBlocks(cell),
    paragraph(because && `Expected ${expected}: ${because}`),
  ];
  const text = `${kind}: ${invariant.invariant} in ${cellName(cell, report)}`;
  return section({ text, tone }, content, 'callout');
}
