/** Finds the string literals that SQL stores in a secret column, or compares with one. */
import { isSecretCell, looksRandom, namesSecret } from '../secret-values.ts';
import { flattened, splitAt, tokenize, wordAt, type SqlToken, type SqlTokens } from './tokens.ts';

/** The group is the content of a literal. A comment and a `${parameter}` have none. */
const opaque = /--[^\n]*|\/\*.*?(?:\*\/|$)|\$\{[^{}]*\}|'([^'\\]*(?:(?:\\.|'')[^'\\]*)*)'/gs;
const comparison = /^(?:=|<>|!=|:=|i?like|in|by)$/;
const endOfValue = /^(?:,|and|or|where|then|else|end|from|returning|order|limit|on)$/;

/** Pairs a column with tokens that give it a value. */
type Assignment = readonly [column: string, value: SqlTokens];
type LiteralOf = (token: SqlToken) => string | undefined;

/** @returns their contents, as they are written */
export function secretLiterals(sql: string): readonly string[] {
  if (!namesSecret(sql) && !/identified/i.test(sql)) return [];
  const literals: string[] = [];
  const code = sql.replace(opaque, (_, content?: string) =>
    content === undefined ? ' ' : ` ?${literals.push(content) - 1} `,
  );
  const literalOf: LiteralOf = ({ word }) =>
    /^\?\d/.test(word) ? literals[Number(word.slice(1))] : undefined;
  const tables = new Map<string, readonly string[]>();
  return tokenize(code).statements.flatMap((tokens) => {
    const source = tokens
      .slice(0, 100)
      .map(({ text }) => text)
      .join(' ');
    return [...insertedValues(tokens, tables), ...comparedValues(tokens, literalOf)].flatMap(
      ([column, value]) =>
        flattened(value)
          .flatMap((token) => literalOf(token) ?? [])
          .filter((literal) => isSecretCell(column, literal, source)),
    );
  });
}

/** @param tables the columns of each table that the script has created so far */
function insertedValues(
  tokens: SqlTokens,
  tables: Map<string, readonly string[]>,
): readonly Assignment[] {
  const nameAt = tokens.findIndex(
    (_, at) =>
      /^(?:table|exists|into)$/.test(wordAt(tokens, at - 1)) && wordAt(tokens, at) !== 'if',
  );
  const table = tokens[nameAt]?.text.toLowerCase() ?? '';
  const list = tokens[nameAt + 1]?.items;
  const listed = list && splitAt(list, ',').map(([name]) => name?.text ?? '');
  if (wordAt(tokens, 0) === 'create' && listed) tables.set(table, listed);
  const columns = listed ?? tables.get(table) ?? [];
  const valuesAt = tokens.findIndex(({ word }) => word === 'values' || word === 'select');
  if (valuesAt === -1 || !columns.some(namesSecret)) return [];
  const rest = tokens.slice(valuesAt + 1);
  const rows = wordAt(tokens, valuesAt) === 'select' ? [rest] : rest.map(({ items = [] }) => items);
  return rows.flatMap((row) =>
    splitAt(row, ',').map((value, at): Assignment => [columns[at] ?? '', value]),
  );
}

function comparedValues(tokens: SqlTokens, literalOf: LiteralOf): readonly Assignment[] {
  return tokens.flatMap((token, at) => {
    if (token.items) return comparedValues(token.items, literalOf);
    if (literalOf(token) !== undefined) return afterLiteral(tokens.slice(at, at + 3), literalOf);
    const column = token.word === 'identified' ? 'password' : token.text;
    return namesSecret(column) ? [[column, operandOf(tokens.slice(at + 1))] as const] : [];
  });
}

/** `'x' = password`, or the name of a JSON field or a setting and then its value. */
function afterLiteral(
  [token, next, second]: SqlTokens,
  literalOf: LiteralOf,
): readonly Assignment[] {
  if (token === undefined || next === undefined || second === undefined) return [];
  const [name = '', value] = [literalOf(token), literalOf(second)];
  if (value === undefined) return comparison.test(next.word) ? [[second.text, [token]]] : [];
  const isField = /^[\w.${}]+$/.test(name) && /^[,=]$/.test(next.word);
  return isField && looksRandom(value) ? [[name, [second]]] : [];
}

/** @param rest what follows a column, or a keyword such as PASSWORD */
function operandOf(rest: SqlTokens): SqlTokens {
  if (wordAt(rest, 0).startsWith('?')) return rest.slice(0, 1);
  if (!comparison.test(wordAt(rest, 0))) return [];
  const end = rest.findIndex(({ word }) => endOfValue.test(word));
  const value = rest.slice(1, end === -1 ? undefined : end);
  return value.filter(({ items = [] }) => wordAt(items, 0) !== 'select');
}
