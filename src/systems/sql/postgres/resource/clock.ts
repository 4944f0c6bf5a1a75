/** Moves the time in the text of the user's statements, for a server whose own clock cannot be moved. */
import type { SqlAccess, SqlRow } from '../../../../chaos/services/services.ts';
import { isOwn } from '../app/databases.ts';
import { syntax } from '../app/run-script.ts';

const clockCall = String.raw`(?:pg_catalog\.)?\b(?:(?:now|(?:clock|statement|transaction)_timestamp)\s*\(\s*\)|(?:current_time(?:stamp)?|localtime(?:stamp)?|current_date)\b(?:\s*\(\d\))?)`;
/** Any word that can stand for the current time, however it is quoted or called. */
const clockWord =
  /\b(?:now|today|tomorrow|yesterday|timeofday|uuidv7|(?:clock|statement|transaction)_timestamp|current_(?:time|timestamp|date)|localtime(?:stamp)?|pg_stat_activity)\b|\bage"?\s*\((?![\w\s.]*,)/i;
/** Dynamic SQL and other languages can read anything. */
const unreadableCode =
  /\bEXECUTE\s+(?!FUNCTION|PROCEDURE)|^ LANGUAGE (?!sql|plpgsql|c$|internal)/im;
const triggerStamp = new RegExp(String.raw`\bNEW\."?(\w+)"?\s*:?=\s*${clockCall}\s*;`, 'gi');

/** Code that belongs to a table has its name, because that is what a statement mentions. */
const storedCode = `SELECT proname::text AS name, pg_get_functiondef(oid) AS code, NULL::text AS field FROM pg_proc WHERE ${isOwn('oid')} AND prokind IN ('f', 'p')
  UNION ALL SELECT relname, pg_get_ruledef(r.oid), NULL FROM pg_rewrite r JOIN pg_class c ON c.oid = ev_class WHERE ${isOwn('c.oid')}
  UNION ALL SELECT relname, pg_get_triggerdef(t.oid), NULL FROM pg_trigger t JOIN pg_class c ON c.oid = tgrelid WHERE NOT tgisinternal
  UNION ALL SELECT relname, pg_get_constraintdef(k.oid), NULL FROM pg_constraint k JOIN pg_class c ON c.oid = conrelid WHERE contype IN ('c', 'x')
  UNION ALL SELECT relname, pg_get_indexdef(indexrelid), NULL FROM pg_index JOIN pg_class c ON c.oid = indrelid WHERE indisunique AND ${isOwn('c.oid')}
  UNION ALL SELECT tablename, concat_ws(' ', qual, with_check), NULL FROM pg_policies
  UNION ALL SELECT relname, coalesce(pg_get_expr(adbin, adrelid), typdefault), attname FROM pg_attribute
    JOIN pg_class c ON c.oid = attrelid JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON (attrelid, attnum) = (adrelid, adnum)
    WHERE adbin IS NOT NULL OR typdefault IS NOT NULL`;

/** @param transactionAheadMs as of the start of the transaction, at which `now()` stands still */
export function withClockAhead(
  statement: string,
  aheadMs: number,
  transactionAheadMs = aheadMs,
): string {
  if (aheadMs === 0 && transactionAheadMs === 0) return statement;
  return statement.replaceAll(new RegExp(`${syntax.opaque}|${clockCall}`, 'gi'), (token) => {
    const name = /^(?:pg_catalog\.)?(\w{3,})/i.exec(token)?.[1];
    if (name === undefined) return token;
    const byMs = /^(?:clock|statement)_/i.test(name) ? aheadMs : transactionAheadMs;
    const moved = `(${token} + interval '${byMs / 1000} seconds')${/date/i.test(name) ? '::date' : ''}`;
    // The subquery keeps the name of a result column. CALL does not allow one.
    return /^\s*call\b/i.test(statement) ? moved : `(SELECT ${moved} AS ${name})`;
  });
}

/** A time that is stored in a column counts only if some reachable code names that column. */
export async function findFixedClock(
  statements: readonly string[],
  sql: SqlAccess,
): Promise<string | undefined> {
  const unreached = new Set((await sql.query(storedCode)).flatMap(splitStamps));
  const reached = statements.map((text) => ({
    place: 'a statement',
    code: withoutMovableClocks(text),
  }));
  const words = new Set<string | undefined>();
  for (const { place, code } of reached) {
    if (clockWord.test(code) || unreadableCode.test(code)) return place;
    for (const word of wordsOf(code)) words.add(word);
    // Only these can make a default take effect.
    const usesDefaults = ['insert', 'default'].some((word) => words.has(word));
    for (const one of unreached) {
      if (
        (one.isDefault && !usesDefaults) ||
        [...wordsOf(one.place)].some((word) => !words.has(word))
      )
        continue;
      unreached.delete(one);
      reached.push(one);
    }
  }
  return undefined;
}

interface StoredCode {
  /** It is reachable if each name in this is mentioned. */
  readonly place: string;
  readonly code: string;
  readonly isDefault?: boolean;
}

function splitStamps({ name, code, field }: SqlRow): readonly StoredCode[] {
  const [place, text] = [name ?? '', code ?? ''];
  if (typeof field === 'string')
    return [{ place: `${place}.${field}`, code: text, isDefault: true }];
  return [
    { place, code: text.replaceAll(triggerStamp, '') },
    ...[...text.matchAll(triggerStamp)].map(([stamp, column = '']) => ({
      place: `${place}.${column}`,
      code: stamp,
    })),
  ];
}

/** Also removes comments. */
function withoutMovableClocks(statement: string): string {
  return statement.replaceAll(new RegExp(`${syntax.opaque}|${clockCall}`, 'gi'), (token) =>
    /^(?:\w{3}|--|\/\*)/.test(token) ? ' ' : token,
  );
}

function wordsOf(text: string): ReadonlySet<string | undefined> {
  return new Set(text.toLowerCase().match(/[\p{L}\w$]+/gu));
}
