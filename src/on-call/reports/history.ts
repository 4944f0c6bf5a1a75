/** Past and present grants of a lock as rows. */
import type { FenceRecord } from '../../locks/model/fence.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import type { AuditRecord } from '../../locks/model/audit-record.ts';
import type { JoinedGrant } from '../../locks/model/lock-history.ts';
import { auditRecordJson } from './release-log.ts';
import { fenceRecordJson } from './json.ts';
import { printedOwner } from './owners.ts';
import { fenceWord, knownWord } from './words.ts';
import type { Column } from '../../base/platform/terminal/table.ts';

export const historyColumns: readonly Column<FenceRecord>[] = [
  {
    title: 'FENCE',
    cell: ({ fence, isRewrite }) => (isRewrite ? '(rewrite)' : fenceWord(fence)),
    dropRank: 6,
  },
  { title: 'OWNER', cell: fenceRecordOwner, shrinkTo: 20, cutRank: 1, cut: 'middle' },
  { title: 'GRANTED', cell: grantedWord, dropRank: 5 },
  { title: 'ENDED', cell: ({ ended }) => endedWord(ended), dropRank: 4 },
  {
    title: 'RECORD',
    cell: ({ record }) => record ?? '–',
    shrinkTo: 20,
    cut: 'middle',
    dropRank: 2,
    isOptional: true,
  },
  { title: 'SOURCE', cell: ({ source }) => source, dropRank: 1, isOptional: true },
];

const heldColumn: Column<JoinedGrant> = { title: 'HELD', cell: heldWord, dropRank: 7 };
const flagColumn: Column<JoinedGrant> = {
  title: 'FLAG',
  cell: ({ flags = [] }) => flags.join('; '),
  dropRank: 0,
};

const databaseColumn: Column<JoinedGrant> = {
  title: 'DB',
  cell: ({ database }) => String(database ?? '–'),
};

/** What only a server log shows. Without timestamps, the end of a lease is its only time. */
function logColumns(grants: readonly JoinedGrant[]): readonly Column<JoinedGrant>[] {
  const isTimed = grants.some(({ grantedAt }) => grantedAt.kind === 'known');
  const columns: readonly Column<JoinedGrant>[] = [
    {
      title: 'LEASE UNTIL',
      cell: ({ leaseUntil }) => leaseUntil ?? '–',
      dropRank: isTimed ? 3 : 8,
    },
    { title: 'MODE', cell: ({ mode }) => mode ?? '–', dropRank: 5 },
    { title: 'SESSION', cell: ({ session }) => session ?? '–', dropRank: 3 },
  ];
  return columns.filter((column) => grants.some((grant) => column.cell(grant) !== '–'));
}

/** Adds the duration, and the other columns for which a grant has a value. */
export function joinedColumns(grants: readonly JoinedGrant[]): readonly Column<JoinedGrant>[] {
  const added: Readonly<Record<string, readonly Column<JoinedGrant>[]>> = {
    OWNER: grants.some(({ database = 0 }) => database !== 0) ? [databaseColumn] : [],
    GRANTED: [heldColumn],
    ENDED: logColumns(grants),
  };
  const columns = historyColumns.flatMap((one) => [one, ...(added[one.title] ?? [])]);
  return grants.some(({ flags = [] }) => flags.length > 0) ? [...columns, flagColumn] : columns;
}

export function joinedGrantJson(grant: JoinedGrant): object {
  const { heldForMs, approximate, fellFrom, release } = grant;
  return {
    ...fenceRecordJson(grant),
    heldForMs,
    approximate,
    fellFrom,
    release: release && auditRecordJson(release),
  };
}

export function releaseSentence({ place, at, user, outcome, reason }: AuditRecord): string {
  const why = reason === undefined ? '' : `; reason: ${reason}`;
  return `release log ${place}: ${user ?? 'unknown user'} at ${at}, outcome ${outcome ?? 'unknown'}${why}`;
}

function heldWord({ heldForMs, approximate, hasRoundedTimes }: JoinedGrant): string {
  if (heldForMs.kind === 'unknown') return '?';
  if (hasRoundedTimes === true && heldForMs.value < 1000)
    return heldForMs.kind === 'known' ? '<1s' : '?';
  return `${heldForMs.kind === 'partial' ? '≥' : ''}${approximate === true ? '~' : ''}${formatDuration(heldForMs.value)}`;
}

/** The grant time or, if that is unknown, when a recording first saw the grant. */
function grantedWord({ grantedAt, seen }: FenceRecord): string {
  if (grantedAt.kind === 'unknown') {
    return seen === undefined ? '?' : `seen ${seen.afterGrant ? 'at' : 'since'} ${seen.at}`;
  }
  return grantedAt.kind === 'partial' ? `≤${grantedAt.value}` : grantedAt.value;
}

function fenceRecordOwner({ owner }: FenceRecord): string {
  return knownWord(owner, (token) => (token === '' ? '(empty)' : printedOwner(token)));
}

/** How a grant ended: `holding`, `expired at …`, or `?` with the reason. */
function endedWord(ended: FenceRecord['ended']): string {
  if (ended.how === 'holding' || ended.how === 'waiting') return ended.how;
  if (ended.how === 'unknown') return `? (${ended.reason})`;
  const revision = ended.revision === undefined ? '' : ` at revision ${ended.revision.toString()}`;
  return `${ended.how}${ended.at === undefined ? revision : ` at ${ended.at}`}`;
}
