/** Turns an SQL statement into a name without values, and classifies it. */
import { stringToText } from '../../domain/text.ts';

/** Each pattern also matches an unterminated token, so a truncated literal is still removed. */
const postgresTokens = new RegExp(
  [
    String.raw`(?<comment>--[^\n]*|/\*.*?(?:\*/|$))`,
    String.raw`\bE'(?:\\.?|''|[^'\\])*(?:'|$)`,
    String.raw`(?:'[^']*(?:'|$))+`,
    String.raw`\$(?<tag>(?:[a-z_]\w*)?)\$.*?(?:\$\k<tag>\$|$)`,
    String.raw`\b(?:true|false)\b`,
    String.raw`(?<name>"[^"]*"|[a-z_][\w$]*)`,
    String.raw`\$?\d[\w.]*`,
  ].join('|'),
  'gis',
);

/**
 * Has the same groups. Double quotes enclose a string, and backticks (\x60) a name. The server runs
 * the content of a comment that begins with `/*!`, so only its delimiters count as comments.
 */
function mysqlTokens(escapeAlternative: string): RegExp {
  return new RegExp(
    [
      String.raw`(?<comment>(?:#|--(?=\s))[^\n]*|/\*M?!\d*|\*/(?!\*.*?\*/)|/\*.*?(?:\*/|$))`,
      String.raw`(?:(?<tag>['"])(?:${escapeAlternative}(?!\k<tag>).)*(?:\k<tag>|$))+`,
      String.raw`\b(?:true|false)\b`,
      String.raw`(?<name>\x60[^\x60]*\x60|[a-z_][\w$]*)`,
      String.raw`\d[\w.]*`,
    ].join('|'),
    'gis',
  );
}

const tokens = {
  postgres: postgresTokens,
  mysql: mysqlTokens(String.raw`\\.|`),
  mysqlWithoutEscapes: mysqlTokens(''),
};

/** A driver numbers the cursors of a connection. Each is named as the first. */
const cursorCounter =
  /\b((?:DECLARE|CLOSE|(?:FETCH|MOVE)(?: [\w?]+){0,2} (?:FROM|IN)) "?[\w*]*_)\d+\b/gi;

/** Longer statements are named by their beginning, and count as writes. */
const maxChars = 20_000;

/** Decodes as much of a statement as is normalized, and enough to show that there is more. */
export function statementText(bytes: Buffer): string {
  const maxBytesPerChar = 4;
  return bytes.toString('utf8', 0, maxBytesPerChar * maxChars);
}

export type TokenSyntax = keyof typeof tokens;

/** Replaces each literal with `?`, and removes the comments that the server does not execute. */
export function withoutLiterals(sql: string, syntax: TokenSyntax): string {
  return sql.replace(tokens[syntax], (_token, comment?: string, _tag?: string, name?: string) =>
    comment === undefined ? (name ?? '?') : ' ',
  );
}

/** Replaces each literal and parameter with `?0`, `?1` and so on, and returns their values. */
export function withNumberedValues(
  sql: string,
  syntax: TokenSyntax,
  parameters: readonly (string | undefined)[],
): { readonly text: string; readonly values: readonly (string | undefined)[] } {
  const values: (string | undefined)[] = [];
  const unused = syntax === 'postgres' ? [] : [...parameters];
  const valueOf = (token: string): string | undefined => {
    if (/^\$\d+$/.test(token)) return parameters[Number(token.slice(1)) - 1];
    if (token === '?') return unused.shift();
    return /^(?:\d+|(['"])[^'"\\]*\1)$/.test(token) ? token.replace(/['"]/g, '') : undefined;
  };
  const text = sql.replace(
    new RegExp(String.raw`${tokens[syntax].source}|\?`, 'gis'),
    (token, comment?: string, _tag?: string, name?: string) =>
      comment === undefined ? (name ?? `?${values.push(valueOf(token)) - 1}`) : ' ',
  );
  return { text, values };
}

/**
 * `UPDATE t SET n = 5 WHERE id IN ($1, $2)` becomes `UPDATE t SET n = ? WHERE id IN (?)`. MySQL's
 * executable comments are kept only if there is nothing else.
 */
export function normalizeStatement(sql: string, syntax: TokenSyntax = 'postgres'): string {
  return normalize(sql, syntax, false) || normalize(sql, syntax, true);
}

/** A normalized statement with everything that MySQL may execute. */
export function withExecutableComments(sql: string, syntax: TokenSyntax): string {
  return normalize(sql, syntax, true);
}

function normalize(sql: string, syntax: TokenSyntax, keepsExecutable: boolean): string {
  const text = sql
    .slice(0, maxChars)
    .replace(tokens[syntax], (_token, comment?: string, _tag?: string, name?: string) => {
      if (comment === undefined)
        return name?.replace(/(?=[a-f-]*\d)[\da-f-]{8,}|\d{4,}/gi, '*') ?? '?';
      return /^(?:\/\*M?!\d*|\*\/)$/.test(comment) && !keepsExecutable ? comment : ' ';
    })
    .replace(/\/\*M?!.*?(?:\*\/|$)/gs, ' ')
    .replace(/\s+/g, ' ')
    .replace(/\b(SAVEPOINT|DEALLOCATE) [^ ;]+/gi, '$1 ?')
    .replace(cursorCounter, (_, name: string) => `${name}1`)
    .replace(/([=(,] ?)-\?/g, '$1?')
    .replace(/\?(?: ?, ?\?)+/g, '?')
    .replace(/\(\?\)(?: ?, ?\(\?\))+/g, '(?)')
    .replace(/^ |[ ;]+$/g, '');
  return stringToText(sql.length > maxChars ? `${text}; …` : text);
}

/** What precedes a parenthesis and changes nothing, for a statement of which only the text is known. */
const harmlessCall =
  /^(?:select|from|join|where|and|or|not|in|on|as|any|all|exists|over|using|cast|count|sum|min|max|avg|coalesce|now|version|pg_sleep|sleep|loread|lo_tell(?:64)?|lo_lseek(?:64)?|lo_close|ifnull|database|utc_timestamp|unix_timestamp|clock_timestamp)$/i;

/** The facts name a function without its schema, and may miss one with other characters. */
const plainName = /^"?[a-z_]\w*"?$/i;

/**
 * Whether a normalized statement certainly changes nothing. An unknown function may write.
 * @param callsOnlyPure from the facts of the statement
 */
export function isReadOnly(statement: string, callsOnlyPure = false): boolean {
  const query = statement.replace(/^declare \S+ [a-z ]*?cursor (?:with(?:out)? hold )?for /i, '');
  if (!/^[( ]*(?:select|show|values|table|with)\b/i.test(query)) return false;
  if (/;|\b(?:insert|update|delete|merge|into|share)\b/i.test(statement)) return false;
  return callsIn(statement).every((name) => (callsOnlyPure ? plainName : harmlessCall).test(name));
}

/**
 * The word before each opening parenthesis, with its schema unless that is `pg_catalog`. A name may
 * contain any character but an operator, including the `*` and `?` that replace its digits.
 */
export function callsIn(statement: string): readonly string[] {
  return statement
    .replace(/ ?\. ?/g, '.')
    .split('(')
    .slice(0, -1)
    .map(
      (before) =>
        before
          .replace(/ [*?] $/, ',')
          .trimEnd()
          .split(/[\s),;:=<>+/|%&^~![\]-]/)
          .at(-1) ?? '',
    )
    .filter((name) => name !== '')
    .map((name) => name.replace(/^pg_catalog\./i, ''));
}

/** Whether a normalized statement begins by committing or rolling back the whole transaction. */
export function endsTransaction(statement: string): boolean {
  return /^(?:commit|end|rollback|abort|prepare transaction)\b(?![^;]*\b(?:to|prepared)\b)/i.test(
    statement,
  );
}

/** Whether a normalized statement affects at most its transaction, locks or session. */
export function isTransactional(statement: string, callsOnlyPure = false): boolean {
  const control =
    /^(?:begin|start|commit|end|rollback|savepoint|release|set|reset|discard|deallocate|lock|unlock|use)\b/i;
  return statement
    .split(/; ?/)
    .every(
      (one) =>
        control.test(one) ||
        isReadOnly(
          one.replace(/ for (?:no key |key )?(?:update|share)\b| lock in share mode/gi, ''),
          callsOnlyPure,
        ),
    );
}

/** Whether a connection may keep one snapshot for a transaction, once it has sent this normalized statement. */
export function keepsSnapshotAfter(statement: string, before: boolean): boolean {
  const setsLevel = /^(?:begin|start|set)\b[^;]*isolation/i.test(statement);
  return setsLevel ? !/read (?:un)?committed/i.test(statement) : before;
}
