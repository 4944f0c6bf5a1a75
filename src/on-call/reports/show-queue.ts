/** The parts of `show` that grow with the queue. Text is limited in length; JSON is complete. */
import { amount, countWord } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { unreadWaiter, type Waiter } from '../../locks/model/holder.ts';
import { isSymptom, jobSymptoms, noTtl, worstFirst } from '../../locks/model/diagnosis.ts';
import type { LockDetail, LockNote } from '../../locks/model/lock.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import type { Column } from '../../base/platform/terminal/table.ts';
import { foldedTable } from './fitted-table.ts';
import { knownWord, leaseCell, unknownSentence, waitersWord } from './words.ts';

const rowLimit = (verbose: boolean): number => (verbose ? 200 : 3);

function omitted(total: number, maxRows: number, noun: string): readonly string[] {
  return total > maxRows ? [`${amount(total - maxRows, noun)}; -o json lists all`] : [];
}

export function waiterLines(
  { waiters, chain = [] }: LockDetail,
  columns: number | undefined,
  verbose: boolean,
): readonly string[] {
  const maxRows = rowLimit(verbose);
  switch (waiters.kind) {
    case 'unknown':
      return [unknownSentence(waiters, waiters.demand && waitersWord(waiters))];
    case 'count':
      return [`${waitersWord(waiters)} (${waiters.source})`];
    case 'exact':
      if (waiters.list.length === 0 && waiters.omits !== undefined)
        return [`${waitersWord(waiters)}: ${waiters.omits}`];
      // The chain has the waiters too.
      if (chain.length > 1 && !verbose) return [countWord(waiters.list.length)];
      // The count comes first, because a short screen keeps only the first lines.
      return [
        countWord(waiters.list.length),
        ...waiterTable(waiters.list.slice(0, maxRows), columns),
        ...omitted(waiters.list.length, maxRows, 'more waiter'),
        ...(verbose ? unreadLines(waiters.list) : []),
      ];
  }
}

function unreadLines(waiters: readonly Waiter[]): readonly string[] {
  const count = waiters.filter(({ lease }) => lease === unreadWaiter).length;
  return count === 0 ? [] : [`the sessions of the last ${countWord(count)} were not read`];
}

const waiterColumns: readonly Column<Waiter>[] = [
  { title: '#', cell: ({ position }) => String(position) },
  { title: 'WAITER', cell: ({ owner }) => owner ?? '?', shrinkTo: 12, cut: 'middle' },
  { title: 'RECORD', cell: ({ record }) => record ?? '–', shrinkTo: 12, cut: 'middle' },
  { title: 'LEASE', cell: ({ lease }) => (lease === undefined ? '–' : leaseCell(lease)) },
  {
    title: 'CLIENT',
    cell: ({ place }) =>
      place === undefined ? '–' : knownWord(place, ({ host, source }) => host ?? source),
    dropRank: 3,
  },
  { title: 'APPLICATION', cell: ({ application }) => application ?? '–', shrinkTo: 12 },
  {
    title: 'WAITED',
    cell: ({ waitedMs }) => (waitedMs === undefined ? '–' : formatDuration(waitedMs)),
  },
  {
    title: 'WATCHES',
    cell: ({ watches }) => (watches === undefined ? '–' : knownWord(watches, (one) => one)),
    dropRank: 2,
    shrinkTo: 12,
    cut: 'middle',
  },
  { title: 'NOTE', cell: ({ note }) => note ?? '', dropRank: 1 },
];

/** Omits the columns that apply to no waiter. */
function waiterTable(waiters: readonly Waiter[], columns: number | undefined): readonly string[] {
  const requested = waiterColumns.filter((column) =>
    waiters.some((waiter) => !['–', ''].includes(column.cell(waiter))),
  );
  return foldedTable(requested, waiters, columns);
}

/** The symptoms, worst first, and the other notes. The lines of the job and the lease already have theirs. */
export function splitNotes({
  notes,
}: LockDetail): readonly [readonly LockNote[], readonly LockNote[]] {
  const news = notes.filter(({ code, text }) => !jobSymptoms.includes(code) && text !== noTtl.text);
  return [worstFirst(news.filter(isSymptom)), news.filter((note) => !isSymptom(note))];
}

/** The limit applies to each code, so that a frequent note cannot hide another. */
export function noteLines(
  notes: readonly LockNote[],
  paint: Paint,
  verbose: boolean,
): readonly string[] {
  const maxRows = rowLimit(verbose);
  return [...new Set(notes.map(({ code }) => code))].flatMap((code) => {
    if (code === 'owner-not-unique' && !verbose) return [];
    const same = notes.filter((note) => note.code === code);
    const lines = same
      .slice(0, maxRows)
      .map(({ severity, text }) => (severity === 'warn' ? paint.warn(text) : text));
    return [...lines, ...omitted(same.length, maxRows, `more ${code} note`)];
  });
}
