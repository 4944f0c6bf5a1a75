/** Compares verdicts with the scenario's expectations and computes each cell's outcome. Pure. */
import type {
  ExecutionReport,
  CellReport,
  ControlReport,
  InvariantReport,
  ReasonCode,
  RunOutcome,
} from '../../chaos/model/run-report.ts';
import { type ControlSpec, type Scenario, invariantId } from '../../chaos/model/scenario.ts';
import type { InvariantSpec } from '../../locks/model/invariant-spec.ts';
import { formatSpan } from '../../base/domain/span.ts';
import { joinVerdicts, type CheckResult } from '../../chaos/model/verdict.ts';
import type { ReportedEnd } from '../../chaos/early-end.ts';
import { caseOutcome } from '../../chaos/result/outcome.ts';
import { caseVerdicts } from '../../chaos/result/of-run.ts';
import { controlProblems } from '../../chaos/result/controls.ts';

/** One report per invariant of the scenario, in its order. */
export function invariantReports(
  scenario: Scenario,
  results: readonly CheckResult[],
  describe: (seq: number) => string,
): readonly InvariantReport[] {
  const toReport = (spec: InvariantSpec, reportOnly: boolean): InvariantReport => {
    const invariant = invariantId(spec);
    const mine = concerned(results.filter((result) => result.invariant === invariant));
    const verdict = joinVerdicts(mine.map((result) => result.verdict));
    const worst = mine.find((result) => result.verdict === verdict);
    const witness = worst?.witness ?? [];
    return {
      invariant,
      bound: spec.within === undefined ? undefined : formatSpan(spec.within),
      verdict,
      expected: scenario.expect[invariant] ?? 'held',
      because: scenario.reasons[invariant],
      reportOnly,
      origin: originOf(spec),
      exercised: mine.reduce((sum, { exercised }) => sum + exercised, 0),
      note: worst?.note ?? 'the checker returned no result',
      witness,
      witnessLines: witness.map(describe),
      rows: worst?.rows,
    };
  };
  return [
    ...scenario.invariants.map((spec) => toReport(spec, false)),
    ...scenario.reportOnly.map((spec) => toReport(spec, true)),
  ];
}

function originOf({ probe, isAdded }: InvariantSpec): InvariantReport['origin'] {
  if (probe !== undefined) return 'custom';
  return isAdded ? 'added' : undefined;
}

/** Ignores the locks that did not exercise the invariant, unless none did. */
function concerned(results: readonly CheckResult[]): readonly CheckResult[] {
  const exercised = results.filter(({ verdict }) => verdict !== 'not-exercised');
  return exercised.length === 0 ? results : exercised;
}

/** Checks whether a control produced its expected verdicts. */
export function judgeControl(control: ControlSpec, execution: ExecutionReport): ControlReport {
  const { mutate } = control;
  if (execution.clockStepMs !== undefined || execution.cutShort !== undefined) {
    return { mutate, result: 'inconclusive', note: execution.problems.join('; '), arm: execution };
  }
  if (execution.protection !== undefined)
    return { mutate, result: 'prevented', note: execution.protection, arm: execution };
  const missed = Object.entries(control.expect).flatMap(([name, expected]) => {
    const found = execution.invariants.find(({ invariant }) => invariant === name);
    return found?.verdict === expected ? [] : [{ name, expected, found }];
  });
  const [first] = missed;
  if (first === undefined) {
    const names = Object.keys(control.expect).join(', ');
    return { mutate, result: 'went-red', note: names, arm: execution };
  }
  const { name, expected, found } = first;
  const verdict = found?.verdict ?? 'inconclusive';
  const result = verdict === 'held' ? 'stayed-green' : 'inconclusive';
  const why = [found?.note, ...(verdict === 'held' ? [] : execution.problems)]
    .slice(0, 2)
    .join('; ');
  return { mutate, result, note: `${name} is ${verdict}, not ${expected}: ${why}`, arm: execution };
}

/**
 * Combines the executions of one cell.
 * @param ended set if the run ended early; a proven violation still counts, except after Ctrl-C
 */
export function judgeCell(
  main: ExecutionReport | undefined,
  controls: readonly ControlReport[],
  ended: ReportedEnd | undefined,
): Pick<CellReport, 'outcome' | 'problems'> {
  const mainProblems = main?.problems ?? [];
  if (ended === undefined) {
    const problems = [...mainProblems, ...controlProblems(main, controls)];
    return { outcome: main === undefined ? 'inconclusive' : cellOutcome(main, problems), problems };
  }
  const problems = [...new Set([ended.problem, ...mainProblems])];
  const counts = main !== undefined && ended.outcome !== 'interrupted';
  return { outcome: counts ? cellOutcome(main, problems) : ended.outcome, problems };
}

/** The reason codes of an inconclusive cell. */
export function cellReasons(
  main: ExecutionReport | undefined,
  controls: readonly ControlReport[],
  ended: ReportedEnd | undefined,
): readonly ReasonCode[] {
  if (main === undefined) return [ended === undefined ? 'not-started' : 'ended-early'];
  const reasons = [...(main.reasons ?? []), ...main.invariants.flatMap(invariantReasons)];
  if (ended !== undefined) reasons.push('ended-early');
  else if (controlProblems(main, controls).length > 0) {
    const open = controls.filter(({ result }) => result !== 'went-red');
    reasons.push(
      'control-not-violated',
      ...open.flatMap(({ arm: execution }) => execution?.reasons ?? []),
    );
  }
  return [...new Set(reasons)];
}

function invariantReasons({
  verdict,
  expected,
  reportOnly,
}: InvariantReport): readonly ReasonCode[] {
  if (reportOnly || verdict === expected) return [];
  return [verdict === 'not-exercised' ? 'not-exercised' : 'evidence-missing'];
}

export function cellOutcome(main: ExecutionReport, problems: readonly string[]): RunOutcome {
  return caseOutcome({ verdicts: caseVerdicts(main), problems });
}
