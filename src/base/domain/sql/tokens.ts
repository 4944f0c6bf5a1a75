/** Splits SQL without literals and comments into statements, and those into nested tokens. */

export interface SqlToken {
  /** Without quotes. Of `shop.order`, the last part. */
  readonly text: string;
  /** In lower case. It is empty for a quoted or qualified name, which is never a keyword. */
  readonly word: string;
  /** Of `shop.order.id`, the part before the last. */
  readonly qualifier?: string | undefined;
  /** Set if it is a pair of parentheses: what they enclose. */
  readonly items?: SqlTokens;
}

export type SqlTokens = readonly SqlToken[];

/** A normalized name has `*` in place of a long number, usually after an underscore. */
const part = String.raw`(?:"[^"]*")+|(?:\x60[^\x60]*\x60)+|[A-Za-z_@$\P{ASCII}](?:[\w$@\P{ASCII}]|(?<=_)\*)*`;
const partPattern = new RegExp(String.raw`${part}|\*`, 'gu');
const tokenPattern = new RegExp(
  String.raw`(?:${part})((?:\s*\.\s*(?:${part}|\*))*)|\?\d*|::|<>|[<>!:]=|\|\||\S`,
  'gu',
);
/** Bounds the recursion of whoever reads the tokens. */
const maxDepth = 200;

/** @returns `isWhole` is false if the parentheses do not match, as in a text that was cut off */
export function tokenize(sql: string): {
  readonly statements: readonly SqlTokens[];
  readonly isWhole: boolean;
} {
  const all: SqlToken[] = [];
  const outer: SqlToken[][] = [];
  let [current, isWhole] = [all, true];
  for (const [text, qualified] of sql.matchAll(tokenPattern)) {
    if (text === '(' && outer.length < maxDepth) {
      const items: SqlToken[] = [];
      current.push({ text, word: text, items });
      outer.push(current);
      current = items;
    } else if (text === ')') {
      isWhole &&= outer.length > 0;
      current = outer.pop() ?? all;
    } else if (qualified) {
      const parts = (text.match(partPattern) ?? []).map(unquoted);
      current.push({ text: parts.at(-1) ?? '', word: '', qualifier: parts.at(-2) });
    } else {
      const name = unquoted(text);
      current.push({ text: name, word: name === text ? text.toLowerCase() : '' });
    }
  }
  const statements = splitAt(all, ';').filter(({ length }) => length > 0);
  return { statements, isWhole: isWhole && outer.length === 0 };
}

function unquoted(name: string): string {
  const quote = name.charAt(0);
  return name.length > 1 && '"`'.includes(quote)
    ? name.slice(1, -1).replaceAll(quote + quote, quote)
    : name;
}

/** Whether it is a name or a keyword. */
export function isWord(token: SqlToken | undefined): token is SqlToken {
  return token !== undefined && /^(?:[a-z_$\P{ASCII}]|$)/u.test(token.word);
}

export function wordAt(tokens: SqlTokens, at: number): string {
  return tokens[at]?.word ?? '';
}

/** A keyword or a separator, and the tokens up to the next one. The first section has no keyword. */
export type TokenSection = readonly [keyword: string, tokens: SqlTokens];

export function splitBy(
  tokens: SqlTokens,
  begins: (word: string, at: number) => boolean,
): readonly TokenSection[] {
  const sections: [string, SqlToken[]][] = [['', []]];
  for (const [at, token] of tokens.entries()) {
    if (begins(token.word, at)) sections.push([token.word, []]);
    else sections.at(-1)?.[1].push(token);
  }
  return sections;
}

export function splitAt(tokens: SqlTokens, separator: string): readonly SqlTokens[] {
  return splitBy(tokens, (word) => word === separator).map(([, own]) => own);
}

/** With the tokens inside all parentheses. */
export function flattened(tokens: SqlTokens): SqlTokens {
  return tokens.flatMap((token) => (token.items ? [token, ...flattened(token.items)] : token));
}

/** Every word in a statement, in lower case, and `*` if it selects all columns. */
export function namesInSql(sql: string): ReadonlySet<string> {
  const tokens = flattened(tokenize(sql).statements.flat());
  const isAll = (at: number): boolean =>
    wordAt(tokens, at) === '*' && /^(?:select|distinct|,|returning)$/.test(wordAt(tokens, at - 1));
  return new Set(
    tokens.flatMap((one, at) => (isAll(at) || isWord(one) ? one.text.toLowerCase() : [])),
  );
}
