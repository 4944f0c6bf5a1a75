/** Lease rows and session locks as the lock of an application test. A record is a lock name. */
import { RowLocked } from '../../../chaos/services/inconclusive.ts';
import {
  serviceTimeoutMs,
  type LeaseTables,
  type LockEntry,
  type LockStore,
  type TableUse,
} from '../../../chaos/services/services.ts';
import { TargetError } from '../../../base/domain/errors.ts';
import type { Endpoint, Target } from '../../../base/domain/target.ts';
import { ConventionSet } from '../../../locks/conventions/convention-set.ts';
import type { SessionClaim, Dialect, Gap, Reader } from '../backend/dialect.ts';
import { rowLockName } from '../backend/row-snapshot.ts';
import { isUnexpired } from '../backend/row-statements.ts';
import { readRows } from '../backend/rows.ts';
import { everyTable, findTables, type Catalogue, type LeaseTable } from '../backend/tables.ts';
import { Rejected, SqlConnection } from '../client/connection.ts';
import { tableConvention, type SqlConvention } from '../conventions/lease-table.ts';
import { readShapes } from '../backend/claims/shapes.ts';
import { serverView } from '../backend/context.ts';
import { describeJobTable } from './job-tables.ts';
import { followRenames, renamedDatabase } from './renamed-databases.ts';
import { RowEntries, whyUnusable } from './row-entries.ts';
import { suggestConvention } from './suggest-convention.ts';
import type { WireRequest } from '../../../chaos/proxy/wire.ts';
import { isLeaseTable, tableUse } from './table-use.ts';

const maxHeldRows = 1000;
/** Makes a write wait one second for a row lock. */
const writeTimeoutMs = 2000;
const lockTimeoutCodes = ['55P03', '1205'];
/** Every statement has a timeout, and cleanup must work after an interruption. */
const { signal } = new AbortController();

interface HeldLock {
  readonly name: string;
  readonly entry: LockEntry;
  end(): Promise<unknown>;
  prolong?(leaseMs: number): Promise<void>;
}

function isRowLocked(error: unknown): boolean {
  return error instanceof Rejected && lockTimeoutCodes.includes(error.serverCode);
}

export class LeaseStore implements LockStore, LeaseTables {
  readonly tables: LeaseTables = this;
  readonly #dialect: Dialect;
  #conventions: ConventionSet<SqlConvention>;
  readonly #connection: SqlConnection;
  readonly #writer: SqlConnection;
  readonly #server: Endpoint;
  readonly #unfollow: () => void;
  readonly #rows = new RowEntries();
  #reader: Reader | undefined;
  #catalogue: Catalogue = { tables: [], lookalikes: [], gaps: [] };
  /** Session locks are read only once the program has asked for one. */
  #readsSessions = false;
  #sessionGap: Gap | undefined;
  #onlyRows = false;

  constructor(dialect: Dialect, target: Target, conventions: ConventionSet<SqlConvention>) {
    const connection = (requestTimeoutMs: number): SqlConnection =>
      new SqlConnection(dialect.driver, target, {
        clientName: 'fencepost test',
        connectTimeoutMs: serviceTimeoutMs,
        requestTimeoutMs,
      });
    this.#dialect = dialect;
    this.#conventions = conventions;
    this.#connection = connection(serviceTimeoutMs);
    this.#writer = connection(writeTimeoutMs);
    this.#server = target.endpoints[0];
    this.#unfollow = followRenames(this.#server, () => this.discover());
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
    for (const lock of await this.#locksOf(record, entries)) {
      await lock.end().catch((error: unknown) => {
        throw isRowLocked(error) ? new RowLocked(record) : error;
      });
    }
  }

  async prolong(record: string, entries: readonly LockEntry[], leaseMs: number): Promise<void> {
    for (const lock of await this.#locksOf(record, entries)) {
      // No other client can take a row that the holder's transaction has locked.
      await lock.prolong?.(leaseMs).catch((error: unknown) => {
        if (!isRowLocked(error)) throw error;
      });
    }
  }

  async discover(): Promise<void> {
    const connection = this.#connection;
    const database = await this.#describe();
    this.#reader = { connection, database, signal };
    this.#catalogue = await findTables(this.#dialect, this.#reader, this.#conventions);
  }

  /** From now on, follows only the job tables that have lease columns. @returns whether there are any */
  async followJobTables(): Promise<boolean> {
    const [dialect, connection] = [this.#dialect, this.#connection];
    const database = await this.#describe();
    const shapes = await readShapes({
      dialect,
      connection,
      database,
      signal,
      catalogue: this.#catalogue,
      clusterId: database.clusterId,
      server: serverView(connection, database),
      readsClaims: true,
      readsSessions: false,
      readsBlockers: false,
    });
    const conventions = shapes
      .flatMap((shape) => describeJobTable(shape) ?? [])
      .map((description) => tableConvention(dialect.system, description));
    if (conventions.length === 0) return false;
    this.#conventions = new ConventionSet(conventions, []);
    this.#onlyRows = true;
    await this.discover();
    return this.#usable.length > 0;
  }

  async readAll(): Promise<ReadonlyMap<string, readonly LockEntry[]>> {
    const held = new Map<string, readonly LockEntry[]>();
    for (const { name, entry } of await this.#held())
      held.set(name, [...(held.get(name) ?? []), entry]);
    return held;
  }

  isLeaseTable(name: string): boolean {
    return isLeaseTable(name, this.#usable);
  }

  useOf(request: WireRequest): TableUse {
    const use = tableUse(request, this.#usable);
    this.#readsSessions ||= use.callsLock;
    return use;
  }

  whyNoLock(requests: readonly WireRequest[]): string | undefined {
    if (this.#sessionGap !== undefined)
      return `${this.#sessionGap.reason}. To test them, ${this.#sessionGap.remedy}.`;
    if (requests.some((request) => this.useOf(request).namesLease)) return undefined;
    const suggestion = suggestConvention(requests.map(({ text }) => text));
    if (this.#usable.length > 0 && suggestion === undefined) return undefined;
    return [
      'The program used no known lease table.',
      ...this.#catalogue.gaps.map(({ reason }) => `The ${reason}.`),
      ...everyTable(this.#catalogue).flatMap((table) => whyUnusable(table) ?? []),
      suggestion === undefined
        ? 'Describe your own table in lock.convention.'
        : `Its statements suggest this entry under "lock": convention: ${suggestion}`,
    ].join(' ');
  }

  close(): void {
    this.#unfollow();
    this.#connection.close();
    this.#writer.close();
  }

  async #describe(): Promise<Reader['database']> {
    const name = renamedDatabase(this.#server);
    if (name !== undefined)
      await this.#connection.readAlone(`USE ${this.#dialect.syntax.quote(name)}`, signal);
    return this.#dialect.describe(this.#connection, signal);
  }

  get #usable(): readonly LeaseTable[] {
    const isUsable = (table: LeaseTable): boolean =>
      table.description.isFailureFlag !== true && whyUnusable(table) === undefined;
    const { tables, lookalikes } = this.#catalogue;
    // The user has said that the lock is in this database.
    return (tables.some(isUsable) ? tables : lookalikes).filter(isUsable);
  }

  async #locksOf(record: string, entries: readonly LockEntry[]): Promise<readonly HeldLock[]> {
    const ids = entries.map(({ id }) => id);
    return (await this.#held()).filter(
      ({ name, entry }) => name === record && ids.includes(entry.id),
    );
  }

  async #held(): Promise<readonly HeldLock[]> {
    const reader = this.#reader;
    if (reader === undefined) return [];
    const held: HeldLock[] = [];
    for (const table of this.#usable) held.push(...(await this.#heldRows(reader, table)));
    if (!this.#readsSessions || this.#onlyRows) return held;
    const { claims, locksGap } = await this.#dialect.sessions.read(reader);
    this.#sessionGap = locksGap;
    return [...held, ...claims.flatMap((claim) => this.#sessionLock(reader, claim) ?? [])];
  }

  async #heldRows(reader: Reader, table: LeaseTable): Promise<readonly HeldLock[]> {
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
    return rows.flatMap((row) => {
      const entry = this.#rows.entryOf(table, row);
      const end = (): Promise<unknown> =>
        this.#writer.write(this.#rows.endStatement(table, row), signal);
      const prolong = async (leaseMs: number): Promise<void> => {
        const statement = this.#rows.prolongStatement(table, row, leaseMs);
        if (statement !== undefined) await this.#writer.write(statement, signal);
      };
      return entry === undefined ? [] : { name: rowLockName(table, row), entry, end, prolong };
    });
  }

  #sessionLock(
    reader: Reader,
    { name, granted, session, condition }: SessionClaim,
  ): HeldLock | undefined {
    if (!('id' in session)) return undefined;
    const { id } = session;
    const { generation } = reader.connection;
    return {
      name,
      entry: { id, waiting: !granted, expiry: 'connection', sessionId: BigInt(id) },
      end: () => this.#dialect.sessions.end(reader, session, condition, generation),
    };
  }
}
