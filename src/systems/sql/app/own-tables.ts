/**
 * Lets `setup` run again on the user's database without a DROP TABLE, which could hit a table of the
 * user. A table that `setup` creates gets a comment, and only a table with that comment is dropped.
 */
import type { SqlAccess } from '../../../chaos/services/services.ts';
import { statementTimeoutMs, type WorkDatabase } from '../../../chaos/services/work-database.ts';
import { TargetError } from '../../../base/domain/errors.ts';
import { timeoutSignal } from '../../../base/domain/waiting.ts';
import type { Statement } from './script.ts';

export const ownTableComment = 'Created by fencepost run, which replaces it';

/** A table is named as in the script, with any quotes and schema. */
export interface TableMarks {
  readonly statementsOf: (script: string) => Iterable<Statement>;
  /** Returns one row with `comment`, or none if there is no such table. */
  readonly commentQuery: (table: string) => string;
  readonly markStatement: (table: string) => string;
  readonly dropStatement: (tables: readonly string[]) => string;
}

const namePart = String.raw`(?:"[^"]+"|\x60[^\x60]+\x60|[\p{L}\d_$]+)`;
/** With IF NOT EXISTS, the script itself decides what happens to an existing table. */
const createTable = new RegExp(
  String.raw`^create\s+(?:unlogged\s+)?table\s+(?!if\s)(${namePart}(?:\.${namePart})?)`,
  'iu',
);

export function ownTables(
  sql: Pick<SqlAccess, 'query' | 'execute'>,
  marks: TableMarks,
): WorkDatabase['withoutOwnTables'] {
  /** @returns undefined if the table does not exist */
  const commentOf = async (table: string): Promise<string | undefined> => {
    const [row] = await sql.query(marks.commentQuery(table));
    return row && (row['comment'] ?? '');
  };
  return async (scripts, runScripts) => {
    const own: string[] = [];
    const absent: string[] = [];
    for (const table of createdTables(scripts, marks)) {
      const comment = await commentOf(table);
      if (comment === ownTableComment) own.push(table);
      else if (comment === undefined) absent.push(table);
    }
    if (own.length > 0)
      await sql.execute(marks.dropStatement(own), timeoutSignal(statementTimeoutMs));
    try {
      await runScripts();
    } finally {
      // A script that failed or was interrupted may have created some of them.
      const created: string[] = [];
      for (const table of [...own, ...absent])
        if ((await commentOf(table)) !== undefined) created.push(table);
      if (created.length > 0)
        await sql.execute(
          created.map(marks.markStatement).join(';\n'),
          timeoutSignal(statementTimeoutMs),
        );
    }
  };
}

/** Empty if the scripts drop tables themselves, or choose where a name is looked up. */
function createdTables(scripts: readonly string[], { statementsOf }: TableMarks): string[] {
  if (scripts.some((script) => managesTables.test(script))) return [];
  try {
    const statements = scripts.flatMap((script) => [...statementsOf(script)]);
    if (statements.some(({ database }) => database !== undefined)) return [];
    return statements.flatMap(({ text }) => createTable.exec(text)?.[1] ?? []);
  } catch (error) {
    // The script reports this when it runs.
    if (error instanceof TargetError) return [];
    throw error;
  }
}

const managesTables = /^(?!\s*--).*\b(?:drop\s+(?:table|schema|owned)|search_path)\b/im;
