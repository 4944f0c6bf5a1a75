/**
 * Reads field values into the columns of an event table directly from bytes. A value is accepted
 * only if the schema would accept it with the same result.
 */
import { Buffer } from 'node:buffer';
import type { ByteCursor } from './byte-cursor.ts';
import { fieldNames, fields, fieldTypes, words } from '../model/event-fields.ts';
import { wordIds, type EventTable } from '../model/event-table.ts';
import { viewOf } from './same-bytes.ts';
import { idOfNumber } from '../model/text-ids.ts';

const [quote, zero] = [34, 48];
const longestText = 100_000;
/** The number of per-process guess slots. Processes that share one overwrite each other. */
const writers = 256;
const [yes, no] = [viewOf(Buffer.from('true')), viewOf(Buffer.from('false'))];

/** The first and last enum word ID of each field. */
const wordsOf = new Map<string, readonly (keyof typeof wordIds)[]>(Object.entries(words));
const idsOfWords = fieldNames.map((name) => wordsOf.get(name)?.map((word) => wordIds[word]) ?? []);
const firstWords = Int32Array.from(idsOfWords, (ids) => ids[0] ?? 1);
const lastWords = Int32Array.from(idsOfWords, (ids) => ids.at(-1) ?? 0);

export class ValueReader {
  readonly #table: EventTable;
  readonly #cursor: ByteCursor;
  /** The last text of each writer and field, which is likely to repeat. */
  readonly #guesses = new Int32Array(writers * fieldNames.length);
  /** The offset of the current process in `#guesses`. */
  #writer = 0;
  /** The ID of the last text read. */
  id = 0;

  constructor(table: EventTable, cursor: ByteCursor) {
    this.#table = table;
    this.#cursor = cursor;
  }

  /** Consumes and stores the value at the cursor. Returns false if it is invalid for the field. */
  read(field: number): boolean {
    switch (fieldTypes[field]) {
      case 'instant':
        return this.#instant(field);
      case 'count':
        return this.#count(field, 0);
      case 'operation':
        return this.#operation(field);
      case 'decimal':
        return this.#decimal(field);
      case 'boolean':
        return this.#boolean(field);
      case 'positive':
        return this.#count(field, 1);
      case 'milliseconds':
        return this.#amount(field) < Infinity;
      case 'word':
        return this.#word(field);
      case 'name':
      case 'text':
      case undefined:
        break;
    }
    return this.#text(field);
  }

  #operation(field: number): boolean {
    return this.#counted(field) || this.#text(field);
  }

  /** Consumes an operation ID only if it is a number of up to nine digits. */
  #counted(field: number): boolean {
    const cursor = this.#cursor;
    const from = cursor.at;
    const { bytes } = cursor;
    if (cursor.take(quote) && cursor.wholeDigits() && bytes[cursor.at] === quote) {
      const { digits, tail } = cursor;
      if (digits <= 9 && (digits === 1 || bytes[from + 1] !== zero)) {
        this.#table.setId(field, idOfNumber(tail));
        cursor.at += 1;
        return true;
      }
    }
    cursor.at = from;
    return false;
  }

  #word(field: number): boolean {
    const { texts } = this.#table;
    const last = lastWords[field] ?? 0;
    for (let id = firstWords[field] ?? 1; id <= last; id += 1) {
      if (!this.#cursor.takeText(texts, id)) continue;
      this.id = id;
      this.#table.setId(field, id);
      return true;
    }
    return this.#text(field);
  }

  #text(field: number): boolean {
    if (!this.#readText(field)) return false;
    const { id } = this;
    this.#table.setId(field, id);
    if (field === fields.process) this.#writer = (id % writers) * fieldNames.length;
    const type = fieldTypes[field];
    if (type === 'word') return id >= (firstWords[field] ?? 0) && id <= (lastWords[field] ?? 0);
    return id !== 0 && (type === 'text' || this.#cursor.to > this.#cursor.from);
  }

  /** Reads the next text into `id`, which is 0 if the text is invalid. */
  #readText(field: number): boolean {
    const { texts } = this.#table;
    const place = this.#writer + field;
    this.id = this.#guesses[place] ?? 0;
    if (this.id !== 0 && this.#cursor.takeText(texts, this.id)) return true;
    if (!this.#cursor.string()) return false;
    this.id = this.#cursor.idIn(texts, longestText);
    if (this.#cursor.plain) this.#guesses[place] = this.id;
    return true;
  }

  /** Returns NaN for a missing or negative number. */
  #amount(field: number): number {
    const value = this.#cursor.number();
    this.#table.setNumber(field, value);
    return value >= 0 ? value : NaN;
  }

  #count(field: number, min: number): boolean {
    const value = this.#amount(field);
    return value >= min && Number.isSafeInteger(value);
  }

  #boolean(field: number): boolean {
    const isTrue = this.#cursor.takeAll(yes, 4);
    this.#table.setNumber(field, isTrue ? 1 : 0);
    return isTrue || this.#cursor.takeAll(no, 5);
  }

  #decimal(field: number): boolean {
    const negative = this.#wholeNumber();
    if (negative === undefined) return false;
    const { digits, head, tail } = this.#cursor;
    if (digits <= 15) {
      const value = head * 1e9 + tail;
      this.#table.setDecimal(field, negative ? 0 - value : value);
    } else {
      const value = BigInt(head) * 1_000_000_000n + BigInt(tail);
      this.#table.setDecimal(field, negative ? -value : value);
    }
    return true;
  }

  #instant(field: number): boolean {
    const negative = this.#wholeNumber();
    if (negative === undefined) return false;
    const { head, tail } = this.#cursor;
    if (!negative) this.#table.setInstant(field, head, tail);
    else if (tail === 0) this.#table.setInstant(field, 0 - head, 0);
    else this.#table.setInstant(field, -1 - head, 1e9 - tail);
    return true;
  }

  /** Reads a quoted or bare integer. Returns whether it is negative, or undefined if invalid. */
  #wholeNumber(): boolean | undefined {
    const cursor = this.#cursor;
    if (!cursor.take(quote)) {
      const value = cursor.number();
      if (!Number.isSafeInteger(value)) return undefined;
      cursor.split(Math.abs(value));
      return value < 0;
    }
    const negative = cursor.takeMinus();
    return cursor.wholeDigits() && cursor.bytes[cursor.at++] === quote ? negative : undefined;
  }
}
