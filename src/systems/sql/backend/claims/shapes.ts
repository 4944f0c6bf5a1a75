/** The columns and indexes of any table. */
import { groupBy } from '../../../../base/domain/group-by.ts';
import { stringToText, type Text } from '../../../../base/domain/text.ts';
import type { Row } from '../../client/connection.ts';
import type { SqlContext } from '../context.ts';
import type { SqlColumn, Syntax } from '../dialect.ts';
import { rawText } from '../rows.ts';

export interface TableField extends SqlColumn {
  readonly name: string;
  /** The name in snake case. */
  readonly words: string;
  readonly type: string;
  readonly isGenerated: boolean;
  /** Its default and its enum labels. */
  readonly choices: readonly string[];
}

export interface TableIndex {
  readonly name: string;
  /** Undefined stands for an expression. */
  readonly fields: (TableField | undefined)[];
  readonly isUnique: boolean;
  readonly predicate: string | null;
}

export interface TableShape {
  /** With its schema, unless that is the default. */
  readonly name: Text;
  /** The name without its schema, in snake case. */
  readonly words: string;
  readonly sql: string;
  readonly fields: TableField[];
  readonly indexes: TableIndex[];
  readonly isReadable: boolean;
}

export function snakeWords(name: string): string {
  return name
    .replace(/(?<=[a-z])(?=[A-Z])|[^\p{L}\d]+/gu, '_')
    .replace(/_$/, '')
    .toLowerCase();
}

export function quotedWords(sql: string): readonly string[] {
  return [...sql.matchAll(/'([^']*)'/g)].map(([, word = '']) => word);
}

export async function readShapes(
  context: SqlContext,
  only?: string,
): Promise<readonly TableShape[]> {
  const { syntax, search } = context.dialect;
  const { columns, indexes } = await search.readCatalogue(context, only);
  const tableOf = ([schema, table]: Row): string => `${schema ?? ''}\0${table ?? ''}`;
  const indexesOf = groupBy(indexes, tableOf);
  return [...groupBy(columns, tableOf)].map(([id, rows]) => {
    const [schema = '', name = ''] = id.split('\0');
    const fields = rows.map((row) => toField(row, syntax));
    return {
      name: stringToText(schema === context.database.schema ? name : `${schema}.${name}`),
      words: snakeWords(name),
      sql: `${syntax.quote(schema)}.${syntax.quote(name)}`,
      fields,
      indexes: [...groupBy(indexesOf.get(id) ?? [], (row) => row[2] ?? '')].map(
        ([index, parts]) => ({
          name: index,
          fields: parts.map((part) => fields.find((one) => one.name === part[3])),
          isUnique: parts.every((part) => part[4] === 'YES'),
          predicate: parts.at(0)?.[5] ?? null,
        }),
      ),
      isReadable: rows.every((row) => row[6] !== 'YES'),
    };
  });
}

function toField(row: Row, syntax: Syntax): TableField {
  const [name, type] = [String(row[2]), String(row[3])];
  return {
    name,
    type,
    words: snakeWords(name),
    sql: syntax.quote(name),
    kind: syntax.kindOf(type),
    nullable: row[4] === 'YES',
    isGenerated: row[5] === 'YES',
    choices: quotedWords(row[7] ?? ''),
  };
}

/** Accepts the name with or without the default schema. */
export async function shapeNamed(
  context: SqlContext,
  table: string,
): Promise<TableShape | undefined> {
  const raw = rawText(table);
  if (raw.includes('\0')) return undefined;
  const shapes = await readShapes(context, raw.slice(raw.indexOf('.') + 1));
  return shapes.find(
    ({ name }) => table === name || table === `${context.database.schema}.${name}`,
  );
}

/** The primary key, or else a unique index of required columns. */
export function uniqueKeyOf({ indexes }: TableShape): readonly TableField[] | undefined {
  return indexes
    .find(
      ({ isUnique, predicate, fields }) =>
        isUnique && predicate === null && fields.every((one) => one?.nullable === false),
    )
    ?.fields.flatMap((one) => one ?? []);
}

/** Like `Syntax.text`, but a MySQL bit is read as a number. */
export function fieldText(syntax: Syntax, field: TableField): string {
  return syntax.text(
    field.type === 'bit' && field.kind === 'number'
      ? { ...field, sql: `(${field.sql} + 0)` }
      : field,
  );
}

/** The inverse of `fieldText`. */
export function fieldValue(syntax: Syntax, field: TableField, text: string | null): string {
  if (text === null) return 'NULL';
  return field.kind === 'number' && /^-?\d+$/.test(text) ? text : syntax.value(field, text);
}
