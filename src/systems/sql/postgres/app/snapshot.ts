/** Saves the rows and sequences of a temporary PostgreSQL server. Any other change invalidates the snapshot. */
import { Inconclusive } from '../../../../chaos/services/inconclusive.ts';
import {
  maxPreparedRows,
  type DataChanges,
  type DataTable,
  type RestoreData,
} from '../../../../chaos/services/server-data.ts';
import { budgetOf, compareTables, isSmall, type RowBudget } from '../../app/read-tables.ts';
import { unlessRefused } from '../../app/restore.ts';
import type { PostgresConnection } from '../client/connection.ts';
import {
  copyTable,
  createSavedPages,
  changedTables,
  restoreTables,
  type CopiedTable,
  rowComparer,
  type PostgresCopy,
  type Session,
} from './copies.ts';
import { readSequences, setSequence, type SequenceState } from './counters.ts';
import {
  inEachDatabase,
  rowsOf,
  unrestricted,
  type DatabaseName,
  type UseDatabase,
} from './databases.ts';
import { listTables, noteUncompared, readCatalog, type Catalog } from './tables.ts';
import { WriteLog } from './write-log.ts';

/** These triggers and rules would act on the restored rows. */
const obstacles = `SELECT FROM pg_trigger WHERE tgenabled IN ('A', 'R')
  UNION ALL SELECT FROM pg_rewrite WHERE ev_enabled IN ('A', 'R')`;

/** Disables triggers and foreign keys, and prints values exactly. */
const copying = `${unrestricted}; SET session_replication_role = replica; SET extra_float_digits = 3; SET DateStyle = ISO`;

interface SavedDatabase {
  readonly name: DatabaseName;
  /** By the ID of their table. */
  readonly copies: ReadonlyMap<string, PostgresCopy>;
  readonly sequences: readonly SequenceState[];
  readonly isRestorable: boolean;
  /** That of its `Catalog`. */
  version: string;
}

type Work<T> = (client: PostgresConnection, name: DatabaseName) => Promise<T>;

/** After an error, the pool closes the connection. */
function whileCopying<T>(work: Work<T>): Work<T> {
  return async (client, name) => {
    await client.sendAhead(copying);
    const result = await work(client, name);
    await client.sendAhead('RESET ROLE; RESET ALL');
    return result;
  };
}

export async function readDatabases(
  use: UseDatabase,
  budget: RowBudget,
): Promise<readonly DataTable[]> {
  const read: Work<readonly DataTable[]> = async (client, name) => {
    await noteUncompared(client, budget.uncompared);
    const compare = rowComparer({ client, log: new WriteLog() });
    return compareTables(await listTables(client, name), new Map(), compare, budget);
  };
  return (await inEachDatabase(use, whileCopying(read))).flat();
}

/** The snapshots of a server until it is erased. They share the copies of unchanged tables. */
export class PostgresSnapshots {
  readonly #use: UseDatabase;
  readonly #log = new WriteLog();
  readonly #catalogs = new Map<DatabaseName, Catalog>();
  #first: readonly SavedDatabase[] | undefined;
  #prepared: DataChanges['prepared'];

  constructor(use: UseDatabase) {
    this.#use = use;
  }

  async take(): Promise<RestoreData | undefined> {
    // Only a new session gets the settings that were given to its database or role.
    await this.#use(undefined, (client) => client.end());
    const isFirst = this.#first === undefined;
    await this.#inEach(async (client) => {
      await client.query(createSavedPages);
      // After `setval`, the next value that is drawn writes to the log.
      if (isFirst) await client.query((await readSequences(client)).map(setSequence).join(';'));
    });
    if (isFirst) await this.#use(undefined, (client) => this.#log.start(client));
    const databases = await this.#inEach((client, name) => this.#save(client, name));
    this.#first ??= databases;
    if (isFirst && isSmall(databases.flatMap(({ copies }) => [...copies.values()])))
      this.#prepared = await readDatabases(
        this.#use,
        budgetOf(maxPreparedRows, () => false),
      );
    if (!databases.every(({ isRestorable }) => isRestorable)) return undefined;
    return unlessRefused(async () => {
      for (const saved of databases) {
        const restore = whileCopying((client) => this.#restore(client, saved));
        if (!(await this.#use(saved.name, (client) => restore(client, saved.name)))) return false;
      }
      return true;
    });
  }

  async changes(budget: RowBudget): Promise<DataChanges | undefined> {
    if (this.#first === undefined) return undefined;
    const unread = new Set(this.#first.filter(({ copies }) => copies.size > 0));
    const databases = await this.#inEach(async (client, name) => {
      const saved = this.#firstOf(name);
      if (saved !== undefined) unread.delete(saved);
      const { tables } = await this.#catalog(client, name);
      await noteUncompared(client, budget.uncompared);
      const compare = rowComparer({ client, log: this.#log });
      return compareTables(tables, saved?.copies ?? new Map(), compare, budget);
    });
    const [dropped] = unread;
    if (dropped === undefined) return { tables: databases.flat(), prepared: this.#prepared };
    throw new Inconclusive(
      'invariant-unchecked',
      `cannot compare the data with a serial run: the program has dropped the database ${dropped.name ?? ''}`,
      'Create that database in setup instead of prepare.',
    );
  }

  #inEach<T>(work: Work<T>): Promise<readonly T[]> {
    return inEachDatabase(this.#use, whileCopying(work));
  }

  #firstOf(name: DatabaseName): SavedDatabase | undefined {
    return this.#first?.find((saved) => saved.name === name);
  }

  async #catalog(client: PostgresConnection, name: DatabaseName): Promise<Catalog> {
    await this.#log.catchUp(client);
    const catalog = await readCatalog(client, name, this.#log, this.#catalogs.get(name));
    this.#catalogs.set(name, catalog);
    return catalog;
  }

  async #save(client: PostgresConnection, name: DatabaseName): Promise<SavedDatabase> {
    const session: Session = { client, log: this.#log };
    const { tables, version } = await this.#catalog(client, name);
    const copies = new Map<string, PostgresCopy>();
    for (const table of tables) {
      const old = this.#firstOf(name)?.copies.get(table.id);
      const isShared =
        old !== undefined &&
        old.table.file === table.file &&
        (await changedTables(session, [[table, old]])).length === 0;
      copies.set(table.id, isShared ? old : await copyTable(session, table));
    }
    const sequences = await readSequences(client);
    for (const { file, logsNext, isCached, isCalled } of sequences)
      if (!logsNext || (isCached && isCalled)) this.#log.distrust(file);
    const isRestorable = (await rowsOf(client, obstacles)).length === 0;
    return { name, copies, sequences, version, isRestorable };
  }

  async #restore(client: PostgresConnection, saved: SavedDatabase): Promise<boolean> {
    const { tables, version } = await this.#catalog(client, saved.name);
    if (version !== saved.version) return false;
    const copied: CopiedTable[] = [];
    for (const table of tables) {
      const copy = saved.copies.get(table.id);
      if (copy === undefined) return false;
      copied.push([table, copy]);
    }
    await restoreTables({ client, log: this.#log }, copied);
    const moved = saved.sequences.filter(({ file }) => this.#log.mayHaveChanged(file));
    // Only ALTER SEQUENCE discards the values that other sessions have cached.
    const restarts = moved.flatMap(({ source, isCached }) =>
      isCached ? `ALTER SEQUENCE ${source} RESTART` : [],
    );
    if (moved.length > 0) await client.query([...restarts, ...moved.map(setSequence)].join(';'));
    if (restarts.length > 0) saved.version = (await this.#catalog(client, saved.name)).version;
    return true;
  }
}
