/** An application report for a terminal. */
import { exhibitLines, briefExhibitLines, type TerminalLayout } from './terminal-exhibit.ts';
import { matrixLegend, operationMatrices, pairSentence } from './operations.ts';
import { warningsOf } from '../../chaos/model/app-verdicts.ts';
import type { AppReport } from '../../chaos/model/app-report.ts';
import { printable } from '../../base/platform/terminal/escape.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import {
  displayWidth,
  fitCells,
  hang,
  hangCommand,
  padCells,
} from '../../base/platform/terminal/width.ts';
import { problemText } from '../../chaos/reports/problem-text.ts';
import { scrolls } from '../../chaos/reports/recap.ts';
import { tableLines } from '../../base/reports/writers/terminal.ts';
import { faultsLegend, invariantLines } from '../../chaos/reports/invariant-table.ts';
import { needGroups } from './findings.ts';
import { gapDetails, gapLines } from './gaps.ts';
import { recapLines } from './recap.ts';
import { coreLines } from './core.ts';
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
import { isAccepted } from './exhibits.ts';

/** The width of the table when the output is not a terminal. */
const defaultColumns = 100;
const minRequestCells = 36;
const maxLockNames = 3;
/** Further gaps, and further warnings of a pass, are left to `--verbose`. */
const maxNotes = 4;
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
  const isDetailed = verbose || report.outcome === 'listed';
  const layout = layoutOf(paint, columns, isDetailed);
  const blocks = (isDetailed ? detailedBlocks : briefBlocks)(report, layout);
  const closing = closingLines(report, layout, isDetailed);
  const last = paint[tones[report.outcome]](layout.wrap(summary(report, isDetailed)));
  const textWith = (recap: Lines): string => joined([...blocks, [...closing, ...recap, last]]);
  const text = textWith([]);
  return !isDetailed && scrolls([text], columns)
    ? `${textWith(recapLines(report, layout))}\n`
    : `${text}\n`;
}

function layoutOf(paint: Paint, columns: number | undefined, hasHashes: boolean): TerminalLayout {
  const shown = (text: string): string =>
    printable(hasHashes ? text : text.replaceAll(/\b(EVAL\w*) [0-9a-f]{8}\b/g, '$1'));
  const wrap = (line: string, indent = 2): string => hang(shown(line), indent, columns).join('\n');
  const command = (line: string): string => hangCommand(printable(line), 4, columns);
  return { paint, shown, wrap, command, columns: columns ?? defaultColumns };
}

function joined(blocks: readonly Lines[]): string {
  const texts = blocks.filter((lines) => lines.length > 0).map((lines) => lines.join('\n'));
  return texts.join('\n\n');
}

function briefBlocks(report: AppReport, layout: TerminalLayout): readonly Lines[] {
  const { paint, wrap, columns } = layout;
  const { outcome, locationHint = [], speedHints = [], tookMs } = report;
  const warnings = warningLines(report, layout);
  return [
    [paint.heading(wrap(headline(report, maxLockNames)))],
    invariantLines(testInvariants(report).leading, paint, columns),
    ...groupBlocks(report, layout, false),
    outcome === 'passed' ? firstNotes(warnings, 'warning') : warnings,
    ...(outcome === 'passed' ? [] : matrixBlocks(report, layout)),
    listed('Not covered:', firstNotes(gapLines(report), 'gap'), layout),
    [locationHint, tookMs > slowTestMs ? speedHints : []].flat().map((hint) => wrap(hint)),
  ];
}

function firstNotes(notes: Lines, noun: string): Lines {
  const rest = notes.length - maxNotes;
  return rest > 1
    ? [...notes.slice(0, maxNotes), `Not shown: ${rest} ${noun}s. See --verbose.`]
    : notes;
}

function detailedBlocks(report: AppReport, layout: TerminalLayout): readonly Lines[] {
  const { paint, wrap, columns } = layout;
  const { leading, builtIn } = testInvariants(report);
  const checks = invariantLines(builtIn, paint, columns);
  return [
    [paint.heading(wrap(headline(report)))],
    invariantLines(leading, paint, columns),
    listed('Faults:', faultsLegend(leading), layout),
    ...groupBlocks(report, layout, true),
    warningLines(report, layout),
    checks.length === 0 ? [] : ['Built-in checks of the lock:', ...checks],
    ...matrixBlocks(report, layout),
    ...faultTables(report).map((table) => pointTable(table, report, layout)),
    listed('Not covered:', gapLines(report), layout),
    listed('Also not covered:', gapDetails(report), layout),
    [report.locationHint ?? [], report.speedHints ?? []].flat().map((hint) => wrap(hint)),
  ];
}

function warningLines({ problems, trials }: AppReport, { paint, wrap }: TerminalLayout): Lines {
  return [
    ...problems.map(problemText),
    ...warningsOf(trials).map((text) => `Warning: ${text}`),
  ].map((text) => paint.warn(wrap(text)));
}

function closingLines(
  report: AppReport,
  { paint, wrap }: TerminalLayout,
  isDetailed: boolean,
): Lines {
  const answers = answerLines(report).filter(
    ({ tone }) => isDetailed || report.outcome === 'passed' || tone === 'warn',
  );
  const servers = serversText(report);
  return [
    ...answers.map(({ text, tone }) => paint[tone](wrap(text))),
    ...(servers === undefined ? [] : [wrap(`Servers: ${servers}`)]),
    ...[...clusterLines(report), ...coreLines(report)].map((line) => wrap(line)),
  ];
}

function listed(title: string, lines: Lines, { wrap }: TerminalLayout): Lines {
  return lines.length === 0 ? [] : [title, ...lines.map((line) => wrap(`  - ${line}`, 4))];
}

function groupBlocks(report: AppReport, layout: TerminalLayout, inFull: boolean): readonly Lines[] {
  const groups = needGroups(report);
  const all = groups.flatMap(({ exhibits }) => exhibits);
  const shown = all.find((exhibit) => !isAccepted(exhibit));
  return groups.flatMap(({ text, tone, exhibits }) =>
    exhibits.map((exhibit, index) => [
      ...(index === 0 ? [layout.paint[tone](layout.wrap(text))] : []),
      ...(inFull || exhibit === shown
        ? exhibitLines(exhibit, layout)
        : briefExhibitLines(exhibit, all.slice(0, all.indexOf(exhibit)), layout)),
    ]),
  );
}

function matrixBlocks(report: AppReport, { paint, wrap }: TerminalLayout): readonly Lines[] {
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
  { paint, columns }: TerminalLayout,
): Lines {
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
