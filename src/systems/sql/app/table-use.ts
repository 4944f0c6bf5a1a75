/** Separates the statements for the lock from those for business data in the same database. */
import type { TableUse } from '../../../app-test/services.ts';
import { columnNames, type LeaseTable } from '../backend/tables.ts';
import { normalizeStatement } from '../statement.ts';

const writtenTable =
  /\b(?:(?<!(?:for|key|do|then) )update|into|delete from) (?:only |ignore )?(?:[^ .(]+\.)?([^ (;]+)/g;
const assignedColumn = /(?:\bset |, ?)(?:\w+\.)?(\w+) ?=/g;

/** @param statement normalized */
export function tableUse(statement: string, tables: readonly LeaseTable[]): TableUse {
  const text = statement.toLowerCase().replace(/["`]/g, '');
  const all = (pattern: RegExp): string[] =>
    [...text.matchAll(pattern)].map(([, name = '']) => name);
  const names = tables.map(({ name }) =>
    normalizeStatement(name.toLowerCase().replace(/.*\./, '')),
  );
  const columns = tables.flatMap(({ convention }) => columnNames(convention));
  const isLease = (name: string): boolean => names.includes(name);
  const written = all(writtenTable);
  const writesLease = written.some(isLease);
  return {
    namesLease: text.split(/[ .,;()]/).some(isLease),
    writesLease,
    // A job table has its lease and its business data in one row.
    business:
      !writesLease ||
      !written.every(isLease) ||
      all(assignedColumn).some((column) => !columns.includes(column)),
    changesSchema: /(?:^|; ?)(?:create|alter|drop|rename) /.test(text),
  };
}
