/** An application report for a terminal. */
import { coveredLines } from './covered.ts';
import { exhibitLines, briefExhibitLines, type TerminalLayout } from './terminal-exhibit.ts';
import { matrixLegend, operationMatrices, pairSentence } from './operations.ts';
import { warningsOf } from '../../domain/run/app-verdicts.ts';
import type { AppReport } from '../../domain/run/app-report.ts';
import { printable } from '../../platform/terminal/escape.ts';
import type { Paint } from '../../platform/terminal/paint.ts';
import { displayWidth, fitCells, hang, padCells } from '../../platform/terminal/width.ts';
import { problemText } from '../problem-text.ts';
import { tableLines } from '../writers/terminal.ts';
import { needGroups, verdictTable } from './findings.ts';
import {
  clusterLines,
  coverageLines,
  faultTables,
  headline,
  serversText,
  summary,
  tones,
  type FaultTable,
} from './text.ts';
import { answerLines } from './answers.ts';
import { type Exhibit, isAccepted } from './exhibits.ts';

/** The width of the table when the output is not a terminal. */
const defaultColumns = 100;
const minRequestCells = 36;
/** Without `--verbose`. */
const maxGapLines = 4;

/** @param verbose adds the tables of points and invariants, and the schedule of every finding */
export function renderAppTerminal(
  report: AppReport,
  paint: Paint,
  columns: number | undefined,
  verbose = false,
): string {
  const wrap = (line: string, indent = 2): string =>
    hang(printable(line), indent, columns).join('\n');
  const layout = { paint, wrap, columns: columns ?? defaultColumns };
  const groups = groupBlocks(report, layout, verbose);
  const listed = (title: string, lines: readonly string[]): readonly string[] =>
    lines.length === 0 ? [] : [title, ...lines.map((line) => wrap(`  - ${line}`, 4))];
  const [, ...verdicts] = verbose ? tableLines(verdictTable(report), paint) : [];
  const overview = [
    ...matrixBlocks(report, paint, wrap),
    ...shownTables(report, verbose).map((table) =>
      pointTable(table, report, paint, layout.columns),
    ),
  ];
  const servers = serversText(report);
  const blocks = [
    [paint.heading(wrap(headline(report)))],
    answerLines(report).map(({ text, tone }) => paint[tone](wrap(text))),
    ...(report.findings.length > 0 ? [...groups, ...overview] : [...overview, ...groups]),
    verdicts.length === 0 ? [] : ['Invariants:', ...verdicts],
    report.problems.map((problem) => paint.warn(wrap(problemText(problem)))),
    warningsOf(report.trials).map((text) => paint.warn(wrap(`Warning: ${text}`))),
    servers === undefined ? [] : [wrap(`Servers: ${servers}`)],
    listed('Covered:', coveredLines(report)),
    listed('Not covered:', shownGaps(report, verbose)),
    [report.locationHint ?? [], report.speedHints ?? []].flat().map((hint) => wrap(hint)),
    clusterLines(report).map((line) => wrap(line)),
    [paint[tones[report.outcome]](wrap(summary(report)))],
  ];
  return `${blocks
    .filter((lines) => lines.length > 0)
    .map((lines) => lines.join('\n'))
    .join('\n\n')}\n`;
}

function groupBlocks(
  report: AppReport,
  layout: TerminalLayout,
  verbose: boolean,
): readonly (readonly string[])[] {
  const groups = needGroups(report);
  const all = groups.flatMap(({ exhibits }) => exhibits);
  const shown = all.find((exhibit) => !isAccepted(exhibit));
  const linesOf = (exhibit: Exhibit): readonly string[] =>
    verbose || exhibit === shown
      ? exhibitLines(exhibit, layout)
      : briefExhibitLines(exhibit, all.slice(0, all.indexOf(exhibit)), layout);
  const headingOf = ({ title, text, tone }: (typeof groups)[number]): string =>
    layout.paint[tone](layout.wrap(`${title}: ${text}`));
  return [
    groups.filter(({ exhibits }) => exhibits.length === 0).map(headingOf),
    ...groups.flatMap((group) =>
      group.exhibits.map((exhibit, index) => [
        ...(index === 0 ? [headingOf(group)] : []),
        ...linesOf(exhibit),
      ]),
    ),
  ];
}

function shownTables(report: AppReport, verbose: boolean): readonly FaultTable[] {
  return report.outcome === 'listed' || verbose ? faultTables(report) : [];
}

function shownGaps(report: AppReport, verbose: boolean): readonly string[] {
  const { outcome, verdicts = [] } = report;
  const unexercised = verdicts.flatMap(({ invariant, builtIn, verdict }) =>
    outcome === 'passed' && !builtIn && verdict === 'not-exercised'
      ? `No trial exercised ${invariant}.`
      : [],
  );
  const lines = [...coverageLines(report), ...unexercised];
  if (verbose || outcome !== 'violated' || lines.length <= maxGapLines + 1) return lines;
  // The last lines say what did not run.
  return [
    ...lines.slice(-maxGapLines),
    `${lines.length - maxGapLines} more with --verbose, and in the HTML report.`,
  ];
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
