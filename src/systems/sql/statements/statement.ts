/** Turns an SQL statement into a name without values. Trial IDs are digests of these names. */
import { readStructure } from '../../../base/domain/sql/reader.ts';
import { tokenize } from '../../../base/domain/sql/tokens.ts';
import { isHarmlessFunction, isWritten, type Operand } from './statement-facts.ts';
import { stringToText } from '../../../base/domain/text.ts';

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
export const cutMark = '; …';

/** Decodes as much of a statement as is normalized, and enough to show that there is more. */
export function statementText(bytes: Buffer): string {
  const maxBytesPerChar = 4;
  return bytes.toString('utf8', 0, maxBytesPerChar * maxChars);
}

export type TokenSyntax = keyof typeof tokens;

/** Replaces each literal and `?` with `?0`, `?1` and so on, and removes the comments that are not executed. */
export function withNumberedValues(
  sql: string,
  syntax: TokenSyntax,
): { readonly text: string; readonly values: readonly Operand[] } {
  const values: Operand[] = [];
  let parameters = 0;
  const valueOf = (token: string): Operand => {
    if (token === '?') return parameters++;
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
  return stringToText(sql.length > maxChars ? text + cutMark : text);
}

const controlVerb =
  /^(?:begin|start|commit|end|rollback|savepoint|release|set|reset|discard|deallocate|lock|unlock|use)$/;

/**
 * Whether the normalized text that a server reports for a session affects at most its transaction, locks or
 * settings. The server may have cut it off.
 */
export function isTransactional(text: string): boolean {
  const query = text.replace(/^declare \S+ [a-z ]*?cursor (?:with(?:out)? hold )?for /i, '');
  // The digits in the name of a function may have been replaced.
  const { statements } = tokenize(query.replace(/(?<=[\p{L}\d])[*?](?= ?\()/gu, '_*'));
  return (
    statements.length > 0 &&
    statements.every((tokens) => {
      const { verb, tables, calls, storesResult } = readStructure(tokens);
      if (!/^(?:select|show|values|table)$/.test(verb)) return controlVerb.test(verb);
      const isHarmless = calls.every(
        ({ text: name, qualifier = 'pg_catalog' }) =>
          qualifier === 'pg_catalog' && isHarmlessFunction(name.toLowerCase()),
      );
      return isHarmless && !storesResult && !tables.some(isWritten);
    })
  );
}
