/** The listing of locks: its columns and its summary. */
import { amount, countWord } from '../../base/domain/amount.ts';
import { expectValue } from '../../locks/model/grant-marks.ts';
import type { LockJob } from '../../locks/model/job.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { LockNote, LockSnapshot, ServerView } from '../../locks/model/lock.ts';
import { tablesOf, type ClaimSearch } from '../../locks/model/row.ts';
import { distinctNames } from './fit-name.ts';
import { fitOwner, exactOwnerWord, ownerCell } from './owners.ts';
import { otherRecordLines, type OtherRecords } from './other-records.ts';
import { ownerLines, type OwnerSummary } from './owner-hints.ts';
import { claimLines } from './claims.ts';
import {
  fenceWord,
  knownWord,
  leaseWord,
  paintState,
  sinceWord,
  stateWord,
  untilWord,
  waitersWord,
} from './words.ts';
import type { UndescribedTable } from '../../locks/model/undescribed-table.ts';
import type { Text } from '../../base/domain/text.ts';
import { shellQuote } from '../../base/platform/terminal/escape.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import type { Column } from '../../base/platform/terminal/table.ts';
import { worstFirst } from '../../locks/model/diagnosis.ts';
import {
  markerLines,
  stuckHeadline,
  type LockExplanation,
  type StuckDiagnosis,
  unobservedLines,
  untimedLines,
} from './stuck.ts';
import { heldForWord, renewedWord, waitedWord } from './times.ts';
import { packageFile } from '../../base/platform/package-files.ts';

/** A lock, and where it was found. */
export interface ListedLock {
  readonly target: string;
  /** The context name. Undefined if the target was given as a URL. */
  readonly context: string | undefined;
  readonly lock: LockSnapshot;
  /** Only with `--stuck`. */
  readonly diagnosis?: StuckDiagnosis;
  readonly job?: LockJob | undefined;
  readonly explanation?: LockExplanation | undefined;
  /** The number of other records with similar names that this row stands for. */
  readonly similar?: number | undefined;
}

export type TargetWord = 'target' | 'context';

export interface ListLayout {
  readonly wide: boolean;
  /** With several targets, the column that identifies the source of each row. */
  readonly withTarget: TargetWord | false;
  /** Shorten random owner tokens. For terminals only. */
  readonly brief: boolean;
  /** The width of the terminal. */
  readonly width?: number | undefined;
  /** Local time at which the locks were read, for the absolute times of `wide`. */
  readonly nowMs: () => number;
  readonly paint: Paint;
}

const renewedColumn: Column<ListedLock> = {
  title: 'RENEWED',
  cell: ({ lock }) => renewedWord(lock),
};
const waitedColumn: Column<ListedLock> = {
  title: 'WAITED',
  cell: ({ lock }) => waitedWord(lock),
};

/** Other columns are hidden before a name is truncated to less than this share of the terminal. */
const minNameShare = 0.4;

export function listColumns(layout: ListLayout): readonly Column<ListedLock>[] {
  const { paint, wide, width = 80 } = layout;
  const shrinkTo = Math.floor(width * minNameShare);
  const target: Column<ListedLock> = {
    title: layout.withTarget === 'context' ? 'CONTEXT' : 'TARGET',
    cell: ({ context, target: url }) => context ?? url,
    shrinkTo: 12,
    cutRank: 1,
    cut: 'middle',
  };
  return [
    ...(layout.withTarget === false ? [] : [target]),
    {
      title: 'NAME',
      cell: ({ lock }) => lock.ref.name,
      shrinkTo,
      cutRank: 2,
      cutter: distinctNames,
    },
    {
      title: 'STATE',
      cell: ({ lock }) => stateWord(lock.state),
      paint: (text, { lock }) => paintState(text, lock.state, paint),
    },
    {
      title: 'OWNER',
      cell: ({ lock }) => (wide ? exactOwnerWord(lock) : ownerCell(lock, layout.brief)),
      shrinkTo: 9,
      cut: fitOwner,
      cutRank: 1,
      dropRank: 4,
    },
    { title: 'TTL', cell: ({ lock }) => leaseWord(lock), dropRank: 6 },
    ...(wide ? [untilColumn(layout.nowMs)] : []),
    { title: 'HELD', cell: ({ lock }) => heldForWord(lock), dropRank: 1 },
    ...(wide ? [sinceColumn(layout.nowMs)] : []),
    { title: 'WAITERS', cell: ({ lock }) => waitersWord(lock.waiters), dropRank: 3 },
    { title: 'FENCE', cell: ({ lock }) => fenceWord(lock.fence), dropRank: 2 },
    ...(wide ? wideColumns : []),
    {
      title: 'NOTE',
      cell: ({ lock }) => (wide ? allNotes(lock.notes) : firstNote(lock.notes)),
      shrinkTo: 13,
      dropRank: 5,
    },
  ];
}

function untilColumn(nowMs: () => number): Column<ListedLock> {
  return { title: 'UNTIL', cell: ({ lock }) => untilWord(lock, nowMs()) };
}

function sinceColumn(nowMs: () => number): Column<ListedLock> {
  return { title: 'SINCE', cell: ({ lock }) => sinceWord(lock, nowMs()) };
}

const wideColumns: readonly Column<ListedLock>[] = [
  { title: 'MODE', cell: ({ lock }) => lock.mode },
  { title: 'LIBRARY', cell: ({ lock }) => lock.recognition.title },
  {
    title: 'CONFIDENCE',
    cell: ({ lock }) => (lock.recognition.forced ? 'forced' : lock.recognition.confidence),
  },
  {
    title: 'COULD-BE',
    cell: ({ lock }) => lock.recognition.candidates.join(',') || 'none',
  },
  { title: 'SERVER', cell: ({ lock }) => serverWord(lock.server) },
  { title: 'EXPECT', cell: ({ lock }) => (lock.identity ? expectValue(lock.identity) : '–') },
  renewedColumn,
  waitedColumn,
];

function serverWord(server: ServerView): string {
  return `${server.endpoint} ${knownWord(server.role, (role) => role)}`;
}

function firstNote(notes: readonly LockNote[]): string {
  const [first, ...others] = worstFirst(notes);
  if (first === undefined) return '';
  return others.length === 0 ? first.text : `${first.text} (+${others.length})`;
}

function allNotes(notes: readonly LockNote[]): string {
  return worstFirst(notes)
    .map((note) => note.text)
    .join('; ');
}

/** The totals of a listing, including the counters of `ListTally`. */
export interface ListSummary extends OwnerSummary {
  readonly needAttention: number;
  readonly read: number;
  readonly others: number;
  /** Other records that may be locks, with a few example names. */
  readonly perhaps: { readonly count: number; readonly names: readonly Text[] };
  /** Tables that only have the columns of a lock table. */
  readonly unreadTables?: readonly string[];
  readonly undescribedTables?: readonly UndescribedTable[];
  readonly claims?: ClaimSearch | undefined;
  /** The listed rows are the possible claims of one table. */
  readonly listsClaims?: boolean;
  /** For suggested commands. */
  readonly targetFlags?: readonly string[];
  readonly hidden: number;
  readonly holes: readonly string[];
  /** Where else to look. */
  readonly hints?: readonly string[];
  readonly elapsedMs: number;
  /** The listing stopped at `--limit`. */
  readonly limited: boolean;
  /** No target could be read, so it is unknown whether locks exist. */
  readonly unread?: boolean;
  /** The fallback pattern that was listed because no lock has the exact name. */
  readonly below?: string | undefined;
  /** The name that matched nothing, and was searched for as a word. */
  readonly search?: { readonly word: Text; readonly found: number } | undefined;
  /** If an exact name matched nothing, the `fencepost ls` arguments for a substring search. */
  readonly wider?: string | undefined;
  readonly otherRecords?: OtherRecords | undefined;
  /** Whether `--all` was given. */
  readonly all: boolean;
  readonly cures?: readonly string[];
}

/** Lines for stderr: the summary, then hints and one line per gap. */
export function summaryLines(summary: ListSummary): readonly string[] {
  // Each target's error has already been printed.
  if (summary.unread === true) {
    return ['no target could be read, so it is unknown whether any locks exist'];
  }
  const claims = (summary.claims?.possible ?? []).reduce((sum, { count }) => sum + count, 0);
  const parts = [
    foundWords(summary),
    ...(claims > 0 ? [amount(claims, 'possible claim')] : []),
    `${amount(summary.read, 'record')} read in ${(summary.elapsedMs / 1000).toFixed(1)} s`,
    ...(summary.others > 0
      ? [`${amount(summary.others, 'other record')}${summary.all ? '' : ' (--all)'}`]
      : []),
    ...hiddenWords(summary),
  ];
  const lines = [
    ...searchWords(summary),
    ...stuckHint(summary),
    ...(summary.otherRecords === undefined ? perhapsWords(summary) : []),
    ...ownerLines(summary),
    ...widerWords(summary),
    ...claimLines(summary.claims, summary.targetFlags),
    ...(summary.hints ?? []),
    ...tailLines(summary),
    ...markerLines(summary.stuck),
  ];
  return [parts.join(' · '), ...lines];
}

/** Says what was listed instead, if no lock has the exact name. */
export function searchWords({ below, search }: ListSummary): readonly string[] {
  if (below !== undefined)
    return [`no lock has that exact name; showing the locks that match ${shellQuote(below)}`];
  if (search === undefined) return [];
  return [
    search.found === 0
      ? `no lock has "${search.word}" in its name, owner, job, row or application`
      : `searched names, owners, jobs, rows and applications for "${search.word}"`,
  ];
}

/** Precedes the ranking of all locks, so that its first row is not taken for a match. */
export function fruitlessSearchLines(summary: ListSummary): readonly string[] {
  const { search, stuck } = summary;
  const locks = stuck?.checked === 0 ? 'no lock' : 'no lock that stayed held';
  return [
    `${locks} has the word "${search?.word ?? ''}"; ranking all locks instead`,
    ...(summary.otherRecords?.count === 0 ? [] : widerWords(summary)),
  ];
}

export function widerWords(summary: ListSummary): readonly string[] {
  const { wider, search, otherRecords, targetFlags = [] } = summary;
  if (wider === undefined) return [];
  if (otherRecords !== undefined) return otherRecordLines(otherRecords, wider, targetFlags);
  const what = search === undefined ? 'for names that contain this text' : 'the other records too';
  return [`to search ${what}, run:`, `  fencepost ls ${wider}`];
}

/** Warns that unlisted records may be locks, and says how to list them. */
function perhapsWords({ perhaps: { count, names }, stuck }: ListSummary): readonly string[] {
  const markers = stuck?.markers?.likeliest.filter(({ name }) => names.includes(name)) ?? [];
  if (count === markers.length) return [];
  const shown = names.slice(0, 3);
  const more = count > shown.length ? ' …' : '';
  const what = count === 1 ? 'a lock' : 'locks';
  return [
    `${amount(count, 'other record')} may be ${what} or application data: ${shown.join(', ')}${more} (--all lists them)`,
  ];
}

/** The minimum number of locks for the `--stuck` hint. */
const manyLocks = 20;

/** Suggests `--stuck` for a long listing. */
export function stuckHint({ locks, needAttention }: ListSummary): readonly string[] {
  if (locks < manyLocks || needAttention === locks || needAttention === 0) return [];
  return ['to list the locks that need attention first, add --stuck'];
}

/** `3 locks, 1 needs attention` */
export function foundWords({
  locks,
  needAttention,
  holes,
  stuck,
  listsClaims,
}: ListSummary): string {
  const noun = listsClaims === true ? 'possible claim' : 'lock';
  if (stuck !== undefined && stuck.checked > 0) return stuckHeadline(needAttention, stuck, noun);
  if (locks === 0 && holes.length > 0) return 'no locks in the part that could be read';
  if (locks === 0) return stuck?.markers === undefined ? 'no locks found' : 'no locks recognized';
  const verb = needAttention === 1 ? 'needs' : 'need';
  const attention = needAttention === 0 ? '' : `, ${countWord(needAttention)} ${verb} attention`;
  return amount(locks, noun) + attention;
}

export function hiddenWords({ hidden }: ListSummary): readonly string[] {
  return hidden > 0
    ? [`${amount(hidden, 'record')} hidden: this account lacks read permission`]
    : [];
}

function unreadTableWords(names: readonly string[]): readonly string[] {
  if (names.length === 0) return [];
  const more = names.length > 3 ? ' …' : '';
  return [
    `skipped ${amount(names.length, 'table')} with the columns of a lock table, but another name: ${names.slice(0, 3).join(', ')}${more} (--all lists the rows; describe a lock table with --conventions FILE)`,
  ];
}

const maxUndescribed = 5;

/** The conventions are printed only if nothing else was found. */
function undescribedWords(tables: readonly UndescribedTable[], found: number): readonly string[] {
  if (tables.length === 0) return [];
  const shown = tables.slice(0, maxUndescribed);
  const more = tables.length > shown.length ? ' …' : '';
  const line = `not listed: ${amount(tables.length, 'table')} that may hold locks, without a description: ${shown.map(({ table }) => table).join(', ')}${more}`;
  if (found > 0) return [`${line} (-o json suggests conventions)`];
  return [
    line,
    `to list them, check this guess, save it, and pass it with --conventions FILE (${packageFile('docs/reference/sql.md')}):`,
    '  version: 1',
    '  conventions:',
    ...shown.map(({ convention }) => `    - ${convention}`),
  ];
}

/** Reports gaps in the listing, and next steps. */
export function tailLines({
  limited,
  holes,
  stuck,
  cures = [],
  unreadTables = [],
  undescribedTables = [],
  claims,
  locks,
}: ListSummary): readonly string[] {
  const named = new Set(tablesOf(claims));
  return [
    ...(limited ? ['stopped at --limit: there may be more locks'] : []),
    ...unreadTableWords(unreadTables),
    ...undescribedWords(
      undescribedTables.filter(({ table }) => !named.has(table)),
      locks + (claims?.possible.length ?? 0),
    ),
    ...holes.map((gap) => `incomplete: ${gap}`),
    ...cures,
    ...unobservedLines(stuck?.undecided ?? []),
    ...untimedLines(stuck),
  ];
}

/** Warns if the data came from a replica or may be unreliable. */
export function serverWarnings(server: ServerView): readonly string[] {
  const replica = replicaWarning(server);
  return [...(replica === undefined ? [] : [replica]), ...(server.doubts ?? [])];
}

function replicaWarning(server: ServerView): string | undefined {
  const replica = server.replicaOf;
  if (replica === undefined) return undefined;
  const heardS = valueOf(replica.lastHeardS);
  if (replica.link === 'down') {
    const since = heardS === undefined ? '' : ` for ${heardS} s`;
    return `${server.endpoint} is a replica of ${replica.primary} and its link is down${since}: the data may be stale; release locks on the primary`;
  }
  const lag = knownWord(replica.lagBytes, (bytes) => `${countWord(bytes)} bytes`);
  const heard = heardS === undefined ? '' : `, last contact ${heardS} s ago`;
  return `this server is a replica of ${replica.primary}; it may lag by ${lag === '?' ? 'an unknown amount' : lag}${heard}; release locks on the primary`;
}
