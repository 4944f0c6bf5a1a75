/** Reads, saves and restores the data of a temporary MySQL or MariaDB server. */
import type { DataRow, RestoreData, ServerData } from '../../../../app-test/server-data.ts';
import type { SendSql } from '../../app/read-tables.ts';
import type { Sessions } from '../client/sessions.ts';
import { isOwn, ownColumns, ownTables, quoted, source } from './catalog.ts';
import { advanceCounters, nextOfSequence, readCounters } from './counters.ts';
import { readMysqlTables } from './tables.ts';

const relations = `SELECT ${source} AS source, TABLE_TYPE AS kind ${ownTables} ORDER BY 1`;
const storedColumns = `SELECT ${source} AS source, ${quoted('COLUMN_NAME')} AS name
  ${ownColumns} AND COALESCE(GENERATION_EXPRESSION, '') = ''`;
const otherObjects = `SELECT SCHEMA_NAME AS name FROM information_schema.SCHEMATA
  UNION ALL SELECT CONCAT(TRIGGER_NAME, CREATED) FROM information_schema.TRIGGERS WHERE ${isOwn('TRIGGER_SCHEMA')}
  UNION ALL SELECT CONCAT(ROUTINE_NAME, CREATED) FROM information_schema.ROUTINES WHERE ${isOwn('ROUTINE_SCHEMA')}
  ORDER BY 1`;
const counter = / AUTO_INCREMENT=(\d+)/;
/** The rows are copied as they are, in any order. */
const lenient = "SET foreign_key_checks = 0, sql_mode = 'NO_AUTO_VALUE_ON_ZERO'";

interface Relation {
  readonly source: string;
  readonly kind: string;
  readonly definition: string;
  /** The next value of its AUTO_INCREMENT column, or of the sequence. */
  readonly next: string;
  readonly checksum: string;
}

interface Schema {
  readonly relations: readonly Relation[];
  readonly version: string;
}

export function mysqlData({ withSession }: Pick<Sessions, 'withSession'>): ServerData {
  let snapshots = 0;
  return {
    counters: {
      read: () => withSession(false, readCounters),
      advance: (steps) => withSession(false, (send) => advanceCounters(send, steps)),
    },
    read: (maxRows, isIgnored) =>
      withSession(false, (send) => readMysqlTables(send, maxRows, isIgnored)),
    snapshot(): Promise<RestoreData> {
      snapshots += 1;
      // The copies are in a schema that neither the program nor `erase` touches.
      const prefix = `mysql.fencepost_${snapshots}_`;
      return withSession(false, async (send) => {
        const saved = await readSchema(send);
        const columns = await send(storedColumns);
        await send(lenient);
        for (const [index, table] of saved.relations.entries()) {
          if (table.kind !== 'BASE TABLE') continue;
          await send(
            `CREATE TABLE ${prefix}${index} AS SELECT ${listOf(columns, table)} FROM ${table.source}`,
          );
        }
        return () => withSession(false, (other) => restore(other, saved, columns, prefix));
      });
    },
  };
}

function listOf(columns: readonly DataRow[], table: Relation): string {
  return columns
    .flatMap((one) => (one['source'] === table.source ? (one['name'] ?? []) : []))
    .join(', ');
}

async function readSchema(send: SendSql): Promise<Schema> {
  const read: Relation[] = [];
  for (const row of await send(relations))
    read.push(await readRelation(send, row['source'] ?? '', row['kind'] ?? ''));
  const version = JSON.stringify([
    read.map((one) => [one.source, one.definition]),
    await send(otherObjects),
  ]);
  return { relations: read, version };
}

async function readRelation(send: SendSql, source: string, kind: string): Promise<Relation> {
  const second = async (statement: string): Promise<string> =>
    Object.values((await send(statement))[0] ?? {})[1] ?? '';
  const text = await second(`SHOW CREATE TABLE ${source}`);
  return {
    source,
    kind,
    definition: text.replace(counter, ''),
    next:
      kind === 'SEQUENCE' ? await nextOfSequence(send, source) : (counter.exec(text)?.[1] ?? '1'),
    checksum: kind === 'BASE TABLE' ? await second(`CHECKSUM TABLE ${source}`) : '',
  };
}

async function restore(
  send: SendSql,
  saved: Schema,
  columns: readonly DataRow[],
  prefix: string,
): Promise<boolean> {
  const current = await readSchema(send);
  if (current.version !== saved.version) return false;
  await send(lenient);
  for (const [index, table] of saved.relations.entries()) {
    const { source, kind, next, checksum } = table;
    const now = current.relations[index];
    if (kind === 'SEQUENCE') await send(`ALTER SEQUENCE ${source} RESTART WITH ${next}`);
    if (kind !== 'BASE TABLE' || (now?.checksum === checksum && now.next === next)) continue;
    await send(`TRUNCATE TABLE ${source}`);
    const insert = `INSERT INTO ${source} (${listOf(columns, table)}) SELECT * FROM ${prefix}${index}`;
    if (
      !(await send(insert).then(
        () => true,
        () => false,
      ))
    )
      return false;
    if (next !== '1') await send(`ALTER TABLE ${source} AUTO_INCREMENT = ${next}`);
  }
  // Triggers cannot be disabled. One may have changed or refused a row.
  const checksums = ({ relations: all }: Schema): string => all.map((one) => one.checksum).join();
  return checksums(await readSchema(send)) === checksums(saved);
}
