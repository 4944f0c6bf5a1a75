/** Decides which cells in the result of the user's query a report may show. `SELECT *` asks for none of them. */
import { isShortValue, isTrivialValue } from './possible-secrets.ts';

const commentOrLiteral = /--[^\n]*|\/\*.*?(?:\*\/|$)|'[^']*'/gs;
const wordPattern = /[\p{L}\p{N}_$]+/gu;
const keyName = /(?:^|_)id$|[a-z]I[dD]$/;

export class QueryColumns {
  readonly #query: string;
  readonly #mentioned = new Set<string>();
  /** The words of its select lists, and its aliases. */
  readonly #selected = new Set<string>();

  constructor(query: string) {
    this.#query = query.toLowerCase();
    let [isInList, previous] = [false, ''];
    for (const word of this.#query.replace(commentOrLiteral, ' ').match(wordPattern) ?? []) {
      if (word === 'select' || word === 'returning') isInList = true;
      else if (word === 'from') isInList = false;
      else if (isInList || previous === 'as') this.#selected.add(word);
      this.#mentioned.add(word);
      previous = word;
    }
  }

  /**
   * A selected column is shown. A column of the condition, and one that identifies the row, is part of the
   * conflict, and is shown if it is short.
   */
  shows(column: string, value: string, isFirst = false): boolean {
    const name = column.toLowerCase();
    if (this.#isSelected(name)) return true;
    const isInConflict = isFirst || keyName.test(column) || this.#mentioned.has(name);
    return isInConflict ? isShortValue(value) : isTrivialValue(value);
  }

  /** PostgreSQL calls a computed column `?column?`, and MySQL names it by its expression. */
  #isSelected(name: string): boolean {
    if (this.#selected.has(name) || name === '?column?') return true;
    return /[^\p{L}\p{N}_$]/u.test(name) && this.#query.includes(name);
  }
}
