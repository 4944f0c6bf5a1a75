/** Saves the rows and counters of a temporary MySQL or MariaDB server. Any other change invalidates the snapshot. */
import {
  maxPreparedRows,
  type DataChanges,
  type DataTable,
} from '../../../../chaos/services/server-data.ts';
import {
  budgetOf,
  compareTables,
  isSmall,
  type RowBudget,
  type SendSql,
} from '../../app/read-tables.ts';
import {
  copyTable,
  isUnchanged,
  isUntouched,
  restoreTable,
  rowComparer,
  type MysqlCopy,
  type Session,
} from './copies.ts';
import { freshCounters, nextOfSequence, readCounters } from './counters.ts';
import { readAccounts, type Schema } from './schema.ts';
import { listSequences, listTables, type MysqlTable } from './tables.ts';
import { WriteLog } from './write-log.ts';

/** The rows are copied as they are, in any order, with their history. Reading them waits for no lock. */
const copying = [
  `SET autocommit = 1, foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO', time_zone = '+00:00' ${freshCounters}
    /*M!101100 , system_versioning_insert_history = 1, system_versioning_alter_history = KEEP */`,
  'SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED',
];
/** Triggers cannot be disabled. Each pass repairs the tables that those of the one before have written. */
const maxPasses = 3;

export interface Snapshot {
  readonly definitions: string;
  readonly accounts: string;
  /** By the ID of their table. */
  readonly copies: ReadonlyMap<string, MysqlCopy>;
  /** By the source of a table or sequence. */
  readonly counters: ReadonlyMap<string, string>;
}

/** The snapshots of a server until it is erased. They share the copies of unchanged tables. */
export class MysqlSnapshots {
  readonly log = new WriteLog();
  /** By the ID of their table. */
  readonly #copies = new Map<string, readonly MysqlCopy[]>();
  #first: Snapshot | undefined;
  #prepared: DataChanges['prepared'];

  async read(send: SendSql, budget: RowBudget): Promise<readonly DataTable[]> {
    const compare = rowComparer(await this.#open(send));
    const tables = await listTables(send);
    noteUncompared({ tables, sequences: await listSequences(send) }, budget);
    return compareTables(tables, new Map(), compare, budget);
  }

  async changes(send: SendSql, budget: RowBudget): Promise<DataChanges | undefined> {
    if (this.#first === undefined) return undefined;
    const compare = rowComparer(await this.#open(send));
    const { tables, sequences } = await this.log.catchUp(send);
    noteUncompared({ tables, sequences }, budget);
    const changed = await compareTables(tables, this.#first.copies, compare, budget);
    return { tables: changed, prepared: this.#prepared };
  }

  async take(send: SendSql): Promise<Snapshot> {
    const session = await this.#open(send);
    const schema = await this.log.catchUp(send);
    const copies = new Map<string, MysqlCopy>();
    for (const table of schema.tables) copies.set(table.id, await this.#copyOf(session, table));
    const counters = await readCounters(send);
    const accounts = await readAccounts(send, schema);
    const saved = { definitions: schema.definitions, accounts, copies, counters };
    if (this.#first === undefined && isSmall([...copies.values()])) {
      const budget = budgetOf(maxPreparedRows, () => false);
      this.#prepared = await compareTables(schema.tables, new Map(), rowComparer(session), budget);
    }
    this.#first ??= saved;
    for (const [source, next] of counters)
      if (this.#first.counters.get(source) !== next) this.log.touch(source);
    return saved;
  }

  async restore(send: SendSql, saved: Snapshot): Promise<boolean> {
    const session = await this.#open(send);
    for (let pass = 0; pass < maxPasses; pass += 1) {
      const schema = await this.log.catchUp(send);
      if (schema.definitions !== saved.definitions) return false;
      if ((await readAccounts(send, schema)) !== saved.accounts) return false;
      const written = await this.#restoreAll(session, schema, saved);
      if (written.every(({ triggers }) => !triggers.includes('INSERT'))) return true;
    }
    return false;
  }

  async #open(send: SendSql): Promise<Session> {
    for (const statement of copying) await send(statement);
    return { send, log: this.log };
  }

  async #copyOf(session: Session, table: MysqlTable): Promise<MysqlCopy> {
    const known = this.#copies.get(table.id) ?? [];
    const [first] = known;
    if (first !== undefined && (await isUnchanged(session, table, first))) return first;
    const copy = await copyTable(session, table);
    this.#copies.set(table.id, [...known, copy]);
    // The log may not show why the copies differ.
    if (first !== undefined) this.log.touch(table.source);
    return copy;
  }

  /** @returns the tables whose rows it has written */
  async #restoreAll(
    session: Session,
    { tables, sequences }: Schema,
    { copies, counters }: Snapshot,
  ): Promise<readonly MysqlTable[]> {
    const { send, log } = session;
    const written: MysqlTable[] = [];
    for (const table of tables) {
      const copy = copies.get(table.id);
      if (copy === undefined || isUntouched(log, table, copy)) continue;
      if (await restoreTable(session, table, copy)) {
        written.push(table);
        for (const other of this.#copies.get(table.id) ?? []) other.isOutdated ||= other !== copy;
      }
      await restoreCounter(send, table, counters.get(table.source));
      copy.basis = log.basisOf(table);
    }
    for (const sequence of sequences) {
      const next = counters.get(sequence) ?? '';
      if ((await nextOfSequence(send, sequence)) !== next)
        await send(`ALTER SEQUENCE ${sequence} RESTART WITH ${next}`);
    }
    return written;
  }
}

function noteUncompared(
  { tables, sequences }: Pick<Schema, 'tables' | 'sequences'>,
  { uncompared }: RowBudget,
): void {
  for (const { name, period } of tables)
    if (period.length > 0) uncompared.add(`the history of ${name}`);
  for (const source of sequences) uncompared.add(`the sequence ${source.replaceAll('`', '')}`);
}

async function restoreCounter(
  send: SendSql,
  { source, filter }: MysqlTable,
  next: string | undefined,
): Promise<void> {
  if (next === undefined) return;
  const [row] = await send(
    `SELECT AUTO_INCREMENT AS next FROM information_schema.TABLES WHERE ${filter}`,
  );
  if (row?.['next'] !== next) await send(`ALTER TABLE ${source} AUTO_INCREMENT = ${next}`);
}
