/**
 * Learns from runs in the same order which values are generated: IDs, random values and times. A slot is
 * the place of a token in a column, such as the first number in the second word of `orders.note`.
 */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { without } from '../../base/domain/multiset.ts';
import { isLongToken, timeMsOf, wordsOf } from '../record/cells.ts';
import type { EncodedRow, TableChange } from '../record/result.ts';
import { columnsOf, idOf, type RunTables, type TableName } from './tables.ts';

/**
 * - `renamed`: the token may have any value, but the same one wherever it occurs
 * - `any`: the token is too short to be recognized elsewhere
 * - `time`: the token must be as far from the time of its run as in a serial run
 */
export type TokenRole = 'constant' | 'renamed' | 'any' | 'time';

type RunTimes = Pick<RunTables, 'fromEpochMs' | 'toEpochMs'>;

/** Covers rounding to seconds. */
const toleranceMs = 2000;

export function isSameTime(atMs: number, run: RunTimes, otherMs: number, other: RunTimes): boolean {
  const shiftMs = otherMs - atMs;
  return (
    shiftMs === 0 ||
    (shiftMs >= other.fromEpochMs - run.toEpochMs - toleranceMs &&
      shiftMs <= other.toEpochMs - run.fromEpochMs + toleranceMs)
  );
}

/** Part 0 is the text around the other parts of the word. */
export function slotOf(table: string, column: string, word: number, part: number): string {
  return `${table}\0${column}\0${word}\0${part}`;
}

/** The tokens of these rows, by slot. */
export function tokensIn(id: string, rows: readonly EncodedRow[]): ReadonlyMap<string, string[]> {
  const slots = new Map<string, string[]>();
  for (const [column, cell] of rows.flatMap((row) => Object.entries(row))) {
    wordsOf(cell).forEach((word, index) => {
      word.forEach((token, part) => {
        getOrInsert(slots, slotOf(id, column, index, part), () => []).push(token);
      });
    });
  }
  return slots;
}

export class Variation {
  /** The tables and columns (`ID.COLUMN`) whose form differs between runs, so that they cannot be compared. */
  readonly masked = new Set<string>();
  /** The columns that have a varying slot, as `ID.COLUMN`. */
  readonly columns = new Set<string>();
  readonly #varying = new Set<string>();
  /** Slots with short values that vary. Two runs may agree on one by chance. */
  readonly #noisy = new Set<string>();
  /** Slots with values that look like times, and do not move with the run. */
  readonly #untimed = new Set<string>();
  /** By slot and token: whether the token was in both runs of every pair that was compared. */
  readonly #recurs = new Map<string, boolean>();
  /** Those of them that seemed constant at first. */
  readonly #lapsed = new Set<string>();

  /** Increases whenever a run shows a new variation. Another ID or time in a slot that varies is none. */
  get size(): number {
    return (
      this.masked.size +
      this.#varying.size +
      this.#noisy.size +
      this.#untimed.size +
      this.#lapsed.size
    );
  }

  learn(one: RunTables, other: RunTables): void {
    for (const id of new Set([...one.tables.keys(), ...other.tables.keys()])) {
      const [left, right] = remainders(one.tables.get(id), other.tables.get(id));
      if (left.length !== right.length) {
        this.masked.add(id);
        continue;
      }
      for (const column of columnsOf([...left, ...right]))
        if (formsOf(left, column) !== formsOf(right, column)) this.masked.add(`${id}.${column}`);
      const [ours, theirs] = [tokensIn(id, left), tokensIn(id, right)];
      for (const slot of new Set([...ours.keys(), ...theirs.keys()]))
        this.#learnSlot(slot, [ours.get(slot) ?? [], theirs.get(slot) ?? []], [one, other]);
    }
  }

  isMasked(table: TableName, column?: string): boolean {
    const id = idOf(table);
    return this.masked.has(id) || (column !== undefined && this.masked.has(`${id}.${column}`));
  }

  roleOf(slot: string, token: string, run: RunTimes): TokenRole {
    const atMs = timeMsOf(token);
    const isNow = atMs >= run.fromEpochMs - toleranceMs && atMs <= run.toEpochMs + toleranceMs;
    if (!this.#varying.has(slot)) return isNow ? 'time' : 'constant';
    if (!Number.isNaN(atMs)) return this.#untimed.has(slot) ? 'any' : 'time';
    if (this.#noisy.has(slot) && !isLongToken(token)) return 'any';
    if (this.#recurs.get(`${slot} ${token}`) === true) return 'constant';
    return isLongToken(token) && !this.#noisy.has(slot) ? 'renamed' : 'any';
  }

  #learnRecurrence(slot: string, ours: ReadonlySet<string>, theirs: ReadonlySet<string>): void {
    for (const token of [...ours, ...theirs]) {
      const key = `${slot} ${token}`;
      const isInBoth = ours.has(token) && theirs.has(token);
      if (!isInBoth && this.#recurs.get(key) === true) this.#lapsed.add(key);
      this.#recurs.set(key, isInBoth && this.#recurs.get(key) !== false);
    }
  }

  #learnSlot(
    slot: string,
    [ours, theirs]: readonly [readonly string[], readonly string[]],
    [run, other]: readonly [RunTimes, RunTimes],
  ): void {
    this.#learnRecurrence(slot, new Set(ours), new Set(theirs));
    const [left, right] = [without(ours, theirs).toSorted(), without(theirs, ours).toSorted()];
    if (left.length + right.length === 0) return;
    this.#varying.add(slot);
    this.columns.add(slot.split('\0', 2).join('.'));
    const isShort = (token: string): boolean => /^[wn]/.test(token);
    if (left.some(isShort) && right.some(isShort)) this.#noisy.add(slot);
    const [timesMs = [], othersMs = []] = [left, right].map((tokens) =>
      tokens.map(timeMsOf).filter((atMs) => !Number.isNaN(atMs)),
    );
    const moves = timesMs.every((atMs, at) => isSameTime(atMs, run, othersMs[at] ?? NaN, other));
    if (!moves || timesMs.length !== othersMs.length) this.#untimed.add(slot);
  }
}

/** The rows of two runs, without those that neither has changed. */
export function remainders(
  one: TableChange | undefined,
  other: TableChange | undefined,
): readonly [readonly EncodedRow[], readonly EncodedRow[]] {
  const rest = (own: TableChange | undefined, opposite: TableChange | undefined): EncodedRow[] => [
    ...(own?.added ?? []),
    ...without(opposite?.removed ?? [], own?.removed ?? []),
  ];
  return [rest(one, other), rest(other, one)];
}

/** The number of words in each cell of a column. */
function formsOf(rows: readonly EncodedRow[], column: string): string {
  return rows
    .map(({ [column]: cell }) => (typeof cell === 'string' ? wordsOf(cell).length : String(cell)))
    .sort()
    .join();
}
