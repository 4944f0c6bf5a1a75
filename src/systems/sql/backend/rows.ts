/** Reads the rows of a lease table: all of them in pages, or one by its lock name. */
import { textToBytes, type Text } from '../../../base/domain/text.ts';
import { Rejected } from '../client/connection.ts';
import type { Reader, SqlColumn } from './dialect.ts';
import {
  hasKey,
  isAfter,
  isClaimed,
  parseRow,
  selectRows,
  type LeaseRow,
} from './row-statements.ts';
import type { LeaseTable } from './tables.ts';

/** Bounds the statements for a name with many slashes. */
const maxKeyCandidates = 200;
export const maxMigrationRows = 1000;

export async function readRows(
  { connection, signal }: Pick<Reader, 'connection' | 'signal'>,
  table: LeaseTable,
  condition: string,
  limit: number,
  texts: readonly SqlColumn[] = [],
): Promise<readonly LeaseRow[]> {
  const rows = await connection.read(selectRows(table, condition, limit, texts), signal);
  if (texts.length === 0) return rows.map(parseRow);
  return rows.map((row) => ({
    ...parseRow(row.slice(0, -texts.length)),
    texts: row.slice(-texts.length).filter((value) => value !== null),
  }));
}

/** Each page is one short statement, so a listing holds no transaction open. */
export async function* rowPages(
  reader: Reader,
  table: LeaseTable,
  pageRows: number,
  texts: readonly SqlColumn[],
): AsyncGenerator<readonly LeaseRow[]> {
  let after: readonly string[] | undefined;
  do {
    const only = table.description.queue === true ? ` AND ${isClaimed(table)}` : '';
    const rows = await readRows(reader, table, isAfter(table, after) + only, pageRows, texts);
    after = rows[pageRows - 1]?.key;
    yield rows;
  } while (after !== undefined);
}

export function migrationRows(
  reader: Reader,
  table: LeaseTable,
  texts: readonly SqlColumn[] = [],
): Promise<readonly LeaseRow[]> {
  return readRows(reader, table, isAfter(table, undefined), maxMigrationRows, texts);
}

/** More than one row means that the name is ambiguous. */
export async function rowsNamed(
  reader: Reader,
  table: LeaseTable,
  name: Text,
): Promise<readonly LeaseRow[]> {
  if (!name.startsWith(table.prefix)) return [];
  return readByKey(rawText(name.slice(table.prefix.length)), table.keys.length, (key) =>
    readRows(reader, table, hasKey(table, key), 2),
  );
}

/** @param joined the values of `count` key columns, with slashes between them */
export async function readByKey<R extends Pick<LeaseRow, 'key'>>(
  joined: string,
  count: number,
  read: (key: readonly string[]) => Promise<readonly R[]>,
): Promise<readonly R[]> {
  if (joined.includes('\0')) return [];
  const rows: R[] = [];
  for (const key of splits(joined, count).slice(0, maxKeyCandidates)) {
    try {
      rows.push(...(await read(key)));
    } catch (error) {
      if (!(error instanceof Rejected && error.kind === 'invalid-value')) throw error;
    }
  }
  // MySQL compares 'abc' as equal to the number 0.
  return rows.filter(({ key }) => key.join('/').toLowerCase() === joined.toLowerCase());
}

export function isNameOf(table: LeaseTable, name: Text): boolean {
  return table.name.toLowerCase() === name.toLowerCase();
}

export function rawText(escaped: string): string {
  return Buffer.from(textToBytes(escaped)).toString();
}

/** Every way to divide a name at slashes into the values of `count` key columns. */
function splits(name: string, count: number): readonly (readonly string[])[] {
  if (count <= 1) return [[name]];
  return [...name.matchAll(/\//g)].flatMap(({ index }) =>
    splits(name.slice(index + 1), count - 1).map((rest) => [name.slice(0, index), ...rest]),
  );
}
