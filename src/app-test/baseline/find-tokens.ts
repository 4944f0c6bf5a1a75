/** Finds the fencing tokens in the data by how the work uses them. Their values depend on the number of grants. */
import type { DataState, StateTable } from '../engine/data-state.ts';
import { isDataWrite, namesOf, type Exchange } from '../traffic/trace.ts';
import { objectOf } from '../verdict/tables.ts';

interface Statement {
  readonly table: string;
  readonly columns: readonly string[];
  /** Without quotes, before and after its first WHERE. */
  readonly assignments: string;
  readonly conditions: string;
  readonly acquires: boolean;
}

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
  const statements = work.filter(isDataWrite).flatMap(statementsOf);
  const tokens = statements.flatMap(({ table, columns, assignments, conditions, acquires }, at) =>
    columns.flatMap((column) => {
      const has = (pattern: string, text: string): boolean =>
        new RegExp(pattern.replaceAll('COLUMN', String.raw`(?:\w+\.)?\b${column}\b`), 'i').test(
          text,
        );
      const stored = tables.find(({ name }) => objectOf(name) === table);
      if (stored === undefined) return [];
      const values = stored.rows
        .flatMap((row) => row[column] ?? [])
        .filter((one) => /^[1-9]\d*$/.test(one));
      // A limit, as in `used <= max_uses` or `used <= 5`, is not the value that the holder has drawn.
      const drawn = String.raw`'?(?:[$?:@%]|(?:${values.join('|') || '1'})\b)`;
      const guardsLater = statements
        .slice(at + 1)
        .some((later) => has(String.raw`COLUMN\s*(?:<=?|=)\s*${drawn}`, later.conditions));
      const name = `${stored.name}.${column}`;
      const isRaised = has(String.raw`COLUMN\s*=\s*COLUMN\s*\+\s*1\b`, assignments);
      if (isRaised && (guardsLater || acquires)) return name;
      if (!guardsLater && !has(String.raw`COLUMN\s*<|>=?\s*COLUMN`, conditions)) return [];
      const counter = counters.find((one) => one !== stored && hasAny(one, values));
      return counter === undefined ? [] : withCounter(name, counter);
    }),
  );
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
function withCounter(token: string, { name, isLock, mayBeData }: StateTable): readonly string[] {
  return isLock === true && mayBeData !== true ? [token] : [token, name];
}

function statementsOf({ request, lockEffect }: Exchange): readonly Statement[] {
  const text = (request.statements ?? []).join(';').replaceAll(/["`]/g, '');
  const [assignments = '', ...conditions] = text.split(/\bWHERE\b/i);
  return (request.sql === undefined ? [] : (request.access?.writes ?? [])).map(
    ({ name, columns = [] }) => ({
      table: name,
      columns: columns.filter((column) => /^\w+$/.test(column)),
      assignments,
      conditions: conditions.join(' '),
      acquires: lockEffect === 'acquire',
    }),
  );
}

function hasAny({ rows }: StateTable, values: readonly string[]): boolean {
  return rows.some((row) => Object.values(row).some((value) => values.includes(value ?? '')));
}
