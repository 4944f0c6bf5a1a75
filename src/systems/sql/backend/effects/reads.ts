/** The catalog reads and bounded counts from which effects are predicted. None of them writes or locks a row. */
import { mapKnown, valueOf, type Known } from '../../../../base/domain/known.ts';
import { orUnknown, type SqlConnection } from '../../client/connection.ts';
import type { SqlContext } from '../context.ts';
import type { IncomingKey, TableBehavior, QualifiedTable } from './table-behavior.ts';

export const maxCountedRows = 10_000;
const countTimeoutMs = 1000;
/** Spares a bulk release one catalog read for each row. */
const behaviorTtlMs = 1000;
const maxObservedKeys = 5;

interface CachedBehavior {
  readonly behavior: Known<TableBehavior>;
  readonly readAtMs: number;
}

const caches = new WeakMap<SqlConnection, Map<string, CachedBehavior>>();

export async function behaviorOf(
  context: SqlContext,
  { sql }: QualifiedTable,
): Promise<Known<TableBehavior>> {
  const cache = caches.get(context.connection) ?? new Map<string, CachedBehavior>();
  caches.set(context.connection, cache);
  const cached = cache.get(sql);
  if (cached !== undefined && performance.now() - cached.readAtMs < behaviorTtlMs)
    return cached.behavior;
  const behavior = await orUnknown(context.dialect.readBehavior(context, sql));
  cache.set(sql, { behavior, readAtMs: performance.now() });
  return behavior;
}

export function countQuery({ sql }: QualifiedTable, condition: string, limit: number): string {
  return `SELECT COUNT(*) FROM (SELECT 1 FROM ${sql} t WHERE ${condition} LIMIT ${limit}) counted`;
}

export async function countRows(
  { connection, dialect, database, signal }: SqlContext,
  table: QualifiedTable,
  condition: string,
  limit = maxCountedRows,
): Promise<Known<number>> {
  const query = dialect.search.bounded(
    countQuery(table, condition, limit),
    countTimeoutMs,
    database,
  );
  return mapKnown(await orUnknown(connection.readRow(query, signal)), ([count]) => Number(count));
}

/** Selects the rows of the key's child table that refer to the parent rows with this condition. */
export function refersTo(key: IncomingKey, condition: string): string {
  return `(${key.columns.join(', ')}) IN (SELECT ${key.parentColumns.join(', ')} FROM ${key.parentSql} t WHERE ${condition})`;
}

/** For each foreign key, in a fixed order: how many rows refer to the selected row. */
export async function countReferences(
  context: SqlContext,
  table: QualifiedTable,
  condition: string,
): Promise<readonly { readonly child: QualifiedTable; readonly rows: number | undefined }[]> {
  const keys = valueOf(await behaviorOf(context, table))?.keys ?? [];
  const counts = [];
  for (const key of keys.slice(0, maxObservedKeys)) {
    const rows = valueOf(await countRows(context, key.child, refersTo(key, condition)));
    counts.push({ child: key.child, rows });
  }
  return counts;
}
