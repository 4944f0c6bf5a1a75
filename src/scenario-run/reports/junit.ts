/**
 * The test cases of a run: one suite per cell, and one case per invariant, fault and control.
 * Unproven results are errors, so that CI does not pass them. Inapplicable scenarios are skipped
 * cases.
 */
import type {
  CellReport,
  ControlReport,
  FaultReport,
  InvariantReport,
  RunReport,
} from '../../chaos/model/run-report.ts';
import type { TestCase, TestResults } from '../../base/reports/model.ts';
import { cellName, controlText, isControlPassed, verdictText } from './words.ts';
import { eventSentence } from '../../chaos/model/schedule-words.ts';
import { cellSchedule } from './timeline.ts';

export function runTestResults(report: RunReport): TestResults {
  const suites = report.cells.map((cell) => ({
    name: cellName(cell, report) + (cell.situation === undefined ? '' : `: ${cell.title}`),
    cases: casesOf(cell),
    tookMs: cell.main?.tookMs ?? 0,
  }));
  const cases = report.notApplicable.map(({ scenario, column, reason, requested }): TestCase => ({
    name: `${scenario} on ${column}`,
    result: { kind: requested ? 'error' : 'skipped', message: reason },
  }));
  if (cases.length > 0) suites.push({ name: 'not applicable', cases, tookMs: 0 });
  const shards = shardCases(report);
  if (shards.length > 0) suites.push({ name: 'shards', cases: shards, tookMs: 0 });
  return { name: 'fencepost', suites, tookMs: report.tookMs };
}

function shardCases({ outcome, merged }: RunReport): readonly TestCase[] {
  if (outcome === 'empty')
    return [
      { name: 'shard', result: { kind: 'skipped', message: 'no scenario was assigned to it' } },
    ];
  return (merged?.problems ?? []).map(({ code, message, hint }) =>
    errorCase(code, message, [hint]),
  );
}

function errorCase(name: string, message: string, details: readonly string[]): TestCase {
  return { name, result: { kind: 'error', message, details } };
}

function casesOf(cell: CellReport): readonly TestCase[] {
  return [
    ...(cell.main?.invariants ?? [])
      .filter(({ reportOnly }) => !reportOnly)
      .map((one) => invariantCase(one, cell)),
    ...(cell.main?.faults ?? []).map(faultCase),
    ...cell.controls.map(controlCase),
    evidenceCase(cell),
  ];
}

function invariantCase(invariant: InvariantReport, cell: CellReport): TestCase {
  const { verdict, expected, note, witnessLines } = invariant;
  const name = `invariant ${invariant.invariant}`;
  if (verdict === expected) return { name };
  const kind = verdict === 'violated' || verdict === 'held' ? 'failure' : 'error';
  const steps = cellSchedule(cell).lines.map(({ actor, text }) => eventSentence(actor, text));
  const details = [note, ...witnessLines, ...steps].concat(cell.main?.advice ?? []);
  return { name, result: { kind, message: verdictText(invariant), details } };
}

function faultCase({ fault, target, proven, evidence }: FaultReport): TestCase {
  const name = `fault ${fault} of ${target}`;
  if (proven) return { name };
  const facts = evidence.filter(({ holds }) => !holds).map((one) => `${one.source}: ${one.fact}`);
  return errorCase(name, 'no proof that the injected fault took effect', facts);
}

function controlCase(control: ControlReport): TestCase {
  const name = `control ${control.mutate}`;
  return isControlPassed(control)
    ? { name }
    : errorCase(name, controlText(control), [control.note]);
}

/** One extra case for the cell's remaining problems. */
function evidenceCase({ problems, outcome }: CellReport): TestCase {
  const name = 'evidence';
  if (outcome === 'passed' || problems.length === 0) return { name };
  return errorCase(name, `the run is ${outcome}`, problems);
}
