/**
 * Renders one frame of the live screen for a terminal size. Does not access the clock or terminal.
 */
import { amount, countWord } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { printable } from '../../base/platform/terminal/escape.ts';
import { fenceWord } from '../reports/words.ts';
import { listColumns, type ListedLock } from '../reports/list.ts';
import { requestLines } from '../reports/requests.ts';
import { rankedColumns } from '../reports/ranked-table.ts';
import { explanationOf } from '../triage/explanation.ts';
import { diagnosisOf, verdictOf } from '../triage/verdict.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import type { Column } from '../../base/platform/terminal/table.ts';
import { fitCells } from '../../base/platform/terminal/width.ts';
import { changeSentence } from '../watch/change-words.ts';
import {
  hottest,
  isSame,
  waitersOf,
  type Alarm,
  type LiveEvent,
  type LiveLock,
  type LiveRow,
  type SortOrder,
  recentAlarm,
} from './live-locks.ts';
import { fitTable } from '../reports/fitted-table.ts';

export interface FrameInput {
  readonly columns: number;
  readonly rows: number;
  readonly paint: Paint;
  /** Target URLs without secrets. */
  readonly targets: readonly string[];
  /** Why each unavailable target failed, by target index. */
  readonly troubles: ReadonlyMap<number, string>;
  /** Additional notices, e.g. that not all locks are followed. */
  readonly notes: readonly string[];
  /** The locks that match the filter, sorted. */
  readonly locks: readonly LiveRow[];
  /** The unfiltered lock count. Undefined before the first poll. */
  readonly total: number | undefined;
  readonly events: readonly LiveEvent[];
  readonly order: SortOrder;
  readonly filter: string;
  /** The filter is being typed. */
  readonly typing: boolean;
  readonly help: boolean;
  readonly selected: LiveLock | undefined;
  /** First lock shown. */
  readonly from: number;
  /** On the same monotonic clock as the polls. */
  readonly nowMs: number;
}

const eventLines = 5;
/** Narrower terminals have only the columns of `ls --stuck`, and show changes only as events. */
const roomForChanges = 120;
/** Heading, hot locks, column titles, and the line of keys. */
const fixedLines = 4;

/** Returns the number of lock rows. Locks use the lines not needed for events. */
export function lockLines(rows: number, events: number): number {
  return Math.max(1, rows - fixedLines - Math.min(events, eventLines));
}

function lockLinesOf({ rows, events }: FrameInput): number {
  return lockLines(rows, events.length);
}

/** Exactly `rows` lines, none wider than the terminal. */
export function liveFrame(input: FrameInput): readonly string[] {
  const { rows, columns, paint } = input;
  const body = input.help ? helpLines.map((line) => fitCells(line, columns)) : tableLines(input);
  const events = input.events.slice(-eventLines).map((event) => eventLine(event, input));
  const lines = [
    paint.heading(fitCells(headLine(input), columns)),
    paint.faint(fitCells(hotLine(input), columns)),
    ...filled(body, lockLinesOf(input) + 1),
    ...events,
    footLine(input),
  ];
  return filled(lines, rows);
}

function filled(lines: readonly string[], length: number): readonly string[] {
  const shown = lines.slice(0, length);
  return [...shown, ...Array.from({ length: length - shown.length }, () => '')];
}

function headLine(input: FrameInput): string {
  const { targets, locks, total, filter, order, from, help } = input;
  const verdicts = groupBy(locks, (lock) => verdictOf(lock).verdict);
  const count =
    total === undefined
      ? 'loading…'
      : filter === ''
        ? amount(total, 'lock')
        : `${countWord(locks.length)} of ${amount(total, 'lock')} with "${printable(filter)}"`;
  const attention = (['stuck', 'suspect'] as const)
    .map((one) =>
      verdicts.has(one) ? `, ${countWord(verdicts.get(one)?.length ?? 0)} ${one}` : '',
    )
    .join('');
  const to = Math.min(locks.length, from + lockLinesOf(input));
  const hidden = help || (from === 0 && to === locks.length);
  const part = hidden ? '' : `  rows ${from + 1}–${to} of ${countWord(locks.length)}`;
  return `${targets.join(' ')}  ${count}${attention}${part}  sorted by ${order}`;
}

/** Names the clients that a sample saw for the selected lock, or else the busiest locks. */
function hotLine({ locks, selected }: FrameInput): string {
  const sampled = requestLines(selected?.evidence.requests);
  if (sampled.length > 0) return `sample: ${sampled.join('; ')}`;
  const { byWaiters, byHandOvers } = hottest(locks, 3);
  const name = ({ track }: LiveLock): string => track.snapshot.ref.name;
  const waited = byWaiters.map((lock) => `${name(lock)} ${waitersOf(lock)}`);
  const handed = byHandOvers.map((lock) => `${name(lock)} ${lock.track.handOvers}`);
  return [
    waited.length === 0 ? '' : `most waiters: ${waited.join(', ')}`,
    handed.length === 0 ? '' : `most hand-overs: ${handed.join(', ')}`,
  ]
    .filter((part) => part !== '')
    .join('  ·  ');
}

type ShownRow = LiveRow & { readonly listed: ListedLock };

function withListing(row: LiveRow): ShownRow {
  const { lock, job } = row;
  const [diagnosis, explanation] = [diagnosisOf(row), explanationOf(row)];
  return { ...row, listed: { target: '', context: undefined, lock, job, diagnosis, explanation } };
}

function tableLines(input: FrameInput): readonly string[] {
  const { locks, from, columns, selected, paint } = input;
  const page = locks.slice(from, from + lockLinesOf(input)).map(withListing);
  const { layout } = fitTable(columnsFor(input), page, columns);
  return [
    paint.heading(layout.heading()),
    ...page.map((lock) => {
      const line = layout.line(lock);
      return isSame(selected, lock) ? paint.heading(line) : line;
    }),
  ];
}

function targetColumn(targets: readonly string[]): Column<ShownRow> {
  return {
    title: 'TARGET',
    cell: (lock) => targets[lock.target] ?? '',
    shrinkTo: 12,
    cut: 'middle',
    cutRank: 1,
    dropRank: 9,
  };
}

/** A frame must fit any terminal, so each column but the name can be hidden. */
const dropRanks: Readonly<Record<string, number>> = {
  OWNER: 4,
  HELD: 5,
  WAITERS: 6,
  EXPIRES: 7,
  EVIDENCE: 8,
};

function sharedColumns({ paint, columns: width }: FrameInput): readonly Column<ShownRow>[] {
  const layout = {
    wide: false,
    withTarget: false,
    brief: true,
    width,
    nowMs: Date.now,
    paint,
  } as const;
  return rankedColumns(listColumns(layout), layout).map((column) => {
    const dropRank = dropRanks[column.title];
    return {
      ...column,
      ...(dropRank !== undefined && { dropRank }),
      cell: ({ listed }) => column.cell(listed),
      paint: (text, { listed }) => column.paint?.(text, listed) ?? text,
    };
  });
}

function columnsFor(input: FrameInput): readonly Column<ShownRow>[] {
  const { targets, paint, nowMs, selected } = input;
  const painted = (text: string, lock: LiveLock): string => {
    const alarm = recentAlarm(lock, nowMs);
    return alarm === 'bad' ? paint.bad(text) : alarm === 'notable' ? paint.warn(text) : text;
  };
  const changes: readonly Column<ShownRow>[] = [
    { title: 'FENCE', cell: ({ lock }) => fenceWord(lock.fence), dropRank: 3 },
    { title: 'HANDOVERS', cell: ({ track }) => String(track.handOvers), dropRank: 2 },
    {
      title: 'LAST',
      cell: (lock) => lastCell(lock, nowMs),
      shrinkTo: 16,
      dropRank: 1,
      paint: painted,
    },
  ];
  return [
    {
      title: '  ',
      cell: (lock) => (isSame(selected, lock) ? '>' : ' ') + marks[recentAlarm(lock, nowMs)],
      paint: painted,
    },
    ...(targets.length > 1 ? [targetColumn(targets)] : []),
    ...sharedColumns(input),
    ...(input.columns < roomForChanges ? [] : changes),
  ];
}

const marks: Readonly<Record<Alarm, string>> = { bad: '!', notable: '*', quiet: ' ' };

function lastCell({ last }: LiveLock, nowMs: number): string {
  if (last === undefined) return '';
  const agoS = Math.max(0, Math.round((nowMs - last.atMs) / 1000));
  return `${agoS === 0 ? 'now' : `${formatDuration(agoS * 1000)} ago`}: ${changeSentence(last)}`;
}

function eventLine(
  { target: at, change, alarm }: LiveEvent,
  { columns, paint, targets }: FrameInput,
): string {
  const lock = change.kind === 'gap' ? '' : `${change.lock}: `;
  const target =
    targets.length > 1 || change.kind === 'gap' ? `${targets[at] ?? change.target} ` : '';
  const text = `${change.at.slice(11, 19)} ${target}${lock}${changeSentence(change)}`;
  const line = fitCells(text, columns);
  if (alarm === 'bad') return paint.bad(line);
  return alarm === 'notable' ? paint.warn(line) : line;
}

function footLine(input: FrameInput): string {
  const { columns, paint, typing, filter, troubles, targets, notes } = input;
  if (typing)
    return fitCells(`filter: ${printable(filter)}_  Enter to apply, Esc to clear`, columns);
  const [trouble] = troubles;
  if (trouble !== undefined) {
    const text = `${targets[trouble[0]] ?? ''} is unavailable: ${printable(trouble[1])}; trying again`;
    return paint.bad(fitCells(text, columns));
  }
  const keys = 'q quit  ↑↓ move  Enter show  r release  / filter  s sort  ? help';
  return paint.faint(fitCells([...notes, keys].join('  ·  '), columns));
}

const helpLines: readonly string[] = [
  '',
  '  q             quit',
  '  ↑ ↓ k j       select a lock; PgUp PgDn: by page; Home End (g G): first, last',
  '  Enter         show the details of the selected lock',
  '  r             release the selected lock, after a plan and a confirmation',
  '  /             filter locks by name; Esc clears the filter',
  '  s             sort by attention, name, TTL, waiters, hand-overs',
  '  ?             show or hide this help',
  '',
  '  !  recent warning: missed renewal, low or missing TTL, or bad fencing token',
  '  *  recent change: the holder changed or the queue grew',
  '  WAITERS stays "polling" for 10 minutes after a client has asked for the lock',
  '  EXPIRES is estimated between polls',
];
