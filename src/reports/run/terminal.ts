/** Renders a finished run for a terminal: timeline, verdicts and problems. */
import { stripVTControlCharacters } from 'node:util';
import type {
  CellReport,
  InvariantReport,
  RunReport,
  TimelineEntry,
} from '../../domain/run/run-report.ts';
import { printable } from '../../platform/terminal/escape.ts';
import type { Paint } from '../../platform/terminal/paint.ts';
import {
  byScenario,
  cellName,
  controlText,
  controlTone,
  invariantTone,
  notApplicableLines,
  notApplicableWord,
  notPassed,
  problemTexts,
  retryLines,
  shardProblemLines,
  shortfallText,
  summaryText,
  survivalTable,
  unexpected,
  verdictText,
  type Tone,
} from './words.ts';
import { displayWidth, hang, padCells } from '../../platform/terminal/width.ts';

/** Returns the report, one string per line. */
export function renderRun(report: RunReport, paint: Paint, columns?: number): readonly string[] {
  const lines: string[] = [];
  for (const cells of byScenario(report).values())
    lines.push(...scenarioLines(cells, report, paint));
  lines.push(...withGap(overviewLines(report, paint)));
  lines.push(...withGap(leftOutLines(report, paint)));
  lines.push(...problemLines(report, paint));
  lines.push(
    ...[...retryLines(report), ...shardProblemLines(report)].map((line) => paint.warn(clean(line))),
  );
  const summary = summaryText(report);
  lines.push(
    ['passed', 'empty'].includes(report.outcome) ? paint.good(summary) : paint.bad(summary),
  );
  return lines.flatMap((line) => hang(line, continuationIndent(line), columns));
}

/** A wrapped line continues under the start of its last column. */
function continuationIndent(line: string): number {
  const lead = /^ .* {2}/.exec(stripVTControlCharacters(line))?.[0];
  return lead === undefined ? 4 : displayWidth(lead);
}

/** Notes may quote servers, workers and libraries, so escape them and join their lines. */
function clean(text: string): string {
  return printable(text).replaceAll('\n', ' ');
}

function scenarioLines(
  cells: readonly CellReport[],
  report: RunReport,
  paint: Paint,
): readonly string[] {
  const [first] = cells;
  if (first === undefined) return [];
  const title = clean(`${first.scenario}: ${first.title}`);
  const reported = cells.filter((cell) => cell === first || cell.outcome !== 'passed');
  return [
    `${paint.heading(title)}   ${paint.faint(`seed ${clean(first.seed ?? report.seed)}`)}`,
    '',
    ...reported.flatMap((cell) => withGap(timelineLines(cell, paint))),
    ...withGap(verdictTable(cells, paint)),
    ...withGap(reasonLines(first, paint)),
  ];
}

function withGap(lines: readonly string[]): readonly string[] {
  return lines.length === 0 ? [] : [...lines, ''];
}

function timelineLines(cell: CellReport, paint: Paint): readonly string[] {
  const entries = cell.main?.timeline ?? [];
  const name = padCells(cell.column, 9);
  const blank = ' '.repeat(displayWidth(name));
  const width = Math.max(22, ...entries.map(({ text }) => displayWidth(text)));
  return entries.map((entry, index) => {
    const at = (entry.atMs / 1000).toFixed(2).padStart(6);
    const text = padCells(clean(entry.text), width);
    return `  ${index === 0 ? name : blank}${at} ${text}  ${resultText(entry, paint)}`.trimEnd();
  });
}

function resultText({ tone, result: raw }: TimelineEntry, paint: Paint): string {
  const result = clean(raw);
  switch (tone) {
    case 'plain':
      return result;
    case 'fault':
      return paint.faint(result);
    case 'refused':
      return `REFUSED ${result}`;
    case 'bad':
      return paint.bad(result);
  }
}

/** Explains each expected verdict other than `held`. */
function reasonLines({ main }: CellReport, paint: Paint): readonly string[] {
  return (main?.invariants ?? []).flatMap((one) =>
    one.because === undefined
      ? []
      : [
          paint.faint(
            clean(`  ${one.invariant} is expected to be ${one.expected}: ${one.because}`),
          ),
        ],
  );
}

/** The results by scenario and column. */
function overviewLines(report: RunReport, paint: Paint): readonly string[] {
  const table = survivalTable(report);
  if (table === undefined) return [];
  const { columns, rows } = table;
  return tableLines(
    columns,
    rows.map(({ scenario, cells }) => ({ title: clean(scenario), cells })),
    paint,
  );
}

function leftOutLines(report: RunReport, paint: Paint): readonly string[] {
  const lines = notApplicableLines(report);
  if (lines.length === 0) return [];
  return [`  ${notApplicableWord}: not applicable`, ...lines.map((line) => `  ${line}`)].map(
    (line) => paint.faint(clean(line)),
  );
}

interface Row {
  readonly title: string;
  readonly cells: readonly { readonly text: string; readonly tone: Tone }[];
}

function verdictTable(cells: readonly CellReport[], paint: Paint): readonly string[] {
  const rows = [...invariantRows(cells), ...controlRows(cells), ...shortfallRow(cells)];
  const heads = cells.map((cell) =>
    cell.round > 1 ? `${cell.column} ${cell.round}` : cell.column,
  );
  return rows.length === 0 ? [] : tableLines(heads, rows, paint);
}

function tableLines(
  heads: readonly string[],
  rows: readonly Row[],
  paint: Paint,
): readonly string[] {
  const first = Math.max(...rows.map(({ title }) => displayWidth(title)), 0);
  const widths = heads.map((head, at) =>
    Math.max(displayWidth(head), ...rows.map((row) => displayWidth(row.cells[at]?.text ?? ''))),
  );
  const heading = heads.map((head, at) => padCells(head, widths[at] ?? 0)).join('  ');
  return [
    `  ${' '.repeat(first)}  ${heading}`.trimEnd(),
    ...rows.map(({ title, cells: texts }) => {
      const line = texts.map(({ text, tone }, at) => paint[tone](padCells(text, widths[at] ?? 0)));
      return `  ${padCells(title, first)}  ${line.join('  ')}`.trimEnd();
    }),
  ];
}

function invariantRows(cells: readonly CellReport[]): readonly Row[] {
  const titles = new Map(
    cells.flatMap(({ main }) => main?.invariants ?? []).map((one) => [one.invariant, titleOf(one)]),
  );
  return [...titles].map(([name, title]) => ({
    title,
    cells: cells.map(({ main, outcome }) => {
      const found = main?.invariants.find(({ invariant }) => invariant === name);
      if (found === undefined) return { text: outcome, tone: 'warn' };
      return { text: verdictText(found), tone: invariantTone(found) };
    }),
  }));
}

function titleOf({ invariant, bound }: InvariantReport): string {
  return clean(invariant.replace(':', ' ') + (bound === undefined ? '' : ` within ${bound}`));
}

function controlRows(cells: readonly CellReport[]): readonly Row[] {
  const names = new Set(cells.flatMap(({ controls }) => controls.map(({ mutate }) => mutate)));
  return [...names].map((name) => ({
    title: clean(`control ${name}`),
    cells: cells.map(({ controls }) => {
      const found = controls.find(({ mutate }) => mutate === name);
      if (found === undefined) return { text: 'not run', tone: 'warn' };
      return { text: controlText(found), tone: controlTone(found) };
    }),
  }));
}

function shortfallRow(cells: readonly CellReport[]): readonly Row[] {
  const texts = cells.map(shortfallText);
  if (texts.every((text) => text === undefined)) return [];
  const row = texts.map((text): Row['cells'][number] => ({
    text: text ?? '-',
    tone: text === undefined || text === 'none' ? 'good' : 'warn',
  }));
  return [{ title: 'too few replicas confirmed (WAIT)', cells: row }];
}

/** The witness of each violation, and every other reason why a cell did not pass. */
function problemLines(report: RunReport, paint: Paint): readonly string[] {
  return notPassed(report).flatMap((cell) => [
    paint.heading(cellName(cell, report)),
    ...unexpected(cell).flatMap((invariant) => [
      clean(`  ${invariant.invariant}: ${verdictText(invariant)}: ${invariant.note}`),
      ...invariant.witnessLines.map((line) => clean(`      ${line}`)),
    ]),
    ...problemTexts(cell).map((problem) => clean(`  ${problem}`)),
    '',
  ]);
}
