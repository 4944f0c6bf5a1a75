/** An application report for a terminal. */
import { matrixLegend, operationMatrices, pairSentence } from './operations.ts';
import { warningsOf } from '../../domain/run/app-verdicts.ts';
import type { AppReport, ScheduleStep } from '../../domain/run/app-report.ts';
import { printable } from '../../platform/terminal/escape.ts';
import type { Paint } from '../../platform/terminal/paint.ts';
import { displayWidth, fitCells, hang, padCells } from '../../platform/terminal/width.ts';
import { problemText } from '../problem-text.ts';
import { tableLines } from '../writers/terminal.ts';
import {
  adviceLines,
  conflictLegend,
  needGroups,
  scheduleText,
  verdictTable,
  type Exhibit,
} from './findings.ts';
import {
  coverageLines,
  faultTables,
  headline,
  rowLines,
  summary,
  tones,
  violationTitle,
  type FaultTable,
} from './text.ts';

/** The width of the table when the output is not a terminal. */
const defaultColumns = 110;
const minRequestCells = 36;
const maxColumnOffset = 48;

export function renderAppTerminal(
  report: AppReport,
  paint: Paint,
  columns: number | undefined,
): string {
  const wrap = (line: string, indent = 2): string =>
    hang(printable(line), indent, columns).join('\n');
  const exhibitLines = ({ findings, steps, lines, replay }: Exhibit): readonly string[] => [
    ...findings
      .slice(0, 1)
      .flatMap(({ operations }) => (operations ? wrap(`  ${pairSentence(operations)}`, 4) : [])),
    ...findings.flatMap((finding) => [
      paint.heading(wrap(`  ${violationTitle(finding)}`, 4)),
      ...rowLines(finding).map((row) => wrap(`    ${row}`, 6)),
    ]),
    '',
    ...lines.map((line, index) => wrap(`  ${index + 1}. ${line}`, 5)),
    ...scheduleLines(steps, paint, columns ?? defaultColumns),
    '',
    ...[...new Set(findings.flatMap(adviceLines))].map((line) => wrap(`  ${line}`, 4)),
    `  Replay: ${printable(replay)}`,
  ];
  const groups = needGroups(report).flatMap(({ title, text, tone, exhibits }) => {
    const [first = [], ...others] = exhibits.map(exhibitLines);
    return [[paint[tone](wrap(`${title}: ${text}`)), ...first], ...others];
  });
  const coverage = coverageLines(report).map((line) => wrap(`  - ${line}`, 4));
  const [, ...verdicts] = tableLines(verdictTable(report), paint);
  const blocks = [
    [paint.heading(wrap(headline(report)))],
    ...matrixBlocks(report, paint, wrap),
    // The points of every pair would fill many screens.
    ...(report.operations === undefined || report.outcome === 'listed'
      ? faultTables(report)
      : []
    ).map((table) => pointTable(table, report, paint, columns ?? defaultColumns)),
    ...groups,
    verdicts.length === 0 ? [] : ['Invariants:', ...verdicts],
    report.problems.map((problem) => paint.warn(wrap(problemText(problem)))),
    warningsOf(report.trials).map((text) => paint.warn(wrap(`Warning: ${text}`))),
    coverage.length === 0 ? [] : ['Not covered:', ...coverage],
    (report.speedHints ?? []).map((hint) => wrap(hint)),
    [paint[tones[report.outcome]](wrap(summary(report)))],
  ];
  return `${blocks
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n')}\n`;
}

function matrixBlocks(
  report: AppReport,
  paint: Paint,
  wrap: (line: string) => string,
): readonly (readonly string[])[] {
  const blocks = operationMatrices(report).map(({ title, table }) => [
    `${title}:`,
    ...tableLines(table, paint),
  ]);
  blocks.at(-1)?.push(paint.faint(wrap(`  ${matrixLegend}`)));
  return blocks;
}

/** One step per line. Each instance has a column, and a step may run into the empty one beside it. */
function scheduleLines(
  steps: readonly ScheduleStep[],
  paint: Paint,
  columns: number,
): readonly string[] {
  if (steps.length === 0) return [];
  const margin = 8;
  const width = Math.max(30, columns - margin);
  const offset = Math.min(maxColumnOffset, Math.floor(width * 0.4));
  const lines = steps.map((step, index) => {
    const indent = step.instance === 'A' ? 0 : offset;
    const text = fitCells(printable(scheduleText(step)), width - offset);
    const mark = step.conflict === true ? '!' : ' ';
    const line = `  ${mark}${String(index + 1).padStart(3)}  ${' '.repeat(indent)}${text}`;
    if (step.conflict === true) return paint.bad(line);
    return step.folded === undefined ? line : paint.faint(line);
  });
  const legend = conflictLegend(steps);
  return [
    paint.faint(`${' '.repeat(margin)}${'A'.padEnd(offset)}B`),
    ...lines,
    ...(legend === undefined ? [] : [paint.faint(`  ${legend}`)]),
  ];
}

function pointTable(
  { fault, heading, operations, rows }: FaultTable,
  report: AppReport,
  paint: Paint,
  columns: number,
): readonly string[] {
  const widest = (texts: readonly string[]): number => Math.max(...texts.map(displayWidth));
  const channelCells = widest(rows.map(({ channel }) => channel)) + 2;
  const requestCells = channelCells + widest(rows.map(({ request }) => request));
  const freeCells = columns - widest(rows.map(({ result }) => result.text)) - 4;
  const cells = Math.max(minRequestCells, Math.min(requestCells, freeCells));
  const left = (text: string): string => `  ${padCells(fitCells(printable(text), cells), cells)}  `;
  return [
    ...(operations ? [`  ${pairSentence(operations)}`] : []),
    paint.faint(
      left(heading.includes(fault) ? heading : `${fault}: ${heading}`) +
        (report.outcome === 'listed' ? 'trial' : 'result'),
    ),
    ...rows.flatMap(({ channel, request, result: { text, tone } }) =>
      hang(text, 2, Math.max(20, columns - cells - 4)).map(
        (line, index) =>
          left(index === 0 ? padCells(channel, channelCells) + request : '') + paint[tone](line),
      ),
    ),
  ];
}
