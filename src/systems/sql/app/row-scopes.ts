/** Reads which rows a statement addresses. Only a violation needs this, so it runs on demand. */
import {
  assignmentsOf,
  clauseAfter,
  isSqlName,
  sqlTokens,
  tableReferences,
  type SqlToken,
  type TableReference,
} from '../../../domain/run/sql-outline.ts';
import type { RowScope } from '../../../proxy/facts.ts';
import { withNumberedValues, type TokenSyntax } from '../statement.ts';

/** Undefined for NULL, and for a type that is not decoded. */
export type BoundValue = string | undefined;

type Condition = readonly [column: string, values: readonly BoundValue[]];

/** Booleans, decimals, times and collections have several spellings, so they identify no row. */
const ambiguous = /^(?:true|false|[tf]|[\d-]+\.\d+|\d{4}-\d\d-\d\d(?:[ T].*)?|[[{].*)$/is;
const maxValues = 100;

export function rowScopesOf(
  sql: string,
  syntax: TokenSyntax,
  parameters: readonly BoundValue[],
): readonly RowScope[] {
  const { text, values } = withNumberedValues(sql, syntax, parameters);
  return text.split(';').flatMap((statement) => new Statement(statement, values).scopes());
}

class Statement {
  readonly #tokens: readonly SqlToken[];
  readonly #tables: readonly TableReference[];
  readonly #values: readonly BoundValue[];
  readonly #locks: RowScope['locks'];

  constructor(text: string, values: readonly BoundValue[]) {
    this.#tokens = sqlTokens(text);
    this.#tables = tableReferences(this.#tokens);
    this.#values = values;
    const isShared = /\bfor\s+(?:key\s+)?share\b|\bshare\s+mode\b/i.test(text);
    const isExclusive = /\bfor\s+(?:no\s+key\s+)?update\b/i.test(text);
    this.#locks = isExclusive ? 'exclusive' : isShared ? 'shared' : undefined;
  }

  scopes(): readonly RowScope[] {
    const conditions = this.#tokens.flatMap(({ word }, at) =>
      word === 'where' ? this.#conditionsAfter(at) : [],
    );
    return this.#tables.map((table) => {
      const own = conditions.flatMap(([owner, condition]) => (owner === table ? [condition] : []));
      const equal = (table.keyword === 'into' ? this.#inserted(table) : own).filter(
        (one): one is readonly [string, readonly string[]] =>
          one[1].length <= maxValues && one[1].every((value) => !ambiguous.test(value ?? 't')),
      );
      const object = table.name.toLowerCase();
      return { object, equal: Object.fromEntries(equal), ...this.#useOf(table) };
    });
  }

  #useOf(table: TableReference): Omit<RowScope, 'object' | 'equal'> {
    const { keyword, end } = table;
    if (keyword === 'into') return { use: 'insert' };
    if (keyword === 'update') {
      const assignments = [...assignmentsOf(this.#tokens, table)];
      return {
        use: 'update',
        sets: assignments.map(([column]) => column.toLowerCase()),
        relative: assignments.some(([column, value]) => value.some(({ text }) => text === column)),
      };
    }
    const from = this.#tokens.findLastIndex(({ word }, at) => at < end && word === keyword);
    if (this.#tokens[from - 1]?.word === 'delete') return { use: 'delete' };
    return { use: keyword === 'join' ? 'join' : 'read', locks: this.#locks };
  }

  /** The comparisons with values that must all hold: those under no OR and no NOT. */
  #conditionsAfter(where: number): readonly (readonly [TableReference | undefined, Condition])[] {
    const clause = clauseAfter(this.#tokens, where);
    const { depth = 0 } = this.#tokens[where] ?? {};
    const tables = this.#tables.filter((one) => one.end <= where && one.depth === depth);
    const main = tables.findLast(({ keyword }) => keyword !== 'join');
    return clause.flatMap((column, at) => {
      const isColumn = isSqlName(column) && column.word !== 'not';
      const values = isColumn ? this.#comparedAt(clause, at + 1) : [];
      if (values.length === 0 || !isRequired(clause, at)) return [];
      const alias = clause[at - 1]?.word === '.' ? clause[at - 2]?.text : undefined;
      const table = alias === undefined ? main : tables.findLast((one) => one.alias === alias);
      return [[table, [column.text.toLowerCase(), values]] as const];
    });
  }

  #comparedAt(clause: readonly SqlToken[], operator: number): readonly BoundValue[] {
    const [word, next] = [clause[operator]?.word, clause[operator + 1]];
    if (word !== 'in' && word !== '=') return [];
    if (next?.word === '(') return itemsIn(clause, operator + 1).map((one) => this.#valueOf(one));
    return [this.#valueOf(clause.slice(operator + 1, operator + 3))];
  }

  /** @param tokens begin with the value, which a cast or a keyword may follow */
  #valueOf([first, next]: readonly SqlToken[]): BoundValue {
    const isValue = first?.word.startsWith('?') === true && !/^[-+*/|%]/.test(next?.word ?? '');
    return isValue ? this.#values[Number(first.word.slice(1))] : undefined;
  }

  #inserted({ end, depth }: TableReference): readonly Condition[] {
    const tokens = this.#tokens;
    const open = tokens.findIndex((one, at) => at >= end && one.word === '(');
    const start = tokens.findIndex(
      (one, at) => at > open && /^values?$/.test(one.word) && one.depth === depth,
    );
    const rows = (start === -1 ? [] : clauseAfter(tokens, start)).flatMap((one, at) =>
      one.word === '(' && one.depth === depth ? [start + 1 + at] : [],
    );
    if (rows.length === 0 || rows.length > maxValues) return [];
    const items = rows.map((at) => itemsIn(tokens, at));
    return itemsIn(tokens, open).map(([column], index) => [
      column?.text.toLowerCase() ?? '',
      items.map((row) => this.#valueOf(row[index] ?? [])),
    ]);
  }
}

/** The items of the list that begins with the parenthesis at `open`. */
function itemsIn(tokens: readonly SqlToken[], open: number): readonly (readonly SqlToken[])[] {
  const { depth = 0 } = tokens[open] ?? {};
  const items: SqlToken[][] = [[]];
  for (const token of tokens.slice(open + 1)) {
    if (token.depth <= depth) break;
    if (token.word === ',' && token.depth === depth + 1) items.push([]);
    else items.at(-1)?.push(token);
  }
  return items;
}

/** Whether only AND and parentheses lie between a comparison and the whole clause. */
function isRequired(clause: readonly SqlToken[], at: number): boolean {
  return !clause.some(({ word, depth }, other) => {
    if (!/^(?:or|select|case|not)$/.test(word)) return false;
    const between = clause.slice(Math.min(at, other), Math.max(at, other) + 1);
    if (between.some((one) => one.depth < depth)) return false;
    return (
      word !== 'not' ||
      (other < at && !between.some((one) => one.word === 'and' && one.depth === depth))
    );
  });
}
