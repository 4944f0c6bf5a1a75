/** Reads what a snapshot of a temporary MySQL or MariaDB server does not hold. */
import type { SendSql } from '../../app/read-tables.ts';
import { syntax } from '../backend/syntax.ts';
import { isOwn, ownTables, source, sourceOf } from './catalog.ts';
import { listTables, valuesOf, type MysqlTable } from './tables.ts';

/** `any` accompanies the other kinds, and is the only one for an insert. */
export type RowChangeKind = 'any' | 'update' | 'delete';

/** A foreign key by which a write to the parent causes one to the child. */
export interface Cascade {
  readonly parent: string;
  readonly cause: RowChangeKind;
  readonly child: string;
  readonly effect: RowChangeKind;
}

export interface Schema {
  readonly tables: readonly MysqlTable[];
  readonly sequences: readonly string[];
  readonly cascades: readonly Cascade[];
  /** InnoDB's IDs of a table, by its source. They change when it is truncated or replaced. */
  readonly identities: ReadonlyMap<string, string>;
  /** A program may write to them directly. */
  readonly accountTables: readonly string[];
  /** The definitions of all objects. */
  readonly definitions: string;
}

const relations = `SELECT ${source} AS source, TABLE_TYPE AS kind ${ownTables} AND TABLE_TYPE <> 'VIEW' ORDER BY 1`;
const accountTables = `SELECT ${source} AS source FROM information_schema.TABLES WHERE TABLE_SCHEMA = 'mysql'
  AND TABLE_TYPE = 'BASE TABLE' AND TABLE_NAME REGEXP 'priv|role|grants|^(user|db|servers|func|plugin)$' ORDER BY 1`;
const otherObjects = [
  'SCHEMA_NAME, DEFAULT_COLLATION_NAME FROM information_schema.SCHEMATA',
  `TABLE_SCHEMA, TABLE_NAME, VIEW_DEFINITION FROM information_schema.VIEWS WHERE ${isOwn('TABLE_SCHEMA')}`,
  `TRIGGER_SCHEMA, TRIGGER_NAME, CREATED FROM information_schema.TRIGGERS WHERE ${isOwn('TRIGGER_SCHEMA')}`,
  `ROUTINE_SCHEMA, SPECIFIC_NAME, LAST_ALTERED, ROUTINE_DEFINITION FROM information_schema.ROUTINES WHERE ${isOwn('ROUTINE_SCHEMA')}`,
  'EVENT_SCHEMA, EVENT_NAME, STATUS, LAST_ALTERED, EVENT_DEFINITION FROM information_schema.EVENTS',
].map((rest) => `SELECT ${rest} ORDER BY 1, 2`);
const foreignKeys = `SELECT ${sourceOf('UNIQUE_CONSTRAINT_SCHEMA', 'REFERENCED_TABLE_NAME')} AS parent,
    ${sourceOf('CONSTRAINT_SCHEMA', 'TABLE_NAME')} AS child, UPDATE_RULE AS on_update, DELETE_RULE AS on_delete
  FROM information_schema.REFERENTIAL_CONSTRAINTS`;
const innodbTables = `SELECT NAME AS name, TABLE_ID AS id FROM information_schema.INNODB_TABLES`;

export async function readSchema(send: SendSql): Promise<Schema> {
  const all = await send(relations);
  const parts: unknown[] = [];
  for (const { source, kind } of all) {
    const type = kind === 'SEQUENCE' ? kind : 'TABLE';
    const [row = {}] = await send(`SHOW CREATE ${type} ${source ?? ''}`);
    const definition = Object.values(row)[1];
    parts.push(source, definition?.replace(/ AUTO_INCREMENT=\d+/, ''));
  }
  for (const query of otherObjects) parts.push(await send(query));
  const tables = await listTables(send);
  return {
    tables,
    sequences: valuesOf(
      all.filter(({ kind }) => kind === 'SEQUENCE'),
      'source',
    ),
    cascades: await readCascades(send, tables),
    identities: await readIdentities(send),
    accountTables: valuesOf(await send(accountTables), 'source'),
    definitions: JSON.stringify(parts),
  };
}

export async function readAccounts(send: SendSql, schema: Schema): Promise<string> {
  return JSON.stringify(await send(`CHECKSUM TABLE ${schema.accountTables.join(', ')}`));
}

async function readCascades(
  send: SendSql,
  tables: readonly MysqlTable[],
): Promise<readonly Cascade[]> {
  // A system-versioned table deletes a row by updating it.
  const versioned = tables
    .filter(({ period }) => period.length > 0)
    .map(({ source }): Cascade => ({
      parent: source,
      cause: 'update',
      child: source,
      effect: 'delete',
    }));
  const declared = (await send(foreignKeys)).flatMap((row) =>
    (['update', 'delete'] as const).flatMap((cause): readonly Cascade[] => {
      const rule = row[`on_${cause}`];
      if (rule === 'RESTRICT' || rule === 'NO ACTION') return [];
      const effect = rule === 'CASCADE' ? cause : 'update';
      return [{ parent: row['parent'] ?? '', cause, child: row['child'] ?? '', effect }];
    }),
  );
  return [...versioned, ...declared];
}

/** InnoDB has the names of files, with one for each partition. It encodes some letters in ways that match no table here. */
async function readIdentities(send: SendSql): Promise<ReadonlyMap<string, string>> {
  const [server] = await send('SELECT VERSION() AS version, DATABASE() AS selected');
  const isMariaDb = server?.['version']?.includes('MariaDB') === true;
  const query = isMariaDb ? innodbTables.replace('INNODB_', 'INNODB_SYS_') : innodbTables;
  const decode = (part: string): string =>
    part.replaceAll(/@([\da-f]{4})/g, (_, code: string) => String.fromCharCode(parseInt(code, 16)));
  const identities = new Map<string, string>();
  for (const { name, id } of await send(`${query} ORDER BY 2`)) {
    const parts = (name ?? '').replace(/#p#.*/i, '').split('/').map(decode);
    const table = parts
      .slice(parts[0] === server?.['selected'] ? 1 : 0)
      .map((part) => syntax.quote(part))
      .join('.');
    identities.set(table, `${identities.get(table) ?? ''} ${id ?? ''}`);
  }
  return identities;
}
