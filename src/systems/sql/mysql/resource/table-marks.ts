/** Reads and writes the comment of a MySQL or MariaDB table. */
import { ownTableComment, type TableMarks } from '../../app/own-tables.ts';
import { statementsOf } from '../app/run-script.ts';
import { syntax } from '../backend/syntax.ts';

export const tableMarks: TableMarks = {
  statementsOf,
  commentQuery(table) {
    const parts = table.match(/`[^`]+`|"[^"]+"|[^.]+/g) ?? [];
    const [name, schema = 'DATABASE()'] = parts
      .map((part) => syntax.literal(part.replaceAll(/^[`"]|[`"]$/g, '')))
      .reverse();
    return `SELECT TABLE_COMMENT AS comment FROM information_schema.TABLES
      WHERE TABLE_SCHEMA = ${schema} AND TABLE_NAME = ${name ?? 'NULL'}`;
  },
  markStatement: (table) => `ALTER TABLE ${table} COMMENT '${ownTableComment}'`,
  // MariaDB drops them one by one, and a later table can refer to an earlier one.
  dropStatement: (tables) => `DROP TABLE ${[...tables].reverse().join(', ')}`,
};
