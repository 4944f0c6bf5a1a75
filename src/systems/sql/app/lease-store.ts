/** The rows of lease tables as the lock of an application test. A record is a lock name. */
import { RowLocked } from '../../../app-test/inconclusive.ts';
import {
  serviceTimeoutMs,
  type LeaseTables,
  type LockEntry,
  type LockStore,
  type TableUse,
} from '../../../app-test/services.ts';
import { TargetError } from '../../../domain/errors.ts';
import type { Target } from '../../../domain/target.ts';
import type { ConventionSet } from '../../../locks/conventions/convention-set.ts';
import type { Dialect } from '../backend/dialect.ts';
import { lockName, neverMs } from '../backend/row-snapshot.ts';
import {
  endedAtMs,
  expireStatement,
  hasKnownZone,
  isUnexpired,
  minEpochMs,
  type LeaseRow,
} from '../backend/row-statements.ts';
import { readRows } from '../backend/rows.ts';
import { everyTable, findTables, type Catalogue, type LeaseTable } from '../backend/tables.ts';
import { Rejected, SqlConnection } from '../client/connection.ts';
import type { SqlConvention } from '../conventions/lease-table.ts';
import { offsetsInUseMs } from '../conventions/time-zones.ts';
import { tableUse } from './table-use.ts';

const maxHeldRows = 1000;
/** Half of the smallest difference between two zones. */
const maxGrantAgeMs = 450_000;
/** Makes a write wait one second for a row lock. */
const writeTimeoutMs = 2000;
const lockTimeoutCodes = ['55P03', '1205'];
const sessionLockCall = /\b(?:pg_(?:try_)?advisory_(?:xact_)?lock(?:_shared)?|get_lock)(?= ?\()/i;
/** Every statement has a timeout, and cleanup must work after an interruption. */
const { signal } = new AbortController();

export class LeaseStore implements LockStore, LeaseTables {
  readonly tables: LeaseTables = this;
  readonly #dialect: Dialect;
  readonly #conventions: ConventionSet<SqlConvention>;
  readonly #reader: SqlConnection;
  readonly #writer: SqlConnection;
  #catalogue: Catalogue = { tables: [], lookalikes: [], gaps: [] };
  /** By table and acquisition time. A grant keeps the offset of its first read, however old it gets. */
  readonly #offsetsMs = new Map<string, number>();

  constructor(dialect: Dialect, target: Target, conventions: ConventionSet<SqlConvention>) {
    const connection = (requestTimeoutMs: number): SqlConnection =>
      new SqlConnection(dialect.driver, target, {
        clientName: 'fencepost test',
        connectTimeoutMs: serviceTimeoutMs,
        requestTimeoutMs,
      });
    this.#dialect = dialect;
    this.#conventions = conventions;
    this.#reader = connection(serviceTimeoutMs);
    this.#writer = connection(writeTimeoutMs);
  }

  nameOf(record: string): string {
    return record;
  }

  async find(): Promise<readonly string[]> {
    await this.discover();
    return [...(await this.readAll()).keys()];
  }

  async read(record: string): Promise<readonly LockEntry[]> {
    return (await this.readAll()).get(record) ?? [];
  }

  async end(record: string, entries: readonly LockEntry[]): Promise<void> {
    for (const [table, row] of await this.#heldRows()) {
      if (lockName(table, row) !== record || !entries.some(({ id }) => id === entryOf(row).id))
        continue;
      await this.#writer.write(expireStatement(table, row), signal).catch((error: unknown) => {
        const isLocked = error instanceof Rejected && lockTimeoutCodes.includes(error.serverCode);
        throw isLocked ? new RowLocked(record) : error;
      });
    }
  }

  async discover(): Promise<void> {
    const connection = this.#reader;
    const database = await this.#dialect.describe(connection, signal);
    this.#catalogue = await findTables(
      this.#dialect,
      { connection, database, signal },
      this.#conventions,
    );
  }

  async readAll(): Promise<ReadonlyMap<string, readonly LockEntry[]>> {
    const held = new Map<string, readonly LockEntry[]>();
    for (const [table, row] of await this.#heldRows()) {
      const name = lockName(table, row);
      held.set(name, [...(held.get(name) ?? []), entryOf(row)]);
    }
    return held;
  }

  useOf(statement: string): TableUse {
    return tableUse(statement, this.#usable);
  }

  whyNoLock(statements: readonly string[]): string | undefined {
    const [call] = sessionLockCall.exec(statements.join(';')) ?? [];
    if (call !== undefined)
      return `The program calls ${call}. A session lock has no lease that can expire, so it cannot be tested. Test a lock in a lease table instead.`;
    if (this.#usable.length > 0) return undefined;
    const { gaps } = this.#catalogue;
    return [
      'No usable lease table was found.',
      ...gaps.map(({ reason }) => `The ${reason}.`),
      ...everyTable(this.#catalogue).map(whyUnusable),
      'Create the table in "setup", and describe your own table in lock.convention.',
    ].join(' ');
  }

  close(): void {
    this.#reader.close();
    this.#writer.close();
  }

  get #usable(): readonly LeaseTable[] {
    const isUsable = (table: LeaseTable): boolean => whyUnusable(table) === undefined;
    const { tables, lookalikes } = this.#catalogue;
    // The user has said that the lock is in this database.
    return (tables.some(isUsable) ? tables : lookalikes).filter(isUsable);
  }

  /** Corrects an expiry in an unknown zone. A grant is seen soon after it is made, which shows its zone. */
  #inOwnZone(table: LeaseTable, row: LeaseRow): LeaseRow {
    const { acquired, acquiredMs = NaN, renewalMs } = row;
    if (endedAtMs(table) === 0 || renewalMs === undefined) return row;
    const grant = `${table.sql} ${acquired ?? ''}`;
    const offsetMs =
      this.#offsetsMs.get(grant) ??
      offsetsInUseMs.find((one) => Math.abs(acquiredMs - one) < maxGrantAgeMs) ??
      0;
    this.#offsetsMs.set(grant, offsetMs);
    return { ...row, renewalMs: renewalMs - offsetMs };
  }

  async #heldRows(): Promise<readonly (readonly [LeaseTable, LeaseRow])[]> {
    const reader = { connection: this.#reader, signal };
    const held: (readonly [LeaseTable, LeaseRow])[] = [];
    for (const table of this.#usable) {
      const rows = await readRows(reader, table, isUnexpired(table), maxHeldRows + 1);
      if (rows.length > maxHeldRows) {
        throw new TargetError(
          `the lock table ${table.name} has more than ${maxHeldRows} held locks`,
          {
            code: 'target-refused',
            hint: 'Use --lab, and give the program less data in "setup".',
          },
        );
      }
      for (const row of rows.map((one) => this.#inOwnZone(table, one)))
        if ((row.renewalMs ?? Infinity) > 1) held.push([table, row]);
    }
    return held;
  }
}

function whyUnusable(table: LeaseTable): string | undefined {
  const { expiry, acquired } = table.columns;
  if (expiry === undefined) return `The table ${table.name} has no expiry column.`;
  return hasKnownZone(table, expiry) || (acquired !== undefined && !hasKnownZone(table, acquired))
    ? undefined
    : `The expiry in ${table.name} has no time zone: set lock.convention.time-zone to utc, database or the name of a zone.`;
}

function entryOf({
  key,
  owner,
  acquired,
  fence,
  renewal,
  renewalMs = Infinity,
}: LeaseRow): LockEntry {
  const entry = {
    id: JSON.stringify([owner, acquired, fence]),
    waiting: false,
    // A client may send a numeric key in binary form.
    values: [...key.filter((part) => /\D/.test(part)), ...(owner === null ? [] : [owner])],
  };
  return renewal === null || renewalMs > neverMs
    ? { ...entry, expiry: 'never' }
    : { ...entry, expiry: 'server', ttlMs: renewalMs, expiresAtMs: deadlineMs(renewal) };
}

/** Deadlines are compared only with each other, so their time zone does not matter. */
function deadlineMs(expiry: string): number {
  const epoch = Number(expiry);
  if (Number.isNaN(epoch)) return Date.parse(`${expiry.replace(' ', 'T')}Z`);
  return epoch < minEpochMs ? epoch * 1000 : epoch;
}
