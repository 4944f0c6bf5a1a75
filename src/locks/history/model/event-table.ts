/**
 * Stores each event as a contiguous row of numbers in one array. Two million events use about 100
 * MB. Faults and notices are rare, so they are also stored as objects.
 */
import type { FaultEvent, HistoryEvent, NoticeEvent } from '../../model/history-event.ts';
import { fieldNames, fields, fieldTypes, words, type FieldName } from './event-fields.ts';
import type { RawEvent } from '../format/history-schema.ts';
import { FieldSet, formWidth, RowForms } from './row-forms.ts';
import { idOfNumber, TextIds } from './text-ids.ts';

/** A fault or notice as it was read; `seq` and `source` may be missing. */
export type KeptEvent = Extract<RawEvent | FaultEvent | NoticeEvent, { kind: 'fault' | 'notice' }>;

const allWords = Object.values(words).flat();

/** An integer. It is a bigint only if a number would lose precision. */
export type ExactNumber = number | bigint;

/** IDs of the enum values. Every table interns them first, so the IDs are always the same. */
export const wordIds = Object.fromEntries(allWords.map((word, at) => [word, at + 1])) as Readonly<
  Record<(typeof allWords)[number], number>
>;

const billion = 1_000_000_000n;
/** Marks a value that does not fit in the row and is stored in `odd`. */
const elsewhere = -(2 ** 31);
const halfRange = 2 ** 32;
/** Masks the nanoseconds of an instant. The top two bits extend the seconds. */
const nanosecondBits = 2 ** 30 - 1;
/** Marks an instant stored in `odd`. It is not a valid nanosecond count. */
const oddInstant = -1;

/**
 * To append a row, call `beginRow`, `set` and `commitRow`. Rows are in insertion order until row-order.ts
 * sorts them by `seq`.
 */
export class EventTable {
  readonly texts: TextIds = textsWithWords();
  readonly forms: RowForms = new RowForms();
  /** The values of all rows. */
  cells: Int32Array = new Int32Array(0);
  /** Each row's offset in `cells`. */
  starts: Int32Array = new Int32Array(0);
  length = 0;
  /** By row: nanoseconds since the first event on its clock. Empty until the rows are in order. */
  times: Float64Array = new Float64Array(0);
  /** The latest time on each clock. */
  lastNs: ReadonlyMap<number, number> = new Map<number, number>();
  /** Faults and notices, by row. */
  kept: Map<number, KeptEvent> = new Map<number, KeptEvent>();
  /** Fractions and very large numbers, which do not fit in a row. See `oddKey`. */
  odd: Map<number, ExactNumber> = new Map<number, ExactNumber>();
  /** Where the next row begins. */
  end = 0;
  /** Two numbers for each field of the next row. */
  readonly #draft = new Int32Array(2 * formWidth);
  #drafted = new FieldSet();

  beginRow(): void {
    this.#drafted = new FieldSet();
  }

  /** @param value valid for the field. An instant or a decimal may be given as its digits. */
  set(field: number, value: string | number | bigint | boolean): void {
    this.#drafted.add(field);
    const type = fieldTypes[field];
    if (type === 'instant') this.#setInstant(field, BigInt(value));
    else if (type === 'decimal') this.#setDecimal(field, BigInt(value));
    else if (typeof value === 'string') this.#draft[2 * field] = this.#idOf(field, value);
    else this.#setNumber(field, Number(value));
  }

  #setNumber(field: number, value: number): void {
    // Also false for -0.
    const fits = Object.is(value | 0, value) && value !== elsewhere;
    this.#draft[2 * field] = fits ? value : elsewhere;
    if (!fits) this.odd.set(oddKey(this.end, field), value);
  }

  #setInstant(field: number, value: bigint): void {
    const { seconds, nanoseconds } = partsOf(value);
    const high = Math.floor(seconds / halfRange);
    this.#draft[2 * field] = seconds | 0;
    if (high >= -2 && high <= 1) this.#draft[2 * field + 1] = nanoseconds | (high << 30);
    else {
      this.#draft[2 * field + 1] = oddInstant;
      this.odd.set(oddKey(this.end, field), value);
    }
  }

  #setDecimal(field: number, value: bigint): void {
    const high = Number(value >> 32n);
    const fits = high > elsewhere && high < -elsewhere;
    this.#draft[2 * field] = fits ? high : elsewhere;
    this.#draft[2 * field + 1] = Number(BigInt.asIntN(32, value));
    if (!fits) this.odd.set(oddKey(this.end, field), value);
  }

  commitRow(): void {
    const form = this.forms.draftedAs(this.#drafted, this.#draft);
    const sources = this.forms.sources[form];
    if (sources === undefined) throw new Error(`no form ${form}`);
    const begin = this.end;
    if (begin + sources.length >= this.cells.length) this.cells = longer(this.cells);
    if (this.length >= this.starts.length) this.starts = longer(this.starts);
    const { cells } = this;
    cells[begin] = form;
    for (let at = 0; at < sources.length; at += 1) {
      cells[begin + at + 1] = this.#draft[sources[at] ?? 0] ?? 0;
    }
    this.starts[this.length] = begin;
    this.end = begin + sources.length + 1;
    this.length += 1;
  }

  /** Adds one event as a row. */
  add(event: RawEvent | HistoryEvent): void {
    this.beginRow();
    const isKept = event.kind === 'fault' || event.kind === 'notice';
    if (isKept) this.kept.set(this.length, event);
    for (const name of fieldNames) {
      const value = (event as Partial<Record<FieldName, string | number | bigint | boolean>>)[name];
      // The kinds `fault` and `notice` are not in `words`.
      if (value === undefined || (isKept && name === 'kind')) continue;
      this.set(fields[name], value);
    }
    this.commitRow();
  }

  #idOf(field: number, text: string): number {
    const isNumber = fieldTypes[field] === 'operation' && countedOperation.test(text);
    return isNumber ? idOfNumber(Number(text)) : this.texts.idOf(text);
  }

  #placeOf(field: number, begin: number): number {
    return this.forms.places[(this.cells[begin] ?? 0) * formWidth + field] ?? 0;
  }

  has(field: number, row: number): boolean {
    return this.#placeOf(field, this.starts[row] ?? 0) !== 0;
  }

  /** Returns the ID of an interned string or enum value, or 0 if absent. */
  id(field: number, row: number): number {
    const begin = this.starts[row] ?? 0;
    const place = this.#placeOf(field, begin);
    return place > 0 ? (this.cells[begin + place] ?? 0) : -place;
  }

  text(field: number, row: number): string | undefined {
    return this.texts.text(this.id(field, row));
  }

  number(field: number, row: number): number | undefined {
    const begin = this.starts[row] ?? 0;
    const place = this.#placeOf(field, begin);
    if (place === 0) return undefined;
    const value = this.cells[begin + place] ?? 0;
    return value === elsewhere ? Number(this.odd.get(oddKey(begin, field))) : value;
  }

  boolean(field: number, row: number): boolean | undefined {
    const value = this.number(field, row);
    return value === undefined ? undefined : value === 1;
  }

  /** Returns the event's `seq`, or its position if it has none. */
  seq(row: number): number {
    return this.number(fields.seq, row) ?? row;
  }

  decimal(field: number, row: number): bigint | undefined {
    const value = this.exact(field, row);
    return typeof value === 'number' ? BigInt(value) : value;
  }

  /** Returns a decimal for comparison, avoiding a bigint where possible. */
  exact(field: number, row: number): ExactNumber | undefined {
    const begin = this.starts[row] ?? 0;
    const place = this.#placeOf(field, begin);
    if (place === 0) return undefined;
    const high = this.cells[begin + place] ?? 0;
    if (high === elsewhere) return this.odd.get(oddKey(begin, field));
    const low = this.cells[begin + place + 1] ?? 0;
    const near = high * halfRange + (low >>> 0);
    return Number.isSafeInteger(near) ? near : (BigInt(high) << 32n) | BigInt(low >>> 0);
  }

  instant(field: number, row: number): bigint | undefined {
    if (!this.has(field, row)) return undefined;
    const seconds = this.seconds(field, row);
    const nanoseconds = this.nanoseconds(field, row);
    const near = seconds * 1e9 + nanoseconds;
    if (Number.isSafeInteger(near)) return BigInt(near);
    return BigInt(seconds) * billion + BigInt(nanoseconds);
  }

  /** Nanoseconds from that instant to the one in the field. */
  since(seconds: number, nanoseconds: number, field: number, row: number): number {
    const apart = this.seconds(field, row) - seconds;
    return apart * 1e9 + (this.nanoseconds(field, row) - nanoseconds);
  }

  /** Whole seconds of an instant; 0 for none. */
  seconds(field: number, row: number): number {
    const begin = this.starts[row] ?? 0;
    const place = this.#placeOf(field, begin);
    if (place === 0) return 0;
    const rest = this.cells[begin + place + 1] ?? 0;
    if (rest === oddInstant) return this.#oddParts(begin, field).seconds;
    return ((this.cells[begin + place] ?? 0) >>> 0) + (rest >> 30) * halfRange;
  }

  /** Nanoseconds within the second of an instant. */
  nanoseconds(field: number, row: number): number {
    const begin = this.starts[row] ?? 0;
    const place = this.#placeOf(field, begin);
    if (place === 0) return 0;
    const rest = this.cells[begin + place + 1] ?? 0;
    return rest === oddInstant ? this.#oddParts(begin, field).nanoseconds : rest & nanosecondBits;
  }

  #oddParts(begin: number, field: number): InstantParts {
    return partsOf(BigInt(this.odd.get(oddKey(begin, field)) ?? 0));
  }
}

interface InstantParts {
  readonly seconds: number;
  /** The offset within the second. */
  readonly nanoseconds: number;
}

function partsOf(instant: bigint): InstantParts {
  const [seconds, rest] = [Number(instant / billion), Number(instant % billion)];
  return rest < 0
    ? { seconds: seconds - 1, nanoseconds: rest + 1e9 }
    : { seconds, nanoseconds: rest };
}

/** Returns the key in `odd` for a field of the row at offset `begin`. */
function oddKey(begin: number, field: number): number {
  return begin * formWidth + field;
}

/** Operation IDs that are stored as numbers. */
const countedOperation = /^(0|[1-9]\d{0,8})$/;

/** Returns the initial string table. */
function textsWithWords(): TextIds {
  const texts = new TextIds();
  for (const word of allWords) texts.idOf(word);
  return texts;
}

function longer(column: Int32Array): Int32Array<ArrayBuffer> {
  const grown = new Int32Array(Math.max(2 ** 10, 2 * column.length));
  grown.set(column);
  return grown;
}
