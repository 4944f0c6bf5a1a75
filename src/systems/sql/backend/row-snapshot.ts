/** Interprets one row of a lease table. */
import { formatDuration } from '../../../domain/duration.ts';
import { known, partial, unknown, type Known } from '../../../domain/known.ts';
import type { Fence } from '../../../domain/lock/fence.ts';
import type { Holder } from '../../../domain/lock/holder.ts';
import type { Lease } from '../../../domain/lock/lease.ts';
import type { LockNote, LockSnapshot, Recognition, ServerView } from '../../../domain/lock/lock.ts';
import { stringToText, type Text } from '../../../domain/text.ts';
import { GrantIdentity } from './grant.ts';
import { hasKnownZone, identifiesGrant, renewalColumn, type LeaseRow } from './row-statements.ts';
import type { LeaseTable } from './tables.ts';

export interface Origin {
  readonly clusterId: string;
  readonly server: ServerView;
}

/** No time zone is further behind UTC. */
const maxZoneLagMs = 12 * 3_600_000;
/** An expiry this far ahead, such as PostgreSQL's `infinity`, means never. */
export const neverMs = 1e15;
const clockToleranceMs = 5000;

export const zoneRemedy =
  'describe the table in a conventions file, with time-zone: utc or time-zone: database';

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

export function lockName(table: LeaseTable, row: LeaseRow): Text {
  return table.description.migration === true
    ? table.name
    : (`${table.prefix}${stringToText(row.key.join('/'))}` as Text);
}

export function rowSnapshot(
  table: LeaseTable,
  row: LeaseRow,
  { clusterId, server }: Origin,
): LockSnapshot {
  const isHeld = row.claimed && (table.columns.held !== undefined || !hasEnded(table, row));
  const lease = leaseOf(table, row);
  const heldState = lease.kind === 'never' ? 'no-ttl' : 'held';
  return {
    ref: { name: lockName(table, row) },
    state: isHeld ? heldState : 'free',
    recognition: recognitionOf(table.convention),
    mode: 'exclusive',
    holders: isHeld ? holdersOf(row) : known([]),
    lease,
    waiters: noWaiters,
    fence: fenceOf(table, row),
    heldForMs: heldFor(table, row),
    helpers: [],
    notes: [...endedNotes(table, row), ...(isHeld ? heldNotes(table, row) : [])],
    identity: isHeld ? new GrantIdentity(clusterId, { table: table.name, row }) : undefined,
    server,
  };
}

function hasEnded(table: LeaseTable, { renewalMs = Infinity }: LeaseRow): boolean {
  const { expiry } = table.columns;
  return expiry !== undefined && renewalMs <= (hasKnownZone(table, expiry) ? 0 : -maxZoneLagMs);
}

function holdersOf({ owner }: LeaseRow): Known<readonly Holder[]> {
  return owner === null
    ? unknown("the lock's row does not store its owner")
    : known([{ owner: stringToText(owner), place: noPlace, holds: 1 }]);
}

function leaseOf(table: LeaseTable, { renewal, renewalMs = Infinity }: LeaseRow): Lease {
  const column = renewalColumn(table);
  if (column === undefined || renewalMs > neverMs) return { kind: 'never' };
  if (!hasKnownZone(table, column)) {
    return {
      kind: 'unknown',
      reason: stringToText(`${column.sql} is ${renewal ?? ''}, in an unknown time zone`),
      remedy: zoneRemedy,
    };
  }
  if (column === table.columns.expiry)
    return { kind: 'ttl', ttlMs: Math.max(0, renewalMs), grantedMs: noLength };
  return {
    kind: 'unknown',
    reason: `the last heartbeat was ${ago(renewalMs)}; its timeout is set in the application`,
  };
}

function ago(relativeMs: number): string {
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
      ? unknown('the stored acquisition time is in the future')
      : known(Math.max(0, -acquiredMs));
  }
  const reason = stringToText(
    `the lock was acquired at ${acquired ?? ''}, in an unknown time zone`,
  );
  const minMs = -acquiredMs - maxZoneLagMs;
  return minMs > 0 ? partial(minMs, reason, zoneRemedy) : unknown(reason, zoneRemedy);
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
  const text = `the lease of ${stringToText(row.owner)} ended ${ago(row.renewalMs ?? 0)} by the database's clock, and no other client has acquired the lock`;
  return [{ code: 'lease-ended', severity: 'warn', text }];
}

function heldNotes(table: LeaseTable, { acquiredMs = 0 }: LeaseRow): readonly LockNote[] {
  const { owner, acquired } = table.columns;
  const notes: LockNote[] = [];
  if (table.description.migration === true) {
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
  }
  if (acquired !== undefined && hasKnownZone(table, acquired) && acquiredMs > clockToleranceMs) {
    notes.push({
      code: 'clock-skew',
      severity: 'warn',
      text: "the stored acquisition time is in the future: the owner's clock or time zone differs from the database's",
    });
  }
  return notes;
}
