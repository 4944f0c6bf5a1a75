/** Reads whole rows, and prints their values without secrets. */
import { stringToText, type Text } from '../../../../base/domain/text.ts';
import type { Row } from '../../client/connection.ts';
import type { SqlContext } from '../context.ts';
import type { Syntax } from '../dialect.ts';
import { cellMask } from './cell-mask.ts';
import { cellOf, type Cells } from './marks.ts';
import type { ClaimRoles } from './roles.ts';
import { fieldText, fieldValue, type TableField, type TableShape } from './shapes.ts';

export interface RowImage {
  /** A value with more than `maxCellChars` characters is truncated. */
  readonly cells: Cells;
  /** Of all complete values. */
  readonly digest: string;
}

export const maxCellChars = 4096;
const maxShownChars = 200;

function rowDigest(syntax: Syntax, { fields }: TableShape): string {
  return syntax.digest(fields.map((field) => fieldText(syntax, field)));
}

export function hasDigest(syntax: Syntax, shape: TableShape, digest: string): string {
  return syntax.equals({ sql: rowDigest(syntax, shape), kind: 'text', nullable: false }, digest);
}

export function cellList(
  syntax: Syntax,
  fields: readonly TableField[],
  maxChars = maxCellChars + 1,
): string {
  return fields.map((field) => `LEFT(${fieldText(syntax, field)}, ${maxChars})`).join(', ');
}

export function toCells(fields: readonly TableField[], row: Row): Cells {
  return new Map(fields.map(({ name }, index) => [name, row[index] ?? null]));
}

export function keyCondition(
  syntax: Syntax,
  keys: readonly TableField[],
  values: readonly (string | null)[],
): string {
  const conditions = keys.map(
    (field, index) => `${field.sql} = ${fieldValue(syntax, field, values[index] ?? null)}`,
  );
  return conditions.join(' AND ') || 'TRUE';
}

export async function readImages(
  { connection, dialect: { syntax }, signal }: SqlContext,
  shape: TableShape,
  condition: string,
  limit = 2,
): Promise<readonly RowImage[]> {
  const rows = await connection.read(imageQuery(syntax, shape, condition, limit), signal);
  return rows.map((row) => toImage(shape, row));
}

/** The image is undefined unless exactly one row matches the condition after the write. */
export async function writeAndReadImage(
  context: SqlContext,
  statement: string,
  shape: TableShape,
  condition: string,
): Promise<{ readonly changedRows: number; readonly image: RowImage | undefined }> {
  const query = imageQuery(context.dialect.syntax, shape, condition, 2);
  const { changedRows, rows } = await context.dialect.writeAndRead(context, statement, query);
  const [row, other] = rows;
  return { changedRows, image: other === undefined ? row && toImage(shape, row) : undefined };
}

/** The text of a MySQL FLOAT has only six digits, so it is also read as a DOUBLE. */
function floatFields({ fields }: TableShape): readonly TableField[] {
  return fields.filter(({ type }) => type === 'float');
}

function imageQuery(syntax: Syntax, shape: TableShape, condition: string, limit: number): string {
  const doubles = floatFields(shape).map(({ sql }) => `${sql} + 0e0`);
  const values = [cellList(syntax, shape.fields), ...doubles, rowDigest(syntax, shape)];
  return `SELECT ${values.join(', ')} FROM ${shape.sql} t WHERE ${condition} LIMIT ${limit}`;
}

function toImage(shape: TableShape, row: Row): RowImage {
  const cells = new Map(toCells(shape.fields, row));
  for (const [name, exact] of toCells(floatFields(shape), row.slice(shape.fields.length))) {
    if (Math.fround(Number(cells.get(name))) !== Number(exact)) cells.set(name, exact);
  }
  return { cells, digest: row.at(-1) ?? '' };
}

export function isSecretCell(roles: ClaimRoles, field: TableField, cells: Cells): boolean {
  return cellMask(roles, field, cells) !== undefined;
}

export function shownCell(roles: ClaimRoles, field: TableField, cells: Cells): Text | null {
  const value = cellOf(cells, field);
  if (value === null) return null;
  const mask = cellMask(roles, field, cells);
  if (mask !== undefined) return stringToText(mask);
  return stringToText(value.length > maxShownChars ? `${value.slice(0, maxShownChars)}…` : value);
}

/** Such as `status=running`. */
export function shownPair(roles: ClaimRoles, field: TableField, cells: Cells): Text {
  return `${stringToText(field.name)}=${shownCell(roles, field, cells) ?? 'NULL'}` as Text;
}
