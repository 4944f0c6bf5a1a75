/** An application report for a terminal. */
import { coveredLines } from './covered.ts';
import { exhibitLines, briefExhibitLines, type TerminalLayout } from './terminal-exhibit.ts';
import { matrixLegend, operationMatrices, pairSentence } from './operations.ts';
import { warningsOf } from '../../domain/run/app-verdicts.ts';
import type { AppReport } from '../../domain/run/app-report.ts';
import { printable } from '../../platform/terminal/escape.ts';
import { plainPaint, type Paint } from '../../platform/terminal/paint.ts';
import { displayWidth, fitCells, hang, padCells } from '../../platform/terminal/width.ts';
import type { TonedText } from '../model.ts';
import { problemText } from '../problem-text.ts';
import { tableLines } from '../writers/terminal.ts';
import { invariantLines } from '../invariant-table.ts';
import { needGroups } from './findings.ts';
import { gapDetails, gapLines } from './gaps.ts';
import { testInvariants } from './results.ts';
import {
  clusterLines,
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
/** A pass should fit on this screen, unless `--verbose` is set. */
const screen = { rows: 24, columns: 80 } as const;
/** So many gaps are shown even if the screen is full. */
const minShownGaps = 3;
/** A shorter test needs no advice on its speed. */
const slowTestMs = 120_000;

type Lines = readonly string[];

/** @param verbose adds the built-in checks, the tables of points, every note, and the schedule of every finding */
export function renderAppTerminal(
  report: AppReport,
  paint: Paint,
  columns: number | undefined,
  verbose = false,
): string {
  if (verbose || report.outcome === 'listed')
    return joined(detailedBlocks(report, layoutOf(paint, columns, true), verbose));
  const gaps = gapLines(report);
  const render = (count: number, layout: TerminalLayout): string =>
    joined(briefBlocks(report, firstGaps(gaps, count), layout));
  const rowsWith = (count: number): number =>
    render(count, layoutOf(plainPaint, screen.columns, false)).split('\n').length - 1;
  let count = Math.min(gaps.length, screen.rows);
  while (count > minShownGaps && rowsWith(count) > screen.rows) count -= 1;
  return render(count, layoutOf(paint, columns, false));
}

function layoutOf(paint: Paint, columns: number | undefined, hasHashes: boolean): TerminalLayout {
  const shown = (text: string): string =>
    printable(hasHashes ? text : text.replaceAll(/\b(EVAL\w*) [0-9a-f]{8}\b/g, '$1'));
  const wrap = (line: string, indent = 2): string => hang(shown(line), indent, columns).join('\n');
  return { paint, shown, wrap, columns: columns ?? defaultColumns };
}

function joined(blocks: readonly Lines[]): string {
  const texts = blocks.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'));
  return `${texts.join('\n\n')}\n`;
}

/** The line that counts the others must stand for at least two. */
function firstGaps(gaps: Lines, count: number): Lines {
  if (gaps.length <= count + 1) return gaps;
  return [
    ...gaps.slice(0, count),
    `${gaps.length - count} more: see --verbose or the HTML report.`,
  ];
}

function briefBlocks(report: AppReport, gaps: Lines, layout: TerminalLayout): readonly Lines[] {
  const { paint, wrap } = layout;
  const { outcome, locationHint = [], speedHints = [], tookMs } = report;
  const answers = answerLines(report).filter(({ tone }) => outcome === 'passed' || tone === 'warn');
  const hints = [locationHint, tookMs > slowTestMs ? speedHints : []].flat();
  return [
    ...leadingBlocks(report, layout, false),
    ...(outcome === 'passed' ? [] : matrixBlocks(report, paint, wrap)),
    listed('Not covered:', gaps, layout),
    hints.map((hint) => wrap(hint)),
    closingLines(report, answers, layout, summary(report)),
  ];
}

function detailedBlocks(
  report: AppReport,
  layout: TerminalLayout,
  verbose: boolean,
): readonly Lines[] {
  const { paint, wrap, columns } = layout;
  const checks = invariantLines(testInvariants(report).builtIn, paint, columns, () => '');
  return [
    ...leadingBlocks(report, layout, verbose),
    checks.length === 0 ? [] : ['Built-in checks of the lock:', ...checks],
    ...matrixBlocks(report, paint, wrap),
    ...faultTables(report).map((table) => pointTable(table, report, paint, columns)),
    listed('Covered:', coveredLines(report), layout),
    listed('Not covered:', gapLines(report), layout),
    listed('Also not covered:', gapDetails(report), layout),
    [report.locationHint ?? [], report.speedHints ?? []].flat().map((hint) => wrap(hint)),
    closingLines(report, answerLines(report), layout, summary(report, true)),
  ];
}

/** The invariants, and then what went wrong. */
function leadingBlocks(
  report: AppReport,
  layout: TerminalLayout,
  verbose: boolean,
): readonly Lines[] {
  const { paint, wrap, columns } = layout;
  return [
    [paint.heading(wrap(headline(report)))],
    invariantLines(testInvariants(report).leading, paint, columns),
    ...groupBlocks(report, layout, verbose),
    report.problems.map((problem) => paint.warn(wrap(problemText(problem)))),
    warningsOf(report.trials).map((text) => paint.warn(wrap(`Warning: ${text}`))),
  ];
}

function closingLines(
  report: AppReport,
  answers: readonly TonedText[],
  { paint, wrap }: TerminalLayout,
  lastLine: string,
): Lines {
  const servers = serversText(report);
  return [
    ...answers.map(({ text, tone }) => paint[tone](wrap(text))),
    ...(servers === undefined ? [] : [wrap(`Servers: ${servers}`)]),
    ...clusterLines(report).map((line) => wrap(line)),
    paint[tones[report.outcome]](wrap(lastLine)),
  ];
}

function listed(title: string, lines: Lines, { wrap }: TerminalLayout): Lines {
  return lines.length === 0 ? [] : [title, ...lines.map((line) => wrap(`  - ${line}`, 4))];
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
  return groups.flatMap((group) =>
    group.exhibits.map((exhibit, index) => [
      ...(index === 0 ? [headingOf(group)] : []),
      ...linesOf(exhibit),
    ]),
  );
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
