/**
 * Reads the tables, clauses and calls of a statement from its tokens. It follows the grammar of MySQL and
 * MariaDB, which no library parses well. It also words the normalized statements of a report, which are
 * valid in no dialect.
 */
import { isWord, splitBy, splitAt, wordAt, type SqlToken, type SqlTokens } from './tokens.ts';

export interface TableReference {
  readonly name: SqlToken;
  readonly alias: string;
  readonly use: 'read' | 'join' | 'insert' | 'update' | 'delete';
  /** Those of the query or write that names it, by their first word. */
  readonly clauses: ReadonlyMap<string, SqlTokens>;
}

export interface SqlStructure {
  /** The first word, without a WITH clause or parentheses before it. */
  readonly verb: string;
  /** In the order of the text. A name of a WITH clause counts as a table. */
  readonly tables: readonly TableReference[];
  readonly calls: readonly SqlToken[];
  /** Such as `for update`, from any of its queries. */
  readonly lockingClause: string | undefined;
  /** It has INTO, as a query that stores its result does. */
  readonly storesResult: boolean;
  /** If false, it may use other tables and columns too. */
  readonly isSure: boolean;
}

type Clauses = Map<string, SqlTokens>;

const words = (list: string): ReadonlySet<string> => new Set(list.split(/\s+/));

/** Both servers reserve these, so none can be a name without quotes. */
const clauseWords = words('select where group having order limit union into set table');
const verbs = words('select insert replace update delete table values');
const modifiers = words('low_priority high_priority delayed ignore only lateral');
const notAliases = words(
  'on using left right inner cross full natural use force ignore partition for',
);
const notCalls =
  words(`select from join straight_join lateral where having by on using as union intersect
  except all any some distinct exists in and or xor not like between div case when then else over values
  value row interval index key partition against set do`);
const locking = /^(?:for (?:no key |key )?(?:update|share)|lock in share mode)\b/;

export function readStructure(tokens: SqlTokens): SqlStructure {
  return new Reader(tokens);
}

class Reader implements SqlStructure {
  readonly verb: string;
  readonly tables: TableReference[] = [];
  readonly calls: SqlToken[] = [];
  lockingClause: string | undefined;
  storesResult = false;
  isSure = true;

  constructor(tokens: SqlTokens) {
    this.verb = verbOf(tokens);
    if (this.verb === 'truncate')
      this.#tableList(tokens.slice(wordAt(tokens, 1) === 'table' ? 2 : 1), 'delete', new Map());
    else if (verbs.has(this.verb)) this.#statement(tokens);
    // SHOW CREATE TABLE reads only a definition.
    else this.#expression(tokens.filter(({ word }) => this.verb !== 'show' || word !== 'table'));
  }

  #statement(tokens: SqlTokens): void {
    const start = verbIndex(tokens);
    // A name in a WITH clause may have a list of columns, and is no call.
    this.#expression(tokens.slice(0, start).filter(({ items }) => items));
    const own = tokens.slice(start);
    const verb = wordAt(own, 0);
    const outer: Clauses = new Map();
    let clauses = outer;
    for (const [keyword, body] of splitBy(own, (_, at) => beginsClause(own, at))) {
      if (keyword === 'select') clauses = new Map();
      if (keyword === 'on') clauses = outer;
      if (!clauses.has(keyword)) clauses.set(keyword, body);
      this.#clause(clauses === outer ? verb : 'select', keyword, body, clauses);
    }
  }

  #clause(verb: string, keyword: string, body: SqlTokens, clauses: Clauses): void {
    if (/^(?:insert|replace)$/.test(verb) && [verb, 'into'].includes(keyword))
      this.#target(body, clauses);
    else if (keyword === 'update') this.#tableList(body, 'update', clauses);
    else if (['from', 'using', 'table'].includes(keyword))
      this.#tableList(body, verb === 'delete' ? 'delete' : 'read', clauses);
    else this.#expression(body);
    this.storesResult ||= keyword === 'into';
    if (keyword === 'for' || keyword === 'lock') this.lockingClause = lockingOf(keyword, body);
  }

  /** The table of an INSERT. Its columns and values become the clause `rows`. */
  #target(body: SqlTokens, clauses: Clauses): void {
    const [name, ...rest] = withoutModifiers(body);
    if (name === undefined) return;
    this.#add(name, [], 'insert', clauses);
    clauses.set('rows', rest);
    this.#expression(rest);
  }

  /** A table can stand only at the start, after a comma, or after JOIN. */
  #tableList(list: SqlTokens, use: TableReference['use'], clauses: Clauses): void {
    const separates = (word: string, at: number): boolean =>
      /^(?:,|join|straight_join)$/.test(word) && wordAt(list, at - 1) !== 'for';
    for (const [separator, item] of splitBy(list, separates)) {
      const own = use === 'read' && separator.endsWith('join') ? 'join' : use;
      const tokens = withoutModifiers(item);
      const [first, ...rest] = tokens;
      const isJoin = first?.items !== undefined && !isStatement(first.items);
      if (isJoin) this.#tableList(first.items, own, clauses);
      // Neither a subquery nor a function.
      else if (tokens.slice(0, 2).every(({ items }) => !items))
        this.#add(first, rest, own, clauses);
      this.#expression(isJoin ? rest : tokens);
    }
  }

  #add(
    name: SqlToken | undefined,
    rest: SqlTokens,
    use: TableReference['use'],
    clauses: Clauses,
  ): void {
    const alias = rest[wordAt(rest, 0) === 'as' ? 1 : 0] ?? name;
    this.isSure &&= isWord(name) && isWord(alias);
    if (!isWord(name) || name.word === 'dual') return;
    const hasAlias = isWord(alias) && !notAliases.has(alias.word);
    this.tables.push({ name, alias: (hasAlias ? alias : name).text, use, clauses });
  }

  #expression(tokens: SqlTokens): void {
    for (const [at, token] of tokens.entries()) {
      const { word, items } = token;
      if (items !== undefined && isStatement(items)) this.#statement(items);
      else if (items !== undefined) this.#expression(items);
      else if (usesSequence(tokens, at)) this.calls.push({ text: 'nextval', word: 'nextval' });
      else if (wordAt(tokens, at + 1) === '(' && isCallable(token)) this.calls.push(token);
      this.storesResult ||= word === 'into';
      // These lead to tables that no clause has accounted for.
      if (/^(?:select|join|table|;)$/.test(word) && wordAt(tokens, at - 1) !== 'for')
        this.isSure = false;
    }
  }
}

function verbIndex(tokens: SqlTokens): number {
  if (wordAt(tokens, 0) !== 'with') return 0;
  return Math.max(
    0,
    tokens.findIndex(({ word, items }, at) => verbs.has(word) || (items && tokens[at - 1]?.items)),
  );
}

function verbOf(tokens: SqlTokens): string {
  const { word = '', items } = tokens[verbIndex(tokens)] ?? {};
  return items === undefined ? word : verbOf(items);
}

/** Whether parentheses enclose a statement. INSERT, REPLACE and VALUES are also functions. */
function isStatement(items: SqlTokens): boolean {
  const [first, second] = [wordAt(items, 0), wordAt(items, 1)];
  if (first === '(') return /^(?:union|except|intersect|order|limit)$/.test(second);
  return /^(?:select|with)$/.test(first) || (verbs.has(first) && second !== '(');
}

/** The keywords that begin a clause only in some places. */
const clauseRules = new Map<string, (tokens: SqlTokens, at: number) => boolean>([
  ['from', (tokens, at) => wordAt(tokens, at - 1) !== 'distinct'],
  ['for', (tokens, at) => lockingOf('for', tokens.slice(at + 1)) !== undefined],
  ['lock', (tokens, at) => lockingOf('lock', tokens.slice(at + 1)) !== undefined],
  [
    'using',
    (tokens, at) =>
      wordAt(tokens, 0) === 'delete' &&
      !tokens.slice(0, at).some(({ word }) => word.endsWith('join')),
  ],
  ['window', (tokens, at) => wordAt(tokens, at + 2) === 'as'],
  ['offset', (tokens, at) => wordAt(tokens, at + 1).startsWith('?')],
  [
    'on',
    (tokens, at) =>
      /^(?:duplicate key|conflict (?:\(|do|on))$/.test(
        `${wordAt(tokens, at + 1)} ${wordAt(tokens, at + 2)}`,
      ),
  ],
  // MySQL does not reserve it.
  [
    'returning',
    (tokens, at) =>
      wordAt(tokens, 0) !== 'select' && (isWord(tokens[at + 1]) || wordAt(tokens, at + 1) === '*'),
  ],
]);

function beginsClause(tokens: SqlTokens, at: number): boolean {
  const word = wordAt(tokens, at);
  if (at === 0) return verbs.has(word);
  // An index hint may have FOR ORDER BY.
  if (clauseWords.has(word)) return wordAt(tokens, at - 1) !== 'for';
  return clauseRules.get(word)?.(tokens, at) ?? false;
}

function lockingOf(keyword: string, rest: SqlTokens): string | undefined {
  return locking.exec([keyword, ...rest.slice(0, 3).map(({ word }) => word)].join(' '))?.[0];
}

/** MariaDB allows a table named `only` or `lateral`. */
function withoutModifiers(tokens: SqlTokens): SqlTokens {
  const [first, next] = tokens;
  if (first === undefined || !modifiers.has(first.word)) return tokens;
  if (first.word === 'only' && next?.qualifier === undefined) return tokens;
  if (first.word === 'lateral' && next?.items === undefined) return tokens;
  return withoutModifiers(tokens.slice(1));
}

/** MariaDB has `NEXT VALUE FOR s` and `s.nextval`. */
function usesSequence(tokens: SqlTokens, at: number): boolean {
  const { word, text = '', qualifier } = tokens[at] ?? {};
  if (qualifier !== undefined)
    return /^(?:next|curr)val$/i.test(text) && wordAt(tokens, at + 1) !== '(';
  return word === 'value' && wordAt(tokens, at + 1) === 'for';
}

/** A name in double quotes, or one that begins with a digit, looks like a value. */
function isCallable(token: SqlToken): boolean {
  return /^\?\d/.test(token.word) || (isWord(token) && !notCalls.has(token.word));
}

/** The columns that a list assigns, each with its value. The name of one that cannot be read is empty. */
export function assignmentsIn(list: SqlTokens = []): ReadonlyMap<string, SqlTokens> {
  return new Map(
    splitAt(list, ',').map(([column, operator, ...value]) => [
      isWord(column) && /^:?=$/.test(operator?.word ?? '') ? column.text : '',
      value,
    ]),
  );
}

/** The predicates of a condition that must all hold. */
export function requiredPredicates(condition: SqlTokens): readonly SqlTokens[] {
  if (condition.some(({ word }) => /^(?:or|xor|\|\||:=|case|select)$/.test(word))) return [];
  let openRanges = 0;
  const separates = (word: string): boolean => {
    if (word === 'between') openRanges += 1;
    if (word !== 'and' || openRanges === 0) return word === 'and';
    openRanges -= 1;
    return false;
  };
  return splitBy(condition, separates).flatMap(([, predicate]) =>
    predicate.length === 1 && predicate[0]?.items
      ? requiredPredicates(predicate[0].items)
      : [predicate],
  );
}
