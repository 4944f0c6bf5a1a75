/** Turns the rows of a serial run into patterns, in which each generated value is a variable. */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { isLongToken, timeMsOf, wordsOf } from '../record/cells.ts';
import { tableId, type EncodedCell, type EncodedRow, type TableChange } from '../record/result.ts';
import { idOf, type RunTables } from './tables.ts';
import { isSameTime, slotOf, tokensIn, type Variation } from './variation.ts';

/** A token of a cell that has a generated value. */
export interface Constraint {
  readonly column: string;
  readonly word: number;
  /** The index of the token within its word. Undefined for the whole word. */
  readonly part: number | undefined;
  readonly slot: string;
  /**
   * Constraints with the same variable must have equal values. Within one slot, different variables must have
   * different values.
   */
  readonly variable?: string | undefined;
  readonly accepts: (token: string) => boolean;
}

export interface RowPattern {
  readonly row: EncodedRow;
  /** The columns with generated values. The other cells must be equal. */
  readonly open: ReadonlySet<string>;
  readonly constraints: readonly Constraint[];
}

type Place = Pick<Constraint, 'column' | 'word' | 'part' | 'slot'>;

export function tokenAt(row: EncodedRow, { column, word, part }: Place): string {
  const tokens = wordsOf(row[column])[word] ?? [];
  return part === undefined ? tokens.join(':') : (tokens[part] ?? '');
}

/** Whether a row has the constants and times of a pattern. */
export function fits({ row: expected, open, constraints }: RowPattern, row: EncodedRow): boolean {
  return (
    Object.entries(expected).every(([column, cell]) =>
      open.has(column)
        ? wordsOf(cell).length === wordsOf(row[column]).length
        : cell === row[column],
    ) && constraints.every((constraint) => constraint.accepts(tokenAt(row, constraint)))
  );
}

/** Makes the patterns of one table. */
export class TablePatterns {
  readonly #id: string;
  readonly #variation: Variation;
  readonly #serial: RunTables;
  readonly #actual: RunTables;
  readonly #table: TableChange;
  /** The values that the table had before the runs, by slot. */
  readonly #initial: ReadonlyMap<string, ReadonlySet<string>>;
  readonly #newKeys = new Map<string, ReadonlySet<string>>();

  /** @param actual the run whose rows the patterns are to match */
  constructor(table: TableChange, variation: Variation, serial: RunTables, actual: RunTables) {
    this.#id = idOf(table);
    this.#table = table;
    this.#variation = variation;
    this.#serial = serial;
    this.#actual = actual;
    const removed = [serial, actual].flatMap(({ tables }) => tables.get(this.#id)?.removed ?? []);
    this.#initial = new Map(
      [...tokensIn(this.#id, removed)].map(([slot, tokens]) => [slot, new Set(tokens)]),
    );
  }

  of(row: EncodedRow): RowPattern {
    const cells = Object.entries(row).map(([column, cell]) => this.#cellConstraints(column, cell));
    const constraints = cells.flat();
    return { row, open: new Set(constraints.map(({ column }) => column)), constraints };
  }

  /** @returns no constraints if the cell is constant */
  #cellConstraints(column: string, cell: EncodedCell): readonly Constraint[] {
    const constraints = wordsOf(cell).flatMap((tokens, word) => {
      const parts = tokens.map((token, part) => {
        const place = { column, word, part, slot: slotOf(this.#id, column, word, part) };
        return { place, token, constraint: this.#constraint(place, token) };
      });
      const [text] = parts;
      if (text?.constraint === undefined) return parts;
      // If the text around the numbers varies, they are parts of one random word.
      const variable = text.constraint.variable && tokens.join(':');
      const accepts = (word: string): boolean =>
        text.constraint?.accepts(word.replace(/:.*/, '')) === true;
      return [{ ...text, constraint: { ...text.constraint, part: undefined, variable, accepts } }];
    });
    if (constraints.every(({ constraint }) => constraint === undefined)) return [];
    return constraints.map(
      ({ place, token, constraint }) =>
        constraint ?? { ...place, accepts: (other) => other === token },
    );
  }

  /** @returns undefined if the token is constant */
  #constraint(place: Place, token: string): Constraint | undefined {
    const initial = this.#initial.get(place.slot);
    const role = this.#variation.roleOf(place.slot, token, this.#serial);
    if (role === 'time') {
      const accepts = (other: string): boolean =>
        isSameTime(timeMsOf(token), this.#serial, timeMsOf(other), this.#actual);
      return { ...place, accepts };
    }
    if (role === 'renamed' && initial?.has(token) !== true) {
      const isNew = (other: string): boolean => !isLongToken(other) || initial?.has(other) !== true;
      return { ...place, variable: token, accepts: (other) => other !== '' && isNew(other) };
    }
    return (
      this.#keyConstraint(place, token) ??
      (role === 'any' ? { ...place, accepts: Boolean } : undefined)
    );
  }

  /**
   * The constraint for a new value in a key column. A key that the program chose may only be swapped with another new
   * key.
   */
  #keyConstraint(place: Place, token: string): Constraint | undefined {
    const origin = this.#table.keys?.[place.column];
    if (origin === undefined || place.part !== 1) return undefined;
    const id = tableId(this.#table.channel, origin.table);
    const slot = slotOf(id, origin.column, 0, 1);
    const keys = getOrInsert(this.#newKeys, slot, () =>
      newTokens(this.#serial.tables.get(id), slot),
    );
    if (!keys.has(token)) return undefined;
    const accepts = (other: string): boolean => (origin.drawn ? other !== '' : keys.has(other));
    return { ...place, variable: `${slot} ${token}`, accepts };
  }
}

function newTokens(table: TableChange | undefined, slot: string): ReadonlySet<string> {
  if (table === undefined) return new Set();
  const old = new Set(tokensIn(idOf(table), table.removed).get(slot));
  return new Set(
    tokensIn(idOf(table), table.added)
      .get(slot)
      ?.filter((token) => !old.has(token)),
  );
}
