/** The table of `ls --stuck`, and the few lines below it. Together they fit a screen of 80 by 24. */
import { amount, countWord } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { isWanted } from '../../locks/model/demand.ts';
import { jobEnded, needsAttention } from '../../locks/model/diagnosis.ts';
import { mayBeData } from '../../locks/model/lock.ts';
import type { Column } from '../../base/platform/terminal/table.ts';
import { displayWidth, fitCells, hang } from '../../base/platform/terminal/width.ts';
import { claimLines } from './claims.ts';
import { jobCell, jobLine } from './job.ts';
import { shellQuote } from '../../base/platform/terminal/escape.ts';
import { ownerLines } from './owner-hints.ts';
import { searchWords, type ListedLock, type ListLayout, type ListSummary } from './list.ts';
import {
  briefEvidence,
  evidenceOf,
  isClearlyWanted,
  noEvidence,
  statusWord,
  unobservedLines,
  untimedLines,
  verdictCounts,
  type DiagnosedLock,
  type ExplainedCounts,
  type LockExplanation,
} from './stuck.ts';

const minNameCells = 16;
const minOwnerCells = 12;
const minEvidenceCells = 19;

/** @param usual the columns of a plain listing */
export function rankedColumns(
  usual: readonly Column<ListedLock>[],
  { wide, brief, paint }: ListLayout,
): readonly Column<ListedLock>[] {
  const kept = (...titles: string[]): Column<ListedLock>[] =>
    titles.flatMap((title) =>
      usual.filter((one) => one.title === title).map(({ dropRank: _, ...column }) => column),
    );
  const whole = (row: ListedLock, form: typeof evidenceOf): string =>
    row.diagnosis === undefined ? '' : form({ ...row, diagnosis: row.diagnosis });
  const painted = (text: string, { diagnosis }: ListedLock): string =>
    ({ stuck: paint.bad(text), suspect: paint.warn(text), undecided: text })[
      diagnosis?.verdict ?? 'undecided'
    ];
  const evidence: Column<ListedLock> = {
    title: 'EVIDENCE',
    cell: (row) =>
      (hasVerdict(row) ? `${statusWord(row)}: ` : '') +
      whole(row, brief ? briefEvidence : evidenceOf),
    shrinkTo: minEvidenceCells,
    paint: painted,
  };
  if (wide) {
    return [
      ...usual.filter(({ title }) => title !== 'NOTE').map(withSimilar),
      { title: 'STATUS', cell: statusWord, paint: painted },
      { title: 'EVIDENCE', cell: (row) => whole(row, evidenceOf) },
    ];
  }
  return [
    ...kept('CONTEXT', 'TARGET'),
    ...kept('NAME').map((column) => ({ ...withSimilar(column), shrinkTo: minNameCells })),
    ...kept('OWNER').map((column) => ({
      ...column,
      shrinkTo: minOwnerCells,
      cell: (row: ListedLock) => (row.job && jobCell(row.job)) ?? column.cell(row),
    })),
    ...kept('WAITERS', 'HELD'),
    usualHold,
    ...kept('TTL').map((column) => ({ ...column, title: 'EXPIRES' })),
    evidence,
  ];
}

function hasVerdict({ diagnosis }: ListedLock): boolean {
  return diagnosis !== undefined && diagnosis.verdict !== 'undecided';
}

function withSimilar(column: Column<ListedLock>): Column<ListedLock> {
  if (column.title !== 'NAME') return column;
  const suffix = ({ similar }: ListedLock): string =>
    similar === undefined ? '' : ` +${countWord(similar)}`;
  return { ...column, cell: (row) => column.cell(row) + suffix(row) };
}

const usualHold: Column<ListedLock> = {
  title: 'USUALLY',
  cell({ lock }) {
    const earlier = lock.recorded?.earlier;
    return earlier === undefined ? '?' : `≤${formatDuration(earlier.longestMs)}`;
  },
  isOptional: true,
  dropRank: 1,
};

export interface RankedTable {
  readonly first: ListedLock | undefined;
  readonly rows: number;
  /** Rows of records that are not recognized as locks. */
  readonly markerRows: number;
  /** All such records that were ranked, and the similar ones that they stand for. */
  readonly markers: { readonly ranked: number; readonly similar: number };
  /** The names that the first folded row stands for. */
  readonly foldedPattern: string | undefined;
  /** The locks that have an explanation instead of a row. */
  readonly explained: ExplainedCounts;
  /** False for a capture. */
  readonly isLive: boolean;
}

/** The screen of 24 lines also has the heading and two prompts. */
const screenLines = 21;

/**
 * What to do next, and the totals. A line is added only for something that was not read or checked.
 * @param width that of the terminal, if the lines go to one
 */
export function linesBelowTable(
  summary: ListSummary,
  table: RankedTable,
  width: number | undefined,
): readonly string[] {
  const [reason, ...command] = nextStep(summary, table.first);
  const rest = [
    ...command,
    ...searchWords(summary),
    ...ownerLines(summary),
    ...foldedLines(summary, table),
    ...otherLocksLines(summary, table),
    totalsLine(summary, table),
  ];
  const usedLines = rest.reduce(
    (sum, line) => sum + (width === undefined ? 1 : Math.ceil(displayWidth(line) / width)),
    table.rows,
  );
  return [
    ...(reason === undefined ? [] : fitted(reason, width, screenLines - usedLines)),
    ...rest,
    ...untimedLines(summary.stuck),
    ...summary.holes.map((gap) => `incomplete: ${gap}`),
    ...unobservedLines(summary.stuck?.undecided.filter(({ code }) => code === 'failed') ?? []),
  ];
}

function fitted(line: string, width: number | undefined, freeLines: number): readonly string[] {
  if (width === undefined) return [line];
  const wrapped = hang(line, 2, width);
  return wrapped.length <= freeLines ? wrapped : [fitCells(line, width)];
}

function foldedLines(
  { targetFlags = [] }: ListSummary,
  { foldedPattern }: RankedTable,
): readonly string[] {
  if (foldedPattern === undefined) return [];
  const words = [shellQuote(foldedPattern), ...targetFlags].join(' ');
  return [`+N counts similar keys: fencepost ls --stuck ${words}`];
}

/** Singular and plural. */
const explanationWords: Readonly<Record<LockExplanation, readonly [string, string]>> = {
  'live-job': ['has a live job', 'have a live job'],
  renewed: ['renews', 'renew'],
  extended: ['is extended by some client', 'are extended by some client'],
  'expires-soon': ['expires within a minute', 'expire within a minute'],
  ended: ['changed hands', 'changed hands'],
};

function otherLocksLines({ stuck }: ListSummary, table: RankedTable): readonly string[] {
  const { checked = 0 } = stuck ?? {};
  const parts = Object.entries(explanationWords).flatMap(([code, [one, many]]) => {
    const count = table.explained[code as LockExplanation] ?? 0;
    return count === 0 ? [] : `${countWord(count)} ${count === 1 ? one : many}`;
  });
  if (parts.length === 0) return [];
  const lockRows = table.rows - table.markerRows;
  const hidden = unlistedCount(stuck, table);
  const rest = hidden > 0 ? [`${countWord(hidden)} ranked lower`] : [];
  const others = amount(checked - lockRows, lockRows === 0 ? 'lock' : 'other lock');
  const hint =
    (table.explained.extended ?? 0) > 0 ? ' --sample 5s tells a holder from a waiter.' : '';
  return [`${others}: ${[...parts, ...rest].join(', ')}.${hint}`];
}

/** The locks that have neither a row nor an explanation. */
function unlistedCount(stuck: ListSummary['stuck'], table: RankedTable): number {
  const { rows, markerRows } = table;
  const explained = Object.values(table.explained).reduce((sum, count) => sum + count, 0);
  return (stuck?.checked ?? 0) - (rows - markerRows) - explained;
}

/** A sentence and a command. An old claim in a table has no row, and can be the better lead. */
function nextStep(
  { claims, targetFlags }: ListSummary,
  first: ListedLock | undefined,
): readonly string[] {
  const [claim] = claims?.possible ?? [];
  if (first === undefined) return claimLines(claims, targetFlags).slice(0, 2);
  const { lock, diagnosis, job } = first;
  const standsOut = needsAttention(lock) || isWanted(lock);
  const isBetter = claim?.isUndecided === true ? !standsOut : !hasVerdict(first);
  if (claim !== undefined && isBetter) return claimLines(claims, targetFlags).slice(0, 2);
  if (diagnosis === undefined) return [];
  const { command } = diagnosis;
  return [
    `First row: ${reasonFor({ lock, diagnosis, job })}`,
    ...(command === undefined ? [] : [`  ${command}`]),
  ];
}

function reasonFor({ lock, job, diagnosis: { evidence, text } }: DiagnosedLock): string {
  if (job !== undefined && evidence === jobEnded.text) return jobLine(job);
  if (evidence !== noEvidence) return evidence;
  const signs = [
    ...(needsAttention(lock) ? [text] : []),
    ...(isClearlyWanted(lock) ? ['clients want it'] : []),
  ];
  const data = mayBeData(lock) && !isClearlyWanted(lock) ? ['may be application data'] : [];
  return [
    ...(signs.length === 0 ? ['no symptom, but it may still be stuck'] : signs),
    ...data,
  ].join('; ');
}

function totalsLine(summary: ListSummary, table: RankedTable): string {
  const { stuck, claims, hidden, listsClaims } = summary;
  const { checked = 0, confirmed = 0, proven = 0 } = stuck ?? {};
  const possible = (claims?.possible ?? []).reduce((sum, { count }) => sum + count, 0);
  const markers = table.markers.ranked + table.markers.similar;
  const parts = [
    amount(checked, listsClaims === true ? 'possible claim' : 'lock'),
    ...(markers > 0 ? [amount(markers, 'possible lock')] : []),
    verdictCounts({ confirmed, proven }),
    ...(possible > 0 ? [amount(possible, 'possible claim')] : []),
    ...(hidden > 0 ? [`${amount(hidden, 'record')} not readable`] : []),
  ];
  return `${parts.join(', ')}. More: ${usefulOptions(summary, table).join(', ')}`;
}

/** `watch` keeps observing, and so finds the waiters that retry only now and then. */
function usefulOptions({ stuck }: ListSummary, table: RankedTable): readonly string[] {
  return [
    ...(stuck?.confirmed === 0 && table.isLive ? ['`fencepost watch`'] : []),
    ...(unlistedCount(stuck, table) > 0 || table.markers.ranked > table.markerRows
      ? ['--limit N']
      : []),
    '--verbose',
  ];
}
