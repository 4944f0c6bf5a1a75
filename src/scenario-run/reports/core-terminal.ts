/** Lays out the result of `run core` so that each system fits on one screen. */
import type { RunReport } from '../../chaos/model/run-report.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import {
  displayWidth,
  fitCells,
  fitMiddle,
  hang,
  padCells,
} from '../../base/platform/terminal/width.ts';
import type { TonedText } from '../../base/reports/model.ts';
import { rowsOf, screen } from '../../chaos/reports/recap.ts';
import { oneLine } from '../../base/reports/writers/terminal.ts';
import { coreLegend, coreResults, type CoreResult } from './core.ts';
import { openingCell } from './first-violation.ts';
import { nextStep, resultSentences } from './recap.ts';
import { deploymentLines, summarySpan, warningLines } from './words.ts';

/** The path of the page and the shell's prompt follow the report. */
const maxRows = screen.rows - 2;
const gap = '  ';
const detailsHint = 'For every step and its evidence: fencepost report --verbose';

/** Returns the report, one string per line. */
export function renderCore(
  report: RunReport,
  paint: Paint,
  columns: number = screen.columns,
): readonly string[] {
  const wrap = ({ text, tone }: TonedText): readonly string[] =>
    hang(oneLine(text), 2, columns).map((line) => paint[tone](line));
  const needsDetails = report.cells.some(
    ({ outcome, situation }) => outcome !== 'passed' || situation !== undefined,
  );
  // The title already names the copy of a Compose file.
  const compose = report.compose && { ...report.compose, deployments: [] };
  const results = coreResults(report);
  const opening = openingCell(report);
  const ending = [
    ...(results.length > 1 ? resultSentences(report).flatMap(wrap) : []),
    ...nextStep(report, opening).flatMap(wrap),
    ...[...warningLines(report), ...deploymentLines({ ...report, compose })].flatMap((line) =>
      hang(oneLine(line), 2, columns),
    ),
    ...(needsDetails ? wrap({ text: detailsHint, tone: 'faint' }) : []),
    ...wrap(summarySpan(report)),
  ];
  // With one system, the ending shares its screen.
  const rows = results.length === 1 ? maxRows - rowsOf(ending, columns) : maxRows;
  return [
    ...results.flatMap((result) => [
      ...systemLines(result, paint, { rows, columns }),
      ...(results.length === 1 ? [] : ['']),
    ]),
    ...ending,
  ];
}

interface Room {
  readonly rows: number;
  readonly columns: number;
}

function systemLines(result: CoreResult, paint: Paint, { rows, columns }: Room): readonly string[] {
  const top = [
    paint.heading(fitMiddle(oneLine(result.title), columns)),
    ...tableLines(result, paint, columns),
    ...hang(coreLegend(result), 2, columns).map((line) => paint.faint(line)),
  ];
  const left = { rows: rows - rowsOf(top, columns), columns };
  return [...top, ...noteLines(result.notes, paint, left)];
}

/** A name and its meaning share the first column, so a short name leaves room for more words. */
function tableLines(
  { situations, rows }: CoreResult,
  paint: Paint,
  columns: number,
): readonly string[] {
  const widest = (texts: readonly string[]): number => Math.max(...texts.map(displayWidth));
  const widths = situations.map((title, at) =>
    widest([title, ...rows.map(({ results }) => results[at]?.text ?? '')]),
  );
  const room = columns - widths.reduce((sum, width) => sum + gap.length + width, 0);
  const names = rows.map(({ invariant }) => oneLine(invariant));
  const wanted = widest(rows.map(({ meaning }, at) => `${names[at]}${gap}${meaning}`));
  const firstWidth = Math.max(widest(['invariant', ...names]), Math.min(wanted, room));
  const padded = (text: string, at: number): string =>
    at === widths.length - 1 ? text : padCells(text, widths[at] ?? 0);
  const lines = rows.map(({ meaning, results }, row) => {
    const name = names[row] ?? '';
    const left = firstWidth - displayWidth(name);
    const fits = meaning !== '' && gap.length + meaning.length <= left;
    const head = fits ? name + paint.faint(meaning.padStart(left)) : padCells(name, firstWidth);
    return [head, ...results.map(({ text, tone }, at) => paint[tone](padded(text, at)))].join(gap);
  });
  return [[padCells('invariant', firstWidth), ...situations.map(padded)].join(gap), ...lines];
}

/** Shortens the longest note until all fit. Each situation keeps at least one line. */
function noteLines(
  notes: CoreResult['notes'],
  paint: Paint,
  { rows, columns }: Room,
): readonly string[] {
  const blocks = notes.map((sentences) =>
    sentences.flatMap(({ text, tone }) =>
      hang(oneLine(text), 2, columns).map((line, at) => ({ line, tone, continues: at > 0 })),
    ),
  );
  while (blocks.flat().length > Math.max(rows, blocks.length)) {
    const longest = blocks.reduce((most, one) => (one.length > most.length ? one : most));
    const [dropped, last] = [longest.pop(), longest.at(-1)];
    if (dropped?.continues === true && last !== undefined) last.line += ' …';
  }
  return blocks.flat().map(({ line, tone }) => paint[tone](fitCells(line, columns)));
}
