/** Selects the violation that a report opens with, and states what led to it. */
import type {
  CellReport,
  ExecutionReport,
  InvariantReport,
  RunReport,
} from '../../domain/run/run-report.ts';
import { list, paragraph, section, type Block } from '../model.ts';
import { verdictSpan } from './tables.ts';
import { cellName, seconds } from './words.ts';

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
    return execution.invariants
      .filter(({ verdict, reportOnly }) => verdict === 'violated' && !reportOnly)
      .sort((a, b) => completedAt(a) - completedAt(b))
      .map((invariant) => ({ cell, execution, invariant }));
  });
  return all.find(({ invariant }) => outcome === 'passed' || invariant.expected !== 'violated');
}

/** The sequence number of the last event that is needed to show the violation. */
function completedAt({ witness }: InvariantReport): number {
  return witness.length === 0 ? Number.MAX_SAFE_INTEGER : Math.max(...witness);
}

export function violationCallout(
  { cell, execution, invariant }: Violation,
  report: RunReport,
): Block | undefined {
  const { expected, note, because, witnessLines } = invariant;
  const { tone } = verdictSpan(invariant);
  const kind = expected === 'violated' ? 'Expected violation' : 'First violation';
  const faults = execution.faults.map(
    ({ fault, target, beganAtMs, proven }) =>
      `${fault} of ${target} at ${seconds(beganAtMs)} s${proven ? '' : ' (not proven)'}`,
  );
  // A custom invariant has no witness events, so the steps stand in for them.
  const steps = execution.timeline.map(({ text }) => text).join(' → ');
  const content = [
    paragraph(`Cause: ${note}`),
    list(witnessLines, { ordered: true }) ?? paragraph(`Steps: ${steps}`),
    faults.length === 0 ? undefined : paragraph(`Injected faults: ${faults.join('; ')}`),
    paragraph(because && `Expected ${expected}: ${because}`),
  ];
  const text = `${kind}: ${invariant.invariant} in ${cellName(cell, report)}`;
  return section({ text, tone }, content, 'callout');
}
