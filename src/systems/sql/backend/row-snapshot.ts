/** Interprets one row of a lease table. */
import { formatDuration } from '../../../base/domain/duration.ts';
import { known, partial, unknown, type Known } from '../../../base/domain/known.ts';
import type { Fence } from '../../../locks/model/fence.ts';
import type { Holder } from '../../../locks/model/holder.ts';
import type { Lease } from '../../../locks/model/lease.ts';
import type { LockNote, LockSnapshot, Recognition, ServerView } from '../../../locks/model/lock.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { maxOffsetMs, minOffsetMs, offsetsInUseMs } from '../conventions/time-zones.ts';
import type { DatabaseInfo } from './dialect.ts';
import { GrantIdentity } from './grant.ts';
import {
  endedAtMs,
  hasKnownZone,
  identifiesGrant,
  leaseStart,
  renewalColumn,
  type LeaseRow,
} from './row-statements.ts';
import type { LeaseTable } from './tables.ts';
import { maskSecrets } from '../../../locks/owner-secrets.ts';
import { atLeast, exactly } from '../../../locks/model/times.ts';
import { packageFile } from '../../../base/platform/package-files.ts';

export interface Origin {
  readonly clusterId: string;
  readonly server: ServerView;
  readonly database: DatabaseInfo;
}

const oldHeartbeatMs = 60_000;
/** An expiry this far ahead, such as PostgreSQL's `infinity`, means never. */
export const neverMs = 1e15;
const clockToleranceMs = 5000;

const zoneRemedy = `set time-zone for this table in a conventions file (${packageFile('docs/reference/sql.md')})`;

const noPlace = unknown("the lock's row does not identify the holder's connection");
const noLength = unknown("the lock's row does not store the length of the lease");
const noGrantTime = unknown("the lock's row does not store when it was acquired");
const noWaiters = {
  kind: 'unknown',
  reason: 'waiters poll the table and leave no record',
} as const;

export function recognitionOf({
  id,
  title,
}: {
  readonly id: string;
  readonly title: string;
}): Recognition {
  return { convention: id, title, confidence: 'high', candidates: [], forced: false };
}

export function tableRecognition({ convention, doubt }: LeaseTable): Recognition {
  return { ...recognitionOf(convention), confidence: doubt === undefined ? 'high' : 'low' };
}

export function rowLockName(table: LeaseTable, row: LeaseRow): Text {
  return table.description.migration === true
    ? table.name
    : (`${table.prefix}${stringToText(row.key.join('/'))}` as Text);
}

export function rowSnapshot(
  table: LeaseTable,
  row: LeaseRow,
  { clusterId, server, database }: Origin,
): LockSnapshot {
  const lease = leaseOf(table, row);
  const state = stateOf(table, row, lease);
  const isHeld = state !== 'free';
  return {
    ref: { name: rowLockName(table, row) },
    state,
    recognition: tableRecognition(table),
    mode: 'exclusive',
    holders: isHeld ? holdersOf(row) : known([]),
    lease,
    waiters: noWaiters,
    fence: fenceOf(table, row),
    heldForMs: heldFor(table, row),
    ageSource: 'row',
    mayRenewIrregularly: true,
    renewalStamp: lease.kind === 'unknown' ? (row.renewal ?? undefined) : undefined,
    bounds: isHeld ? heartbeatBounds(table, row) : undefined,
    rowKey: table.description.migration === true ? stringToText(row.key.join('/')) : undefined,
    rowTexts: row.texts?.map(stringToText),
    helpers: [],
    notes: [
      ...(state === 'unknown' ? [zoneNote] : []),
      ...endedNotes(table, row),
      ...(isHeld
        ? [
            ...heldNotes(table),
            ...overdueNotes(table, row, lease),
            ...heartbeatNotes(table, row),
            ...skewNotes(table, row),
            ...restartNotes(table, row, database.uptimeMs),
          ]
        : []),
    ],
    identity: isHeld
      ? new GrantIdentity(clusterId, { table: table.name, row, canRepeat: !identifiesGrant(table) })
      : undefined,
    server,
  };
}

const zoneNote: LockNote = {
  code: 'zone-unknown',
  severity: 'warn',
  text: 'held or free, depending on the time zone that its owner wrote',
};

function stateOf(table: LeaseTable, row: LeaseRow, lease: Lease): LockSnapshot['state'] {
  if (!row.claimed) return 'free';
  const { held, expiry } = table.columns;
  if (held === undefined && expiry !== undefined) {
    if (hasEnded(table, row)) return 'free';
    if (!hasKnownZone(table, expiry) && (row.renewalMs ?? Infinity) <= maxOffsetMs)
      return 'unknown';
  }
  return lease.kind === 'never' ? 'no-ttl' : 'held';
}

function hasEnded(table: LeaseTable, { renewalMs = Infinity }: LeaseRow): boolean {
  return table.columns.expiry !== undefined && renewalMs <= endedAtMs(table);
}

/** An owner is often a host name, so only the acquire time tells its grants apart. */
function holdersOf({ owner, acquired }: LeaseRow): Known<readonly Holder[]> {
  if (owner === null) return unknown("the lock's row does not store its owner");
  const holder = { owner: maskSecrets(stringToText(owner)), place: noPlace, holds: 1 };
  return known([acquired === null ? holder : { ...holder, record: stringToText(acquired) }]);
}

function leaseOf(table: LeaseTable, row: LeaseRow): Lease {
  const { leaseMs } = row;
  const start = leaseStart(table, row);
  if (start === undefined || leaseMs === undefined) return storedLease(table, row);
  return hasKnownZone(table, start.column)
    ? { kind: 'ttl', ttlMs: Math.max(0, start.atMs + leaseMs), grantedMs: known(leaseMs) }
    : { kind: 'unknown', reason: 'the lease began in an unknown time zone', remedy: zoneRemedy };
}

function storedLease(table: LeaseTable, { renewal, renewalMs = Infinity }: LeaseRow): Lease {
  const column = renewalColumn(table);
  if (column === undefined || renewalMs > neverMs) return { kind: 'never' };
  const isExpiry = column === table.columns.expiry;
  if (!hasKnownZone(table, column)) {
    const offsetMs = offsetsInUseMs.findLast((one) => one < renewalMs);
    return {
      kind: 'unknown',
      reason: stringToText(`${column.sql} is ${renewal ?? ''}, in an unknown time zone`),
      remedy: zoneRemedy,
      ...(isExpiry && offsetMs !== undefined && { minTtlMs: renewalMs - offsetMs }),
    };
  }
  if (isExpiry) return { kind: 'ttl', ttlMs: Math.max(0, renewalMs), grantedMs: noLength };
  return {
    kind: 'unknown',
    reason: `the last heartbeat ${renewalMs > clockToleranceMs ? 'is' : 'was'} ${ago(renewalMs)}; its timeout is set in the application`,
  };
}

function ago(relativeMs: number): string {
  if (relativeMs > clockToleranceMs) return `${formatDuration(relativeMs)} in the future`;
  return Number.isFinite(relativeMs)
    ? `${formatDuration(Math.max(0, -relativeMs))} ago`
    : 'long ago';
}

function fenceOf({ columns }: LeaseTable, { fence }: LeaseRow): Fence {
  if (columns.fence === undefined) return { kind: 'none' };
  return fence !== null && /^-?\d+$/.test(fence)
    ? { kind: 'token', token: BigInt(fence), source: 'record' }
    : { kind: 'unknown', reason: 'the fencing token column does not contain an integer' };
}

function heldFor(table: LeaseTable, { acquired, acquiredMs = NaN }: LeaseRow): Known<number> {
  const column = table.columns.acquired;
  if (column === undefined || !Number.isFinite(acquiredMs)) return noGrantTime;
  if (hasKnownZone(table, column)) {
    return acquiredMs > clockToleranceMs
      ? unknown(`the stored acquisition time is ${ago(acquiredMs)}`)
      : known(Math.max(0, -acquiredMs));
  }
  const reason = stringToText(
    `the lock was acquired at ${acquired ?? ''}, in an unknown time zone`,
  );
  const minMs = minOffsetMs - acquiredMs;
  return minMs > 0 ? partial(minMs, reason, zoneRemedy) : unknown(reason, zoneRemedy);
}

function heartbeatBounds(table: LeaseTable, row: LeaseRow): LockSnapshot['bounds'] {
  const { column, atMs = NaN } = leaseStart(table, row) ?? {};
  if (column === undefined || column !== table.columns.heartbeat || !Number.isFinite(atMs))
    return undefined;
  return {
    sinceRenewal: hasKnownZone(table, column) ? exactly(-atMs) : atLeast(minOffsetMs - atMs),
  };
}

function endedNotes(table: LeaseTable, row: LeaseRow): readonly LockNote[] {
  // A library that releases by expiry leaves its owner in the row.
  if (
    !row.claimed ||
    row.owner === null ||
    !hasEnded(table, row) ||
    table.description.release === 'expire'
  )
    return [];
  const bound = endedAtMs(table) === 0 ? '' : 'at least ';
  const text = `the lease of ${stringToText(row.owner)} ended ${bound}${ago((row.renewalMs ?? 0) - endedAtMs(table))} by the database's clock, and no other client has acquired the lock`;
  return [{ code: 'lease-ended', severity: 'warn', text }];
}

function heldNotes(table: LeaseTable): readonly LockNote[] {
  const { owner } = table.columns;
  const { unless, migration } = table.description;
  if (unless !== undefined) return [{ code: 'no-owner', severity: 'warn', text: unless.note }];
  if (table.description.isFailureFlag === true)
    return [{ code: 'failed-migration', severity: 'warn', text: table.convention.forbidden ?? '' }];
  const notes: LockNote[] = [];
  if (migration === true) {
    notes.push({
      code: 'migration-lock',
      severity: 'warn',
      text: 'a migration is running, or one was killed and left this row marked as locked; check for a running migration before you release it',
    });
  }
  if (!identifiesGrant(table)) {
    const text =
      (owner ?? renewalColumn(table)) === undefined
        ? "the lock's row stores no owner or time, so a release cannot check that the holder is unchanged"
        : 'the row has no fencing token or acquire time, so a new acquisition by the same owner looks like a renewal';
    notes.push({ code: 'weak-owner', severity: 'warn', text });
  } else if (migration === true && owner === undefined) {
    const text =
      "the lock's row stores no owner, so nothing shows whether its migration is still running";
    notes.push({ code: 'weak-owner', severity: 'warn', text });
  }
  return notes;
}

/** Such a row stays marked until a worker takes it over. */
function overdueNotes(table: LeaseTable, row: LeaseRow, lease: Lease): readonly LockNote[] {
  if (lease.kind !== 'ttl' || lease.ttlMs > 0) return [];
  const start = leaseStart(table, row);
  const { leaseMs, renewalMs = 0 } = row;
  const ended =
    start === undefined || leaseMs === undefined
      ? `ended ${ago(renewalMs)}`
      : `of ${formatDuration(leaseMs)} ended ${ago(start.atMs + leaseMs)}`;
  const text = `its lease ${ended}, and no other client has taken it over`;
  return [{ code: 'lease-overdue', severity: 'warn', text }];
}

/** Only the application knows its timeout, so this is no warning. */
function heartbeatNotes(table: LeaseTable, row: LeaseRow): readonly LockNote[] {
  const { column, atMs = 0 } = leaseStart(table, row) ?? {};
  if (column === undefined || column !== table.columns.heartbeat || row.leaseMs !== undefined)
    return [];
  if (-atMs < oldHeartbeatMs || !hasKnownZone(table, column)) return [];
  return [{ code: 'old-heartbeat', severity: 'info', text: `the last heartbeat was ${ago(atMs)}` }];
}

/** A renewed lease, or a heartbeat since the start, shows that the owner has connected again. */
function restartNotes(table: LeaseTable, row: LeaseRow, uptimeMs: number): readonly LockNote[] {
  const start = leaseStart(table, row);
  if (start === undefined) return [];
  const zoneMs = hasKnownZone(table, start.column) ? 0 : minOffsetMs;
  const beforeMs = zoneMs - start.atMs - uptimeMs;
  if (beforeMs <= clockToleranceMs || !Number.isFinite(beforeMs)) return [];
  const what = start.column === table.columns.heartbeat ? 'last renewed' : 'locked';
  const text = `the row was ${what} ${zoneMs === 0 ? '' : 'at least '}${formatDuration(beforeMs)} before the server started, so the connection that wrote it has ended`;
  return [{ code: 'before-restart', severity: 'info', text }];
}

/** Reports the first time that should be in the past, but is in the future. */
function skewNotes(table: LeaseTable, row: LeaseRow): readonly LockNote[] {
  const { acquired, heartbeat, expiry } = table.columns;
  const times = [
    ['acquisition time', acquired, row.acquiredMs],
    ['last heartbeat', expiry === undefined ? heartbeat : undefined, row.renewalMs],
  ] as const;
  for (const [what, column, relativeMs = 0] of times) {
    if (column === undefined || !hasKnownZone(table, column)) continue;
    if (relativeMs <= clockToleranceMs || relativeMs > neverMs) continue;
    const text = `clock skew: the ${what} is ${ago(relativeMs)}, so the owner's clock or time zone differs from the database's`;
    return [{ code: 'clock-skew', severity: 'warn', text }];
  }
  return [];
}
