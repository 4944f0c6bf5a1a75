/** Selects the violation that an HTML report opens with, and states what led to it. */
import type {
  CellReport,
  ExecutionReport,
  InvariantReport,
  RunReport,
} from '../../domain/run/run-report.ts';
import { element } from '../writers/html.ts';
import { cellName, invariantTone } from './words.ts';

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

export function violationHtml(
  { cell, execution, invariant }: Violation,
  report: RunReport,
): string {
  const { expected, note, because, witnessLines } = invariant;
  const tone = invariantTone(invariant);
  const kind = expected === 'violated' ? 'Expected violation' : 'First violation';
  const faults = execution.faults.map(
    ({ fault, target, beganAtMs, proven }) =>
      `${fault} of ${target} at ${(beganAtMs / 1000).toFixed(2)} s${proven ? '' : ' (not proven)'}`,
  );
  // A custom invariant has no witness events, so the steps stand in for them.
  const steps = execution.timeline.map(({ text }) => text).join(' → ');
  return [
    `<div class="first${tone === 'bad' ? '' : ' expected'}">`,
    element('strong', `${kind}: ${invariant.invariant} in ${cellName(cell, report)}`, tone),
    element('p', `Cause: ${note}`),
    witnessLines.length === 0
      ? element('p', `Steps: ${steps}`)
      : `<ol>${witnessLines.map((line) => element('li', line)).join('')}</ol>`,
    faults.length === 0 ? '' : element('p', `Injected faults: ${faults.join('; ')}`),
    because === undefined ? '' : element('p', `Expected ${expected}: ${because}`),
    '</div>',
  ].join('\n');
}
