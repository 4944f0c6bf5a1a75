/** Reads and writes the comment of a PostgreSQL table. */
import { ownTableComment, type TableMarks } from '../../app/own-tables.ts';
import { statementsOf } from '../app/run-script.ts';
import { escapeLiteral } from '../client/connection.ts';

export const tableMarks: TableMarks = {
  statementsOf,
  commentQuery: (table) => `SELECT obj_description(oid, 'pg_class') AS comment
    FROM pg_class WHERE oid = to_regclass(${escapeLiteral(table)})`,
  markStatement: (table) => `COMMENT ON TABLE ${table} IS '${ownTableComment}'`,
  // Without CASCADE, it fails if an object of another user depends on a table.
  dropStatement: (tables) => `DROP TABLE ${tables.join(', ')}`,
};
