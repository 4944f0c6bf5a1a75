/** The words in which runs are told, the same on the terminal, in Markdown and in JUnit. */
import type {
  CellReport,
  ControlReport,
  InvariantReport,
  RunReport,
} from '../../domain/run/run-report.ts';
import type { Verdict } from '../../domain/run/verdict.ts';
import { shardSummary } from '../../domain/run/shard.ts';

export const verdictWords: Readonly<Record<Verdict, string>> = {
  held: 'held',
  violated: 'VIOLATED',
  'not-exercised': 'not exercised',
  inconclusive: 'inconclusive',
};

/** `held`, `violated, as expected`, `held, expected violated` … */
export function verdictText({ verdict, expected, reportOnly }: InvariantReport): string {
  const word = verdictWords[verdict];
  if (reportOnly) return `${word.toLowerCase()} (report only)`;
  if (verdict === expected) return expected === 'held' ? word : `${verdict}, as expected`;
  return expected === 'held' ? word : `${word}, expected ${expected}`;
}

const controlWords: Readonly<Record<ControlReport['result'], string>> = {
  'went-red': 'failed as expected',
  'stayed-green': 'DID NOT FAIL',
  prevented: 'prevented by design',
  'not-run': 'not run',
  inconclusive: 'inconclusive',
};

export function controlText({ result }: ControlReport): string {
  return controlWords[result];
}

export type Tone = 'good' | 'warn' | 'bad';

export function invariantTone({ verdict, expected, reportOnly }: InvariantReport): Tone {
  if (reportOnly || verdict === expected) return verdict === 'held' ? 'good' : 'warn';
  return verdict === 'violated' || verdict === 'held' ? 'bad' : 'warn';
}

export function controlTone({ result }: ControlReport): Tone {
  return result === 'went-red' || result === 'prevented' ? 'good' : 'bad';
}

/** `paused-holder-resumes on redis`, with the round where there are several, and the seed it had alone. */
export function cellName(cell: CellReport, report: RunReport): string {
  const rounds = report.cells.some(({ round }) => round > 1);
  const seed = cell.seed === undefined ? '' : `, seed ${cell.seed}`;
  return `${cell.scenario} on ${cell.column}${rounds ? `, round ${cell.round}` : ''}${seed}`;
}

/**
 * What became of a scenario on a column, in a word: `survives`; `breaks, as expected` where an
 * invariant was expected to be violated and was; else the outcome.
 */
export function survivalText(cell: CellReport): string {
  if (cell.outcome !== 'passed') return cell.outcome;
  return hasViolation(cell) ? 'breaks, as expected' : 'survives';
}

function hasViolation({ main }: CellReport): boolean {
  return (main?.invariants ?? []).some(
    ({ reportOnly, verdict }) => !reportOnly && verdict === 'violated',
  );
}

export function survivalTone(cell: CellReport): Tone {
  if (cell.outcome === 'passed' && !hasViolation(cell)) return 'good';
  return cell.outcome === 'failed' ? 'bad' : 'warn';
}

export const notApplicableWord = 'n/a';

export interface SurvivalRow {
  readonly scenario: string;
  /** One for each column; a scenario that ran in several rounds tells the worst. */
  readonly cells: readonly { readonly text: string; readonly tone: Tone }[];
}

/** Which column survives which scenario; undefined when there is only one scenario. */
export function survivalTable(
  report: RunReport,
): { readonly columns: readonly string[]; readonly rows: readonly SurvivalRow[] } | undefined {
  const all = [...report.cells, ...report.notApplicable];
  const columns = [...new Set(all.map(({ column }) => column))];
  const scenarios = [...new Set(all.map(({ scenario }) => scenario))];
  if (scenarios.length < 2) return undefined;
  const rows = scenarios.map((scenario) => ({
    scenario,
    cells: columns.map((column) => survivalCell(report, scenario, column)),
  }));
  return { columns, rows };
}

function survivalCell(
  { cells }: RunReport,
  scenario: string,
  column: string,
): SurvivalRow['cells'][number] {
  const rounds = cells.filter((cell) => cell.scenario === scenario && cell.column === column);
  const worst =
    rounds.find(({ outcome }) => outcome === 'failed') ??
    rounds.find(({ outcome }) => outcome !== 'passed') ??
    rounds[0];
  if (worst === undefined) return { text: notApplicableWord, tone: 'warn' };
  return { text: survivalText(worst), tone: survivalTone(worst) };
}

/** `primary-lost on etcd: why it cannot be had there`, for each. */
export function notApplicableLines({ notApplicable }: RunReport): readonly string[] {
  return notApplicable.map(({ scenario, column, reason }) => `${scenario} on ${column}: ${reason}`);
}

/** The last line of every report. */
export function summaryText(report: RunReport): string {
  const runs = `${report.cells.length} ${report.cells.length === 1 ? 'run' : 'runs'}`;
  const left = report.notApplicable.length;
  const without = left === 0 ? '' : ` · ${left} not applicable`;
  const undo = report.undoFailed ? ' · a fault was not undone: run fencepost heal' : '';
  const seconds = (report.tookMs / 1000).toFixed(1);
  return [outcomeText(report), ...shardSummary(report), runs + without, `${seconds} s${undo}`].join(
    ' · ',
  );
}

function outcomeText(report: RunReport): string {
  switch (report.outcome) {
    case 'passed':
      return 'every invariant as expected · every fault proven';
    case 'empty':
      return 'no scenario was assigned to this shard';
    case 'failed':
      return 'AN INVARIANT WAS VIOLATED';
    case 'inconclusive':
      return 'INCONCLUSIVE: evidence is missing';
    case 'unreachable':
      return 'the target could not be reached';
    case 'interrupted':
      return report.undoFailed ? 'interrupted' : 'interrupted; everything was undone';
  }
}

/** Columns or rounds that did not pass, and whose story must be told. */
export function notPassed(report: RunReport): readonly CellReport[] {
  return report.cells.filter(({ outcome }) => outcome !== 'passed');
}

/** Invariants of a cell that came out otherwise than expected. */
export function unexpected(cell: CellReport): readonly InvariantReport[] {
  return (cell.main?.invariants ?? []).filter(
    ({ reportOnly, verdict, expected }) => !reportOnly && verdict !== expected,
  );
}

/** Cells of one scenario, in the order of the run. */
export function byScenario(report: RunReport): ReadonlyMap<string, readonly CellReport[]> {
  const groups = new Map<string, CellReport[]>();
  for (const cell of report.cells) {
    const group = groups.get(cell.scenario);
    if (group === undefined) groups.set(cell.scenario, [cell]);
    else group.push(cell);
  }
  return groups;
}

/** How often too few replicas confirmed, in the scenario and its controls; undefined: none need. */
export function shortfallText({ main, controls }: CellReport): string | undefined {
  const counts = [main, ...controls.map(({ arm: execution }) => execution)].flatMap(
    (execution) => execution?.shortfalls ?? [],
  );
  if (counts.length === 0) return undefined;
  const total = counts.reduce((sum, one) => sum + one, 0);
  return total === 0 ? 'none' : `${total} operations`;
}

/** One line for each execution that was retried. */
export function retryLines(report: RunReport): readonly string[] {
  return report.cells.flatMap((cell) =>
    [cell.main, ...cell.controls.map(({ arm: execution }) => execution)].flatMap((execution) =>
      execution?.firstAttempt === undefined
        ? []
        : [
            `retried ${cellName(cell, report)} (${execution.arm}) once: ${execution.firstAttempt.reasons.join(', ')}`,
          ],
    ),
  );
}

/** The problems of a cell, followed by its reason codes. */
export function problemTexts({ problems, reasons = [] }: CellReport): readonly string[] {
  return reasons.length === 0 ? problems : [...problems, `reason codes: ${reasons.join(', ')}`];
}

export function shardProblemLines({ merged }: RunReport): readonly string[] {
  return (merged?.problems ?? []).map(
    ({ code, message, hint }) => `Inconclusive (${code}): ${message}. ${hint}`,
  );
}
