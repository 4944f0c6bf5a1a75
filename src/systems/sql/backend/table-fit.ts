/** Checks that a table has the columns that a convention requires. */
import {
  columnRoles,
  type ColumnRole,
  type SqlConvention,
  type TableDescription,
} from '../conventions/lease-table.ts';
import type { SqlColumn } from './dialect.ts';
import { packageFile } from '../../../base/platform/package-files.ts';

export interface OwnerTable {
  readonly sql: string;
  readonly name: string;
  readonly owner: SqlColumn;
  readonly heartbeat: SqlColumn;
}

export interface CatalogueTable {
  readonly schema: string;
  readonly name: string;
  readonly sql: string;
  readonly columns: Map<string, SqlColumn>;
  readonly owners?: OwnerTable;
}

export function columnNames({ description }: SqlConvention): readonly string[] {
  return [...Object.values(description?.columns ?? {}), ...Object.keys(description?.where ?? {})]
    .flat()
    .flatMap((name) => name?.toLowerCase() ?? []);
}

const timeKinds = ['instant', 'local-time', 'number'] as const;
const allowedKinds: Readonly<Partial<Record<ColumnRole, readonly SqlColumn['kind'][]>>> = {
  held: ['boolean', 'number'],
  expiry: timeKinds,
  acquired: timeKinds,
  heartbeat: timeKinds,
  lease: ['interval', 'number'],
  fence: ['number'],
  version: ['number'],
};

function ownersMisfit(
  table: CatalogueTable,
  { owners, columns }: TableDescription,
): string | undefined {
  if (
    owners === undefined ||
    table.owners !== undefined ||
    !table.columns.has(columns.owner?.toLowerCase() ?? '')
  )
    return undefined;
  return `needs the owners' table ${owners.table} with the columns ${owners.owner} and ${columns.heartbeat ?? ''}, which was not found`;
}

/** Why the convention does not fit the table. */
export function tableMisfit(table: CatalogueTable, convention: SqlConvention): string | undefined {
  return (
    (convention.description && ownersMisfit(table, convention.description)) ??
    columnMisfit(table, convention)
  );
}

function columnMisfit({ columns }: CatalogueTable, convention: SqlConvention): string | undefined {
  const { description } = convention;
  const find = (name = ''): SqlColumn | undefined => columns.get(name.toLowerCase());
  const missing = columnNames(convention).filter((name) => !columns.has(name));
  if (missing.length > 0) return `has no column ${missing.join(', ')}`;
  for (const role of columnRoles) {
    const column = find(description?.columns[role]);
    const allowed =
      role === 'held' && description?.values !== undefined ? undefined : allowedKinds[role];
    if (column !== undefined && allowed?.includes(column.kind) === false) {
      return `has a column ${column.sql} whose type cannot be used as "${role}" (${packageFile('docs/reference/sql.md')} lists the types)`;
    }
  }
  return filterMisfit(description?.where, find);
}

function filterMisfit(
  where: TableDescription['where'],
  find: (name: string) => SqlColumn | undefined,
): string | undefined {
  const [notBoolean] =
    Object.entries(where ?? {}).find(
      ([name, filter]) =>
        typeof filter === 'boolean' && !['boolean', 'number'].includes(find(name)?.kind ?? ''),
    ) ?? [];
  return (
    notBoolean && `has a column ${notBoolean} that is not a boolean: quote its value in "where"`
  );
}
