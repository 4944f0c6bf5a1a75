/** Separates the statements for the lock from those for business data in the same database. */
import type { TableUse } from '../../../app-test/services.ts';
import { columnNames, type LeaseTable } from '../backend/tables.ts';
import { normalizeStatement } from '../statement.ts';

const writtenTable =
  /\b(?:(?<!(?:for|key|do|then) )update|into|delete from) (?:only |ignore )?(?:[^ .(]+\.)?([^ (;]+)/g;
const sessionLockCall =
  /\b(?:pg_(?:try_)?advisory_(?:xact_)?(?:un)?lock\w*|get_lock|release_lock|release_all_locks) ?\(/;
const assignedColumn = /(?:\bset |, ?)(?:\w+\.)?(\w+) ?=/g;

/** @param statement normalized */
export function tableUse(statement: string, tables: readonly LeaseTable[]): TableUse {
  const text = statement.toLowerCase().replace(/["`]/g, '');
  const all = (pattern: RegExp): string[] =>
    [...text.matchAll(pattern)].map(([, name = '']) => name);
  const names = tables
    .flatMap(({ name, owners }) => [name, owners?.name ?? []].flat())
    .map((name) => normalizeStatement(name.toLowerCase().replace(/.*\./, '')));
  const columns = tables.flatMap(({ convention }) => columnNames(convention));
  const isLease = (name: string): boolean => names.includes(name);
  const written = all(writtenTable);
  const writesLease = written.some(isLease);
  const callsLock = sessionLockCall.test(text);
  return {
    namesLease: text.split(/[ .,;()]/).some(isLease),
    writesLease,
    callsLock,
    // A job table has its lease and its business data in one row.
    business:
      !(writesLease || callsLock) ||
      !written.every(isLease) ||
      all(assignedColumn).some((column) => !columns.includes(column)),
    changesSchema: /(?:^|; ?)(?:create|alter|drop|rename) /.test(text),
  };
}
