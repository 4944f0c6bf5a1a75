/** The outline of an SQL statement without literals, in either dialect. It words reports, and decides nothing. */

export interface SqlToken {
  /** Without quotes. */
  readonly text: string;
  /** In lower case, and empty for a quoted name, so that it is no keyword. */
  readonly word: string;
  /** The number of open parentheses around it. */
  readonly depth: number;
}

export interface TableReference {
  readonly name: string;
  readonly alias: string;
  /** The keyword before it, such as `from` or `update`. */
  readonly keyword: string;
  /** The index of the token after its name. */
  readonly end: number;
  readonly depth: number;
}

const tokenPattern = /"[^"]*"|`[^`]*`|\?\d*|[\p{L}_@$][\p{L}\d_$@*]*|::|<>|[<>!]=|\S/gu;
const keywords =
  /^(?:select|set|where|group|order|having|limit|offset|fetch|union|except|intersect|for|lock|values?|default|returning|window|on|using|join|left|right|inner|cross|full|natural|from|lateral)$/;
const modifiers = /^(?:only|ignore|low_priority)$/;

export function sqlTokens(sql: string): readonly SqlToken[] {
  let depth = 0;
  return Array.from(sql.matchAll(tokenPattern), ([token]) => {
    if (token === ')') depth -= 1;
    const isQuoted = /^["`]./.test(token);
    const one = { text: isQuoted ? token.slice(1, -1) : token, depth };
    if (token === '(') depth += 1;
    return { ...one, word: isQuoted ? '' : token.toLowerCase() };
  });
}

export function isSqlName(token: SqlToken | undefined): token is SqlToken {
  return token !== undefined && /^(?:[\p{L}_]|$)/u.test(token.word) && !keywords.test(token.word);
}

/** In the order of the text. A name of a WITH clause counts as a table. */
export function tableReferences(tokens: readonly SqlToken[]): readonly TableReference[] {
  return tokens.flatMap((keyword, at) =>
    precedesTable(tokens, at) ? referencesFrom(tokens, at + 1, keyword) : [],
  );
}

/** The table at `from`, and those that follow it after commas. */
function referencesFrom(
  tokens: readonly SqlToken[],
  from: number,
  keyword: SqlToken,
): readonly TableReference[] {
  const { word, depth } = keyword;
  const wordAt = (at: number): string => tokens[at]?.word ?? '';
  let at = from;
  while (modifiers.test(wordAt(at)) || wordAt(at + 1) === '.') at += wordAt(at + 1) === '.' ? 2 : 1;
  const [table, end] = [tokens[at], at + 1];
  if (!isSqlName(table) || (word !== 'into' && wordAt(end) === '(')) return [];
  const aliasAt = wordAt(end) === 'as' ? end + 1 : end;
  const after = tokens[aliasAt];
  const [alias, next] = isSqlName(after) ? [after, aliasAt + 1] : [table, aliasAt];
  const isList = wordAt(next) === ',' && word !== 'into';
  return [
    { name: table.text, alias: alias.text, keyword: word, end, depth },
    ...(isList ? referencesFrom(tokens, next + 1, keyword) : []),
  ];
}

function precedesTable(tokens: readonly SqlToken[], at: number): boolean {
  const [word, before = ''] = [tokens[at]?.word, tokens[at - 1]?.word];
  if (word === 'update') return !/^(?:for|do|key|on)$/.test(before);
  if (word !== 'from') return word === 'join' || word === 'into';
  // Not `IS DISTINCT FROM`, or `EXTRACT(year FROM day)`.
  return before !== 'distinct' && tokens[at - 3]?.word !== 'extract';
}

/** The tokens after the one at `from`, up to the next clause or the closing parenthesis. */
export function clauseAfter(tokens: readonly SqlToken[], from: number): readonly SqlToken[] {
  const { depth = 0 } = tokens[from] ?? {};
  const ends = /^(?:from|where|group|order|having|limit|union|for|lock|returning|on|;)$/;
  const rest = tokens.slice(from + 1);
  const end = rest.findIndex(
    (one, at) =>
      one.depth < depth ||
      (one.depth === depth &&
        ends.test(one.word) &&
        !/^(?:\.|distinct)$/.test(rest[at - 1]?.word ?? '')),
  );
  return end === -1 ? rest : rest.slice(0, end);
}

/** The columns that the SET clause after a table assigns, each with the tokens of its value. */
export function assignmentsOf(
  tokens: readonly SqlToken[],
  { end, depth }: TableReference,
): ReadonlyMap<string, readonly SqlToken[]> {
  const set = tokens.findIndex((one, at) => at >= end && one.depth === depth && one.word === 'set');
  const items: SqlToken[][] = [[]];
  for (const token of set === -1 ? [] : clauseAfter(tokens, set)) {
    if (token.word === ',' && token.depth === depth) items.push([]);
    else items.at(-1)?.push(token);
  }
  return new Map(
    items.flatMap((item) => {
      const equals = item.findIndex(({ word }) => word === '=');
      const column = item[equals - 1]?.text;
      return column === undefined ? [] : [[column, item.slice(equals + 1)] as const];
    }),
  );
}

/** Every name in a statement, in lower case, and `*` if it selects all columns. */
export function namesInSql(sql: string): ReadonlySet<string> {
  const tokens = sqlTokens(sql);
  const isAll = (at: number): boolean =>
    tokens[at]?.word === '*' && /^(?:select|\.|,|returning)$/.test(tokens[at - 1]?.word ?? '');
  return new Set(
    tokens.flatMap((one, at) => (isSqlName(one) || isAll(at) ? one.text.toLowerCase() : [])),
  );
}
