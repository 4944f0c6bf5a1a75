/** One finding for a terminal. It should fit on a screen. */
import { isDeepStrictEqual } from 'node:util';
import { amount } from '../../base/domain/amount.ts';
import type { CodeFrame } from '../../chaos/model/violation.ts';
import type { Finding, ScheduleStep } from '../../chaos/model/app-report.ts';
import { printable } from '../../base/platform/terminal/escape.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import { fitCells } from '../../base/platform/terminal/width.ts';
import type { Table, TextSpan } from '../../base/reports/model.ts';
import { tableLines } from '../../base/reports/writers/terminal.ts';
import {
  conflictLegend,
  exhibitAdvice,
  exhibitTitle,
  frameText,
  valueTable,
  type Exhibit,
  fixLine,
  isAccepted,
} from './exhibits.ts';
import { scheduleLines } from '../../chaos/reports/timeline/schedule.ts';
import { findingSchedule } from './timeline.ts';
import { pairSentence } from './operations.ts';
import { rowLines, violationTitle } from './text.ts';

export interface TerminalLayout {
  readonly paint: Paint;
  /** Of tables and schedules. */
  readonly columns: number;
  /** Escapes text for the terminal, and may leave out the hashes of scripts. */
  readonly shown: (text: string) => string;
  /** Breaks a sentence, and indents its further lines. */
  readonly wrap: (line: string, indent?: number) => string;
  /** Breaks a line that ends in a shell command, so that it can still be copied. */
  readonly command: (line: string) => string;
}

const maxValueRows = 5;
const maxRowLines = 5;
const maxFrames = 2;
const margin = 8;
const outputHint = 'To see the error, open the output of the instances in the HTML report.';

export function exhibitLines(exhibit: Exhibit, layout: TerminalLayout): readonly string[] {
  const { paint, wrap } = layout;
  const { main, findings } = exhibit;
  const { summary, operations, steps, replay } = main;
  const sentence = (text: string | undefined): readonly string[] =>
    text === undefined ? [] : [wrap(`  ${text}`, 2)];
  return [
    ...sentence(exhibitTitle(exhibit)).map((line) => paint.heading(line)),
    ...sentence(summary),
    ...sentence(operations && pairSentence(operations)),
    ...findings.flatMap((finding) => evidenceLines(finding, finding === main, layout)),
    '',
    ...stepLines(steps, layout),
    ...sentence(conflictLegend(main)).map((line) => paint.faint(line)),
    '',
    ...exhibitAdvice(exhibit).map((line) => wrap(`  ${line}`, 4)),
    ...sentence(main.kind === 'no-errors' ? outputHint : undefined),
    layout.command(`  Replay: ${replay}`),
  ];
}

/**
 * Without its values and its schedule. An accepted risk needs no advice either.
 * @param earlier those above it, whose fixes it does not repeat
 */
export function briefExhibitLines(
  exhibit: Exhibit,
  earlier: readonly Exhibit[],
  { wrap, command }: TerminalLayout,
): readonly string[] {
  const { main } = exhibit;
  const { summary = violationTitle(main), operations, tolerated, replay } = main;
  const title = [exhibitTitle(exhibit) ?? [], summary].flat().join('. ');
  if (isAccepted(exhibit))
    return [title, `Accepted risk: ${tolerated ?? ''}`].map((line) => wrap(`  ${line}`, 4));
  const lines = [
    title,
    ...(operations ? [pairSentence(operations)] : []),
    ...newAdvice(exhibit, earlier),
  ];
  return [...lines.map((line) => wrap(`  ${line}`, 4)), command(`  Replay: ${replay}`)];
}

function newAdvice(exhibit: Exhibit, earlier: readonly Exhibit[]): readonly string[] {
  const givenFixes = new Set(
    earlier.filter((one) => !isAccepted(one)).flatMap(({ findings }) => findings.map(fixLine)),
  );
  return exhibitAdvice(exhibit).map((line) =>
    givenFixes.has(line) ? 'Fix: as for the same cause above.' : line,
  );
}

function evidenceLines(
  finding: Finding,
  isMain: boolean,
  { paint, wrap, columns }: TerminalLayout,
): readonly string[] {
  const table = valueTable(finding);
  if (table !== undefined) {
    const rest = table.rows.length - maxValueRows;
    const shown = rest > 1 ? { ...table, rows: table.rows.slice(0, maxValueRows) } : table;
    const more = `  … ${amount(rest, 'more difference')} in the HTML report`;
    return [
      '',
      ...tableLines(fitted(shown, columns), paint),
      ...(rest > 1 ? [paint.faint(more)] : []),
    ];
  }
  const isSaid = isMain && finding.summary !== undefined;
  const rows = rowLines(finding);
  return [
    ...(isSaid ? [] : [paint.heading(wrap(`  ${violationTitle(finding)}`, 4))]),
    ...(finding.summary === undefined ? rows : rows.slice(0, maxRowLines)).map((row) =>
      wrap(`    ${row}`, 6),
    ),
  ];
}

/** The name keeps its room, and the two values share the rest. */
function fitted(table: Table<TextSpan>, columns: number): Table<TextSpan> {
  const nameCells = Math.min(
    Math.floor(columns / 2),
    Math.max(...table.rows.map(([name]) => name?.text.length ?? 0)),
  );
  const valueCells = Math.max(12, Math.floor((columns - nameCells - margin) / 2));
  const rows = table.rows.map((row) =>
    row.map((cell, at) => ({
      ...cell,
      text: fitCells(printable(cell.text), at === 0 ? nameCells : valueCells),
    })),
  );
  return { ...table, rows };
}

function stepLines(steps: readonly ScheduleStep[], layout: TerminalLayout): readonly string[] {
  const schedule = findingSchedule(steps, (step, index) =>
    step.conflict === true
      ? newFrames(step, steps.slice(0, index)).map((frame) => `at ${frameText(frame)}`)
      : [],
  );
  return scheduleLines(schedule, { ...layout, overflow: 'cut' });
}

/** If both instances run the same code, its place is shown once. */
function newFrames(
  { frames = [] }: ScheduleStep,
  earlier: readonly ScheduleStep[],
): readonly CodeFrame[] {
  const shown = frames.slice(0, maxFrames);
  const isRepeat = earlier.some((one) => isDeepStrictEqual(one.frames?.slice(0, maxFrames), shown));
  return isRepeat ? [] : shown;
}
