/** Separates the statements for the lock from those for business data in the same database. */
import type { TableUse } from '../../../chaos/services/services.ts';
import { columnNames } from '../backend/table-fit.ts';
import type { LeaseTable } from '../backend/tables.ts';
import type { WireRequest } from '../../../chaos/proxy/wire.ts';

export function isLeaseTable(name: string, tables: readonly LeaseTable[]): boolean {
  const bare = (table: string): string => table.toLowerCase().replace(/.*\./, '');
  return tables.some((table) =>
    [table.name, table.owners?.name ?? []].flat().map(bare).includes(bare(name)),
  );
}

export function tableUse({ access, sql }: WireRequest, tables: readonly LeaseTable[]): TableUse {
  const { reads = [], writes = [] } = access ?? {};
  const leaseColumns = tables.flatMap(({ convention }) => columnNames(convention));
  const isLease = (name: string): boolean => isLeaseTable(name, tables);
  const writesLease = writes.some(({ name }) => isLease(name));
  const callsLock = sql?.sessionLock !== undefined;
  return {
    namesLease: writesLease || reads.some(isLease),
    writesLease,
    callsLock,
    // A job table has its lease and its business data in one row.
    business:
      !(writesLease || callsLock) ||
      writes.some(
        ({ name, columns = [] }) =>
          !isLease(name) || columns.some((column) => !leaseColumns.includes(column)),
      ),
    changesSchema: sql?.changesSchema === true,
  };
}
