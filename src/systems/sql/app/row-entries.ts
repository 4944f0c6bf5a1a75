/** Interprets the rows of lease tables as the entries of a lock, and ends their leases. */
import type { LockEntry } from '../../../chaos/services/services.ts';
import { neverMs } from '../backend/row-snapshot.ts';
import {
  backdateStatement,
  endedAtMs,
  expireStatement,
  hasKnownZone,
  leaseStart,
  minEpochMs,
  postponeStatement,
  type LeaseRow,
} from '../backend/row-statements.ts';
import type { LeaseTable } from '../backend/tables.ts';
import { offsetsInUseMs } from '../conventions/time-zones.ts';

/** Half of the smallest difference between two zones. */
const maxGrantAgeMs = 450_000;
/** A lease whose length is set in the application is taken to be over after this time. */
const longestLeaseMs = 30 * 86_400_000;
/** A program may compare times in whole seconds. */
const marginMs = 1000;

export function whyUnusable(table: LeaseTable): string | undefined {
  const { expiry, acquired } = table.columns;
  if (expiry === undefined || hasKnownZone(table, expiry)) return undefined;
  return acquired !== undefined && !hasKnownZone(table, acquired)
    ? undefined
    : `The expiry in ${table.name} has no time zone: set lock.convention.time-zone to utc, database or the name of a zone.`;
}

export class RowEntries {
  /** By table and grant. A grant keeps the offset of its first read, however old it gets. */
  readonly #offsetsMs = new Map<string, number>();

  /** Undefined if the lease has ended. */
  entryOf(table: LeaseTable, row: LeaseRow): LockEntry | undefined {
    const { key, owner, acquired, fence, renewal, leaseMs } = row;
    const entry = {
      id: JSON.stringify([owner, acquired, fence]),
      waiting: false,
      // A client may send a numeric key in binary form.
      values: [...key.filter((part) => /\D/.test(part)), ...(owner === null ? [] : [owner])],
    };
    const leftMs = this.#leftMs(table, row);
    if (leftMs <= 1) return undefined;
    if (leftMs > neverMs) return { ...entry, expiry: 'never' };
    const isKnown = table.columns.expiry !== undefined || leaseMs !== undefined;
    const expiresAtMs = deadlineMs(renewal ?? acquired ?? '');
    return { ...entry, expiry: 'server', ttlMs: isKnown ? leftMs : undefined, expiresAtMs };
  }

  /** Ends a lease as the passage of time would. A row without one is released. */
  endStatement(table: LeaseTable, row: LeaseRow): string {
    const leftMs = this.#leftMs(table, row);
    return table.columns.expiry === undefined && leftMs < neverMs
      ? backdateStatement(table, row, Math.ceil(leftMs / 1000) * 1000 + marginMs)
      : expireStatement(table, row);
  }

  /** Gives a lease its whole length again. Undefined if its holder may recognize its grant by the time in the row. */
  prolongStatement(table: LeaseTable, row: LeaseRow, leaseMs: number): string | undefined {
    const { expiry } = table.columns;
    const byMs = Math.ceil((leaseMs - this.#leftMs(table, row)) / 1000) * 1000;
    if (expiry === undefined || row.owner === null || byMs <= 0) return undefined;
    return postponeStatement(table, row, expiry, byMs);
  }

  #leftMs(table: LeaseTable, row: LeaseRow): number {
    const { renewalMs = Infinity, acquiredMs, leaseMs } = row;
    if (table.columns.expiry !== undefined)
      return renewalMs - (endedAtMs(table) === 0 ? 0 : this.#offsetMs(table, row, acquiredMs));
    // The other nodes have removed its owner.
    if (table.owners !== undefined && row.renewal === null) return 0;
    const start = leaseStart(table, row);
    // The time in a migration lock is only for information.
    if (start === undefined || (table.description.migration && leaseMs === undefined))
      return Infinity;
    const offsetMs = hasKnownZone(table, start.column) ? 0 : this.#offsetMs(table, row, start.atMs);
    return start.atMs - offsetMs + (leaseMs ?? longestLeaseMs);
  }

  /** A grant is seen soon after it is made, which shows the zone of its times. */
  #offsetMs(table: LeaseTable, { owner, acquired }: LeaseRow, grantedMs = NaN): number {
    const grant = JSON.stringify([table.sql, owner, table.columns.expiry && acquired]);
    const offsetMs =
      this.#offsetsMs.get(grant) ??
      offsetsInUseMs.find((one) => Math.abs(grantedMs - one) < maxGrantAgeMs);
    if (offsetMs !== undefined) this.#offsetsMs.set(grant, offsetMs);
    return offsetMs ?? 0;
  }
}

/** Deadlines are compared only with each other, so their time zone does not matter. */
function deadlineMs(time: string): number {
  const epoch = Number(time);
  if (Number.isNaN(epoch)) return Date.parse(`${time.replace(' ', 'T')}Z`);
  return epoch < minEpochMs ? epoch * 1000 : epoch;
}
