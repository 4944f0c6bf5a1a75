/**
 * Finds the tables that any session of a temporary MySQL or MariaDB server may have written. The performance schema
 * counts each row as it is written. It misses cascades and DDL, which the foreign keys and the status counters show.
 */
import type { SendSql } from '../../app/read-tables.ts';
import { copyPrefix, sourceOf } from './catalog.ts';
import { readSchema, type Cascade, type Schema, type RowChangeKind } from './schema.ts';
import type { MysqlTable } from './tables.ts';

const summary = 'performance_schema.table_io_waits_summary_by_table';
const rowCounts = `SELECT ${sourceOf('OBJECT_SCHEMA', 'OBJECT_NAME')} AS source,
  COUNT_UPDATE AS updates, COUNT_DELETE AS deletes FROM ${summary} WHERE COUNT_WRITE > 0`;
/** The count of its updates proves that the server is counting, and has not been reset. */
const probeName = `${copyPrefix}probe`;
const probe = `\`mysql\`.\`${probeName}\``;
const restartCounting = [
  `INSERT IGNORE INTO performance_schema.setup_objects VALUES ('TABLE', 'mysql', '${probeName}', 'YES', 'NO')`,
  `CREATE TABLE IF NOT EXISTS ${probe} AS SELECT 0 AS n`,
  `TRUNCATE TABLE ${summary}`,
];
/**
 * A statement that is running, or a transaction that has written, takes effect after it was counted. A SHARED lock allows
 * no write. InnoDB takes it in the background after a large insert.
 */
const unfinished = `SELECT 1 FROM information_schema.PROCESSLIST WHERE INFO IS NOT NULL AND ID <> CONNECTION_ID()
  UNION ALL SELECT 1 FROM performance_schema.metadata_locks WHERE OBJECT_TYPE = 'TABLE' AND LOCK_TYPE NOT IN ('SHARED', 'SHARED_READ')`;

interface Status {
  /** The number of statements that may change the schema, or replace a table. */
  readonly ddl: number;
  /** Those that may change rows, or reset their counts, and leave the InnoDB ID of the table as it is. */
  readonly alters: number;
  /** The objects for which the performance schema had no room. */
  readonly lost: number;
}

const statusNames: Readonly<Record<keyof Status, RegExp>> = {
  ddl: /^Com_(?:create|alter|drop|rename|truncate|repair|optimize|import)/,
  alters: /^Com_(?:alter|rename)_table$/,
  lost: /^Performance_schema_(?:table_(?:handles|instances)|thread_instances|index_stat|locker)_lost$/,
};

const statusQuery = `SHOW GLOBAL STATUS WHERE Value <> '0' AND Variable_name RLIKE '${Object.values(
  statusNames,
)
  .map(({ source }) => source.replaceAll('?:', ''))
  .join('|')}'`;

/** A write stays listed, because its transaction may commit at any later time. */
export class WriteLog {
  /** By source in lower case, because the server may ignore the case. */
  readonly #writes = new Map<string, Set<RowChangeKind>>();
  readonly #ownDeletes = new Map<string, number>();
  readonly #own = { ddl: 0, alters: 0 };
  /** The statements of other sessions that `#schema` includes. */
  #seen = { ddl: NaN, alters: NaN };
  #probeUpdates = NaN;
  #epoch = 0;
  #schema: Schema | undefined;

  /** Keeps fencepost's own DDL from counting as that of the program. */
  own(send: SendSql): SendSql {
    return async (statement) => {
      const rows = await send(statement);
      this.#own.ddl += Number(/^(?:CREATE|ALTER|TRUNCATE) /.test(statement));
      this.#own.alters += Number(statement.startsWith('ALTER TABLE '));
      return rows;
    };
  }

  /** Declares that fencepost has deleted rows, which causes no cascade. */
  deleted(source: string, rowCount: number): void {
    const name = source.toLowerCase();
    this.#ownDeletes.set(name, (this.#ownDeletes.get(name) ?? 0) + rowCount);
  }

  /** Declares that the table or its counter has changed. */
  touch(source: string): void {
    this.#add(source, 'any');
  }

  writesOf(source: string): ReadonlySet<RowChangeKind> {
    return this.#writes.get(source.toLowerCase()) ?? new Set();
  }

  /**
   * While this stays the same, the log has every write to the table.
   * @returns undefined for an engine that can delete rows without counting them
   */
  basisOf({ source }: MysqlTable): string | undefined {
    const identity = this.#schema?.identities.get(source);
    return identity === undefined ? undefined : `${this.#epoch}${identity}`;
  }

  /** Reads everything that was written before this call. @param send from `own` */
  async catchUp(send: SendSql): Promise<Schema> {
    const isCounted = await this.#readCounts(send);
    this.#followCascades();
    let status = await this.#readStatus(send);
    const isBroken = !isCounted || status.lost > 0 || status.alters !== this.#seen.alters;
    if (!isBroken && status.ddl === this.#seen.ddl && this.#schema !== undefined)
      return this.#schema;
    this.#seen.ddl = NaN;
    if (isBroken) {
      this.#epoch += 1;
      this.#probeUpdates = NaN;
      this.#ownDeletes.clear();
      for (const statement of restartCounting) await send(statement);
      status = await this.#readStatus(send);
    }
    const isQuiet = (await send(unfinished)).length === 0;
    const schema = await this.#reload(send);
    if (isQuiet) this.#seen = status;
    if (isQuiet && isBroken) this.#probeUpdates = 0;
    return schema;
  }

  async #reload(send: SendSql): Promise<Schema> {
    const schema = await readSchema(send);
    // A table that was replaced has lost its counts, but its cascades remain.
    for (const { source } of this.#schema?.tables ?? []) {
      if (schema.identities.get(source) !== this.#schema?.identities.get(source))
        this.#add(source, 'any', 'update', 'delete');
    }
    this.#followCascades();
    this.#schema = schema;
    this.#followCascades();
    return schema;
  }

  /** @returns whether they are complete */
  async #readCounts(send: SendSql): Promise<boolean> {
    if (Number.isNaN(this.#probeUpdates)) return false;
    await send(`UPDATE ${probe} SET n = n + 1`);
    this.#probeUpdates += 1;
    const rows = await send(rowCounts);
    for (const { source: name, updates, deletes } of rows) {
      const source = name ?? '';
      this.#add(source, 'any');
      if (Number(updates) > 0) this.#add(source, 'update');
      if (Number(deletes) !== (this.#ownDeletes.get(source.toLowerCase()) ?? 0))
        this.#add(source, 'delete');
    }
    return Number(rows.find(({ source }) => source === probe)?.['updates']) === this.#probeUpdates;
  }

  async #readStatus(send: SendSql): Promise<Status> {
    const rows = await send(statusQuery);
    const sumOf = (names: RegExp): number =>
      rows
        .filter((row) => names.test(row['Variable_name'] ?? ''))
        .reduce((sum, row) => sum + Number(row['Value']), 0);
    return {
      ddl: sumOf(statusNames.ddl) - this.#own.ddl,
      alters: sumOf(statusNames.alters) - this.#own.alters,
      lost: sumOf(statusNames.lost),
    };
  }

  #followCascades(): void {
    const isNew = ({ parent, cause, child, effect }: Cascade): boolean =>
      this.writesOf(parent).has(cause) && !this.writesOf(child).has(effect);
    const cascades = this.#schema?.cascades ?? [];
    for (let next = cascades.find(isNew); next !== undefined; next = cascades.find(isNew))
      this.#add(next.child, 'any', next.effect);
  }

  #add(source: string, ...kinds: readonly RowChangeKind[]): void {
    const name = source.toLowerCase();
    const known = this.#writes.get(name) ?? new Set();
    this.#writes.set(name, known);
    for (const kind of kinds) known.add(kind);
  }
}
