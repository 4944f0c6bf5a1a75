/** The tables of verdicts that all formats of a run report share. */
import type {
  CellReport,
  ControlReport,
  InvariantReport,
  RunReport,
} from '../../domain/run/run-report.ts';
import { table, type TextSpan, type Table } from '../model.ts';
import {
  controlText,
  isControlPassed,
  notApplicableWord,
  shortfallText,
  verdictText,
} from './words.ts';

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

/** The invariants and controls of one scenario, with a column for each of its cells. */
export function verdictMatrix(cells: readonly CellReport[]): Table<TextSpan> | undefined {
  const row = (text: string, of: (cell: CellReport) => TextSpan): TextSpan[] => [
    { text },
    ...cells.map(of),
  ];
  const titles = new Map(
    cells.flatMap(({ main }) => main?.invariants ?? []).map((one) => [one.invariant, titleOf(one)]),
  );
  const mutations = new Set(cells.flatMap(({ controls }) => controls.map(({ mutate }) => mutate)));
  const rows = [
    ...[...titles].map(([name, title]) => row(title, (cell) => invariantIn(cell, name))),
    ...[...mutations].map((name) => row(`control ${name}`, (cell) => controlIn(cell, name))),
  ];
  if (cells.some((cell) => shortfallText(cell) !== undefined))
    rows.push(row(shortfallTitle, (cell) => shortfallSpan(shortfallText(cell))));
  const heads = cells.map(({ column, round }) => (round > 1 ? `${column} ${round}` : column));
  return table(['', ...heads], rows);
}

function titleOf({ invariant, bound }: InvariantReport): string {
  return invariant.replace(':', ' ') + (bound === undefined ? '' : ` within ${bound}`);
}

function invariantIn({ main, outcome }: CellReport, name: string): TextSpan {
  const found = main?.invariants.find(({ invariant }) => invariant === name);
  return found === undefined ? { text: outcome, tone: 'warn' } : verdictSpan(found);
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
    ...columns.map((column) =>
      survivalOf(cells.filter((cell) => cell.scenario === scenario && cell.column === column)),
    ),
  ]);
  return table(['', ...columns], rows);
}

/** The worst result of the rounds. */
function survivalOf(rounds: readonly CellReport[]): TextSpan {
  const worst =
    rounds.find(({ outcome }) => outcome === 'failed') ??
    rounds.find(({ outcome }) => outcome !== 'passed') ??
    rounds[0];
  if (worst === undefined) return { text: notApplicableWord, tone: 'warn' };
  const { outcome, main } = worst;
  if (outcome !== 'passed') return { text: outcome, tone: outcome === 'failed' ? 'bad' : 'warn' };
  return main?.invariants.some(({ reportOnly, verdict }) => !reportOnly && verdict === 'violated')
    ? { text: 'violated, as expected', tone: 'warn' }
    : { text: 'survives', tone: 'good' };
}
