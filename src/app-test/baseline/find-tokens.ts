/** Guesses the fencing tokens in the data by how the work uses them. Their values depend on the number of grants. */
import { isSurelyLock } from '../record/result.ts';
import type { DataState, StateTable } from '../engine/data-state.ts';
import { namesOf, type Exchange } from '../traffic/trace.ts';
import { columnWrites } from './token-statements.ts';

/**
 * A write must be conditional on a token. The work also raises it by 1 before that write, or
 * stores the value of a counter in it. A column that the acquire raises by 1, such as a job's attempts, needs no such write.
 * @param work the requests of one instance that ran alone @param state what it left
 * @returns each as `TABLE.COLUMN`, and the keys of the counters
 */
export function findTokens(work: readonly Exchange[], state: DataState | undefined): string[] {
  const tables = [...(state?.values() ?? [])];
  const raised = work
    .filter(({ request }) => request.text.startsWith('INCR '))
    .flatMap(({ request }) => namesOf(request));
  const counters = tables.filter(({ isLock, name }) => isLock === true || raised.includes(name));
  const tokens = columnWrites(work, tables).flatMap((write) => {
    const { table, column, values, isRaised, acquires, hasLimit } = write;
    const name = `${table.name}.${column}`;
    const guardsLater = write.guarded.length > 0;
    if (isRaised && (guardsLater || acquires)) return name;
    if (!guardsLater && !hasLimit) return [];
    const counter = counters.find((one) => one !== table && hasAny(one, values));
    return counter === undefined ? [] : withCounter(name, counter);
  });
  const ofScripts = work.flatMap((one) => tokenOfScript(one, tables, counters));
  return [...new Set([...tokens, ...ofScripts])];
}

/** A script that gets the value of a counter, and cannot read that counter, has no other use for it than to store it. */
function tokenOfScript(
  { request, lockEffect }: Exchange,
  tables: readonly StateTable[],
  counters: readonly StateTable[],
): readonly string[] {
  if (request.condition !== 'hidden' || lockEffect !== undefined) return [];
  const [keys, sent] = [namesOf(request), request.tokens ?? []];
  const counter = counters.find((one) => !keys.includes(one.name) && hasAny(one, sent));
  if (counter === undefined) return [];
  const drawn = sent.filter((value) => /^\d+$/.test(value) && hasAny(counter, [value]));
  const fields = tables
    .filter(({ name }) => keys.includes(name))
    .flatMap(({ name, rows }) =>
      rows
        .flatMap((row) => Object.entries(row))
        .flatMap(([field, value]) => (drawn.includes(value ?? '') ? `${name}.${field}` : [])),
    );
  return fields.length === 1 ? fields.flatMap((field) => withCounter(field, counter)) : [];
}

/** A counter that is known to belong to the lock is never compared. */
function withCounter(token: string, table: StateTable): readonly string[] {
  return isSurelyLock(table) ? [token] : [token, table.name];
}

function hasAny({ rows }: StateTable, values: readonly string[]): boolean {
  return rows.some((row) => Object.values(row).some((value) => values.includes(value ?? '')));
}
