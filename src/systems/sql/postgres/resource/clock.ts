/** Moves the time that the user's statements read. PostgreSQL has no setting for that. */
import type { WorkDatabase } from '../../../../services/work-database.ts';
import type { SqlAccess } from '../../../../services/services.ts';
import { isOwn } from '../app/databases.ts';
import { syntax } from '../app/run-script.ts';

const clockCall = String.raw`(?:pg_catalog\.)?\b(?:(?:now|(?:clock|statement|transaction)_timestamp)\s*\(\s*\)|(?:current_time(?:stamp)?|localtime(?:stamp)?|current_date)\b(?:\s*\(\d\))?)`;
const movableClock = new RegExp(clockCall, 'i');
const otherClock = /'(?:now|today)'|\btimeofday\s*\(/i;
const comparison = /<(?!>)|(?<![-=<>])>|\b(?:between|overlaps|greatest|least)\b/i;

/** A trigger or policy has the name of its table, because that is what a statement mentions. */
const storedCode = `SELECT proname::text AS name, pg_get_functiondef(oid) AS code FROM pg_proc WHERE ${isOwn('oid')} AND prokind IN ('f', 'p')
  UNION ALL SELECT relname, pg_get_ruledef(r.oid) FROM pg_rewrite r JOIN pg_class c ON c.oid = ev_class WHERE ${isOwn('c.oid')}
  UNION ALL SELECT relname, pg_get_triggerdef(t.oid) FROM pg_trigger t JOIN pg_class c ON c.oid = tgrelid WHERE NOT tgisinternal
  UNION ALL SELECT tablename, qual FROM pg_policies`;
const columnDefaults = `SELECT relname AS name, attname, pg_get_expr(adbin, adrelid) AS code FROM pg_attrdef
  JOIN pg_class c ON c.oid = adrelid JOIN pg_attribute ON (attrelid, attnum) = (adrelid, adnum)`;

export function withClockAhead(statement: string, aheadMs: number): string {
  if (aheadMs === 0) return statement;
  return statement.replaceAll(new RegExp(`${syntax.opaque}|${clockCall}`, 'gi'), (token) => {
    const name = /^(?:pg_catalog\.)?(\w{3,})/i.exec(token)?.[1];
    if (name === undefined) return token;
    const moved = `(${token} + interval '${aheadMs / 1000} seconds')${/date/i.test(name) ? '::date' : ''}`;
    // The subquery keeps the name of a result column. CALL does not allow one.
    return /^\s*call\b/i.test(statement) ? moved : `(SELECT ${moved} AS ${name})`;
  });
}

export async function clockOf(
  statements: readonly string[],
  sql: SqlAccess,
): ReturnType<WorkDatabase['clockOf']> {
  const stored = await sql.query(storedCode);
  const reached = new Set(statements);
  for (const text of reached) {
    const words = wordsOf(text);
    for (const { name, code } of stored)
      if (words.has(name?.toLowerCase())) reached.add(code ?? '');
  }
  const decides = (text: string): boolean =>
    otherClock.test(text) ||
    (!statements.includes(text) &&
      movableClock.test(text) &&
      (comparison.test(text) || /\bRETURNS (?:time|interval|bigint)|^CREATE RULE/.test(text)));
  if ([...reached].some(decides) || (await comparesDefault(statements, sql))) return 'fixed';
  return statements.some((text) => movableClock.test(text)) ? 'movable' : 'unused';
}

/** Whether one statement leaves a time to a column's default, and another compares it with the clock. */
async function comparesDefault(statements: readonly string[], sql: SqlAccess): Promise<boolean> {
  const comparing = statements.filter((text) => movableClock.test(text) && comparison.test(text));
  const inserts = statements
    .flatMap((text) => /\binsert\s+into\b[^)]*/i.exec(text) ?? [])
    .map(wordsOf);
  return (await sql.query(columnDefaults)).some(({ name, attname, code }) => {
    const column = attname?.toLowerCase();
    return (
      movableClock.test(code ?? '') &&
      inserts.some((words) => words.has(name?.toLowerCase()) && !words.has(column)) &&
      comparing.some((text) => wordsOf(text).has(column))
    );
  });
}

function wordsOf(text: string): ReadonlySet<string | undefined> {
  return new Set(text.toLowerCase().match(/[\p{L}\w$]+/gu));
}
