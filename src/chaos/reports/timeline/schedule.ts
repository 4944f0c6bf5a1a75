/** The steps that led to a violation, with a column for each worker. `run` and `test` both show them so. */
import { eventSentence } from '../../model/schedule-words.ts';
import type { Paint } from '../../../base/platform/terminal/paint.ts';
import { displayWidth, fitCells, hang, padCells } from '../../../base/platform/terminal/width.ts';
import { table, type Block, type TableCell, type TextSpan } from '../../../base/reports/model.ts';

export interface ScheduleLine {
  /** Undefined for an event on the servers, which spans all columns. */
  readonly actor: string | undefined;
  readonly text: string;
  /** It is one of the steps that together cause the violation. */
  readonly conflict?: boolean | undefined;
  /** It stands for several requests. */
  readonly isFolded?: boolean | undefined;
  /** Shown below it: the place in the code, or the evidence of a fault. */
  readonly details?: readonly string[] | undefined;
}

export interface Schedule {
  readonly noun: 'instance' | 'worker';
  readonly actors: readonly string[];
  readonly lines: readonly ScheduleLine[];
}

export interface ScheduleLayout {
  readonly paint: Paint;
  readonly columns: number;
  /** Escapes text for the terminal. */
  readonly shown: (text: string) => string;
  /** What happens to a step that is wider than the screen. */
  readonly overflow: 'cut' | 'wrap' | 'keep';
}

const margin = 8;

/** Each actor has a column, and a step may run into the next one. */
export function scheduleLines(
  { noun, actors, lines }: Schedule,
  layout: ScheduleLayout,
): readonly string[] {
  if (lines.length === 0) return [];
  const { paint, shown } = layout;
  const width = Math.max(30, layout.columns - margin);
  const heads = actors.map((name) => shown(actors.length > 3 ? name : `${noun} ${name}`));
  const share = Math.floor(Math.min(width, 120) / Math.max(5, 2 * actors.length));
  const offset = Math.max(share, ...heads.map((head) => displayWidth(head) + 2));
  const rows = lines.flatMap((line, index) => {
    const { actor, conflict, isFolded, details = [] } = line;
    const indent = actor === undefined ? 0 : offset * actors.indexOf(actor);
    const text = actor === undefined ? `== ${eventSentence(actor, line.text)}` : line.text;
    // No other line repeats what happened on the servers.
    const overflow = actor === undefined && layout.overflow === 'cut' ? 'wrap' : layout.overflow;
    const rowsOf = (part: string): readonly string[] =>
      fitted(shown(part), Math.max(20, width - indent), overflow).map(
        (row) => ' '.repeat(margin + indent) + row,
      );
    const number = `  ${conflict === true ? '!' : ' '}${String(index + 1).padStart(3)}  `;
    const own = rowsOf(text).map((row, at) => (at === 0 ? number + row.slice(margin) : row));
    const tone = conflict === true ? 'bad' : isFolded === true ? 'faint' : undefined;
    return [
      ...own.map((row) => (tone === undefined ? row : paint[tone](row))),
      ...details.flatMap((detail) => rowsOf(`  ${detail}`)),
    ];
  });
  const heading = ' '.repeat(margin) + heads.map((head) => padCells(head, offset)).join('');
  return [paint.faint(heading.trimEnd()), ...rows];
}

function fitted(
  text: string,
  cells: number,
  overflow: ScheduleLayout['overflow'],
): readonly string[] {
  if (overflow === 'cut') return [fitCells(text, cells)];
  // A short reply in parentheses stays on one row.
  const toWords = (line: string): readonly string[] => line.split(/ (?![^()]{0,20}\)$)/);
  return hang(text, 4, overflow === 'wrap' ? cells : undefined, toWords);
}

export function scheduleTable({ actors, lines }: Schedule): Block | undefined {
  const rows = lines.map((line, index): readonly TableCell[] => {
    const number = `${index + 1}${line.conflict === true ? ' !' : ''}`;
    if (line.actor === undefined) return [number, eventSentence(undefined, line.text)];
    return [number, ...actors.map((actor) => (actor === line.actor ? cellOf(line) : ''))];
  });
  return table(['step', ...actors], rows, 'schedule');
}

function cellOf({ text, conflict, isFolded, details = [] }: ScheduleLine): TableCell {
  const span: TextSpan =
    conflict === true
      ? { text, tone: 'bad', style: 'strong' }
      : { text, tone: isFolded === true ? 'faint' : undefined };
  return { lines: [span, ...details.map((detail): TextSpan => ({ text: detail, style: 'code' }))] };
}
