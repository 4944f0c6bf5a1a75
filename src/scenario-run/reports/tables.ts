/** The tables of verdicts that all formats of a run report share. */
import type {
  CellReport,
  ControlReport,
  InvariantReport,
  NotApplicable,
  RunReport,
} from '../../chaos/model/run-report.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { countedRun, invariantResults } from '../../chaos/result/invariant-results.ts';
import type { Verdict } from '../../chaos/model/verdict.ts';
import { describeFault } from '../../chaos/reports/invariant-table.ts';
import { table, type TextSpan, type Table } from '../../base/reports/model.ts';
import { controlText, isControlPassed, omissionWord, shortfallText, verdictText } from './words.ts';

export function verdictSpan(invariant: InvariantReport): TextSpan {
  const { verdict, expected, reportOnly } = invariant;
  const text = verdictText(invariant);
  if (reportOnly || verdict === expected)
    return { text, tone: verdict === 'held' ? 'good' : 'warn' };
  return { text, tone: verdict === 'violated' || verdict === 'held' ? 'bad' : 'warn' };
}

export function controlSpan(control: ControlReport): TextSpan {
  return { text: controlText(control), tone: isControlPassed(control) ? 'good' : 'bad' };
}

export const shortfallTitle = 'too few replicas confirmed (WAIT)';

export function shortfallSpan(text: string | undefined): TextSpan {
  return { text: text ?? '-', tone: text === undefined || text === 'none' ? 'good' : 'warn' };
}

/** Such as `Under pause (the holder stalls past its lease):`. Written steps combine their faults. */
export function faultsHeading(cells: readonly CellReport[]): string | undefined {
  const executions = cells.flatMap(({ main }) => main ?? []);
  if (executions.length === 0) return undefined;
  const faults = new Set(executions.flatMap((one) => one.faults.map(({ fault }) => fault)));
  const texts = [...faults].map((fault) =>
    describeFault(fault) === '' ? fault : `${fault} (${describeFault(fault)})`,
  );
  return texts.length === 0 ? 'With no injected fault:' : `Under ${texts.join(' and ')}:`;
}

/** The invariants and controls of one scenario, with a column for each of its cells. Violations come first. */
export function verdictMatrix(
  cells: readonly CellReport[],
  report: RunReport,
): Table<TextSpan> | undefined {
  const row = (text: string, of: (cell: CellReport) => TextSpan): TextSpan[] => [
    { text },
    ...cells.map(of),
  ];
  const titles = new Map(
    cells
      .flatMap(({ main }) => main?.invariants ?? [])
      .filter(({ reportOnly }) => !reportOnly)
      .map((one) => [one.invariant, invariantTitle(one)]),
  );
  const isBad = (spans: readonly TextSpan[]): number =>
    Number(spans.some(({ tone }) => tone === 'bad'));
  const mutations = new Set(cells.flatMap(({ controls }) => controls.map(({ mutate }) => mutate)));
  const rows = [
    ...[...titles]
      .map(([name, title]) => row(title, (cell) => invariantIn(cell, name, report)))
      .sort((a, b) => isBad(b) - isBad(a)),
    ...[...mutations].map((name) => row(`control ${name}`, (cell) => controlIn(cell, name))),
  ];
  if (cells.some((cell) => shortfallText(cell) !== undefined))
    rows.push(row(shortfallTitle, (cell) => shortfallSpan(shortfallText(cell))));
  return table(['invariant', ...cells.map(columnTitle)], rows);
}

function columnTitle({ column, round }: CellReport): string {
  return round > 1 ? `${column} ${round}` : column;
}

/** What the rows of `verdictMatrix` do not show by themselves. */
export function matrixNotes(cells: readonly CellReport[]): readonly string[] {
  const invariants = cells.flatMap((cell) =>
    (cell.main?.invariants ?? []).map((one) => ({ ...one, cell })),
  );
  const reported = groupBy(
    invariants.filter(({ reportOnly }) => reportOnly),
    ({ invariant, verdict }) => `${invariant} ${reportedWords[verdict]}`,
  );
  const notes = [
    ...invariants.flatMap(({ invariant, expected, because }) =>
      because === undefined ? [] : `${invariant} is expected to be ${expected}: ${because}`,
    ),
    ...[...reported].map(([text, same]) => {
      const columns = same.map(({ cell }) => columnTitle(cell));
      const place = same.length < cells.length ? ` on ${columns.join(', ')}` : '';
      const example = same[0]?.verdict === 'violated' ? `: ${same[0].note}` : '';
      return `For information only, ${text}${place}${example}.`;
    }),
    ...(cells.some(({ controls }) => controls.length > 0) ? [controlNote] : []),
  ];
  return [...new Set(notes)];
}

const controlNote = 'A control repeats the scenario without one protection, and must fail.';

const reportedWords: Readonly<Record<Verdict, string>> = {
  held: 'held',
  violated: 'was violated',
  'not-exercised': 'was not tested',
  inconclusive: 'was inconclusive',
};

export function invariantTitle({ invariant, bound }: InvariantReport): string {
  return bound === undefined ? invariant : `${invariant} within ${bound}`;
}

function invariantIn(cell: CellReport, name: string, report: RunReport): TextSpan {
  const found = cell.main?.invariants.find(({ invariant }) => invariant === name);
  if (found === undefined) return { text: 'not tested', tone: 'warn' };
  const results = invariantResults([countedRun({ ...report, cells: [cell] })]);
  const isInDoubt = results.some((one) => one.invariant === name && one.result === 'inconclusive');
  return verdictSpan(isInDoubt ? { ...found, verdict: 'inconclusive' } : found);
}

function controlIn({ controls }: CellReport, name: string): TextSpan {
  const found = controls.find(({ mutate }) => mutate === name);
  return found === undefined ? { text: 'not run', tone: 'warn' } : controlSpan(found);
}

/** The results by scenario and column. Undefined if there is only one scenario. */
export function survivalTable({ cells, notApplicable }: RunReport): Table<TextSpan> | undefined {
  const all = [...cells, ...notApplicable];
  const columns = [...new Set(all.map(({ column }) => column))];
  const scenarios = [...new Set(all.map(({ scenario }) => scenario))];
  if (scenarios.length < 2) return undefined;
  const rows = scenarios.map((scenario) => [
    { text: scenario },
    ...columns.map((column) => {
      const isHere = (one: CellReport | NotApplicable): boolean =>
        one.scenario === scenario && one.column === column;
      return survivalOf(cells.filter(isHere), notApplicable.find(isHere));
    }),
  ]);
  return table(['', ...columns], rows);
}

/** The worst result of the rounds. */
function survivalOf(rounds: readonly CellReport[], omission: NotApplicable | undefined): TextSpan {
  const worst =
    rounds.find(({ outcome }) => outcome === 'failed') ??
    rounds.find(({ outcome }) => outcome !== 'passed') ??
    rounds[0];
  if (worst === undefined)
    return { text: omission ? omissionWord(omission) : 'not run', tone: 'warn' };
  const { outcome, main } = worst;
  if (outcome !== 'passed') return { text: outcome, tone: outcome === 'failed' ? 'bad' : 'warn' };
  return main?.invariants.some(({ reportOnly, verdict }) => !reportOnly && verdict === 'violated')
    ? { text: 'violated, as expected', tone: 'warn' }
    : { text: 'survives', tone: 'good' };
}
