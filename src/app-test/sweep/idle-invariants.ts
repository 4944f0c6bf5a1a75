/** Finds the SQL invariants that may hold whatever the program does. */
import { listOf } from '../../base/domain/amount.ts';
import { namesInSql } from '../../base/domain/sql/tokens.ts';
import type { Invariant } from '../file/schema.ts';
import type { Exchange } from '../traffic/trace.ts';
import { isDataWrite } from '../traffic/transactions.ts';

/**
 * A view, a trigger or a write that only a race causes can still violate one, so this is only a gap.
 * @param faultFree the requests of the runs without a fault
 */
export function idleInvariants(
  invariants: readonly Invariant[],
  faultFree: readonly Exchange[],
): readonly string[] {
  return invariants.flatMap(({ sql }) => {
    const tables = sql && writtenTables(faultFree.filter(({ channel }) => channel === sql.on));
    if (sql === undefined || tables === undefined) return [];
    const names = namesInSql(sql.query ?? '');
    if (tables.some((table) => names.has(table))) return [];
    const reason =
      tables.length === 0
        ? `the program wrote nothing to "${sql.on}" without a fault`
        : `its query names none of the tables that the program wrote (${listOf(tables)})`;
    return `${sql.name} may be unable to fail, because ${reason}.`;
  });
}

/** @returns undefined if a request may write tables that it does not name */
function writtenTables(exchanges: readonly Exchange[]): readonly string[] | undefined {
  const accesses = exchanges.filter(isDataWrite).map(({ request }) => request.access);
  if (accesses.some((access) => access?.opaque !== false)) return undefined;
  return [...new Set(accesses.flatMap((access) => access?.writes.map(({ name }) => name) ?? []))];
}
