/**
 * Reads history lines into an event table directly from bytes. JSON.parse would take several times
 * as long and allocate a gigabyte of objects. A line is accepted only if the schema would accept it
 * with the same values. Other lines go to the schema, which reports precise errors.
 */
import { Buffer } from 'node:buffer';
import { ByteCursor } from './byte-cursor.ts';
import {
  fieldNames,
  fields,
  highBit,
  lowBit,
  shapes,
  words,
  type FieldBits,
} from '../model/event-fields.ts';
import { wordIds, type EventTable } from '../model/event-table.ts';
import { LineShapes } from './line-shapes.ts';
import { ValueReader } from './read-values.ts';
import { viewOf } from './same-bytes.ts';

const [comma, colon, open, close] = [44, 58, 123, 125];

/** Includes the colon, since almost all writers put no space before it. */
const quotedKeys = fieldNames.map((name) => viewOf(Buffer.from(`"${name}":`)));
/** Fields indexed by the first byte of their name. */
const fieldsByLetter = Array.from({ length: 256 }, (_, byte) =>
  fieldNames.flatMap((name, field) => (name.charCodeAt(0) === byte ? [field] : [])),
);
const fieldOfKey: ReadonlyMap<string, number> = new Map(Object.entries(fields));
const kindShapes = new Map<number, { readonly required: FieldBits; readonly allowed: FieldBits }>(
  words.kind.map((kind) => [wordIds[kind], shapes[kind]]),
);

export class LineReader {
  readonly #table: EventTable;
  readonly #cursor = new ByteCursor();
  readonly #values: ValueReader;
  readonly #shapes: LineShapes;

  constructor(table: EventTable) {
    this.#table = table;
    this.#values = new ValueReader(table, this.#cursor);
    this.#shapes = new LineShapes(table, this.#cursor, this.#values);
  }

  /**
   * Adds the line at `from` to the table. Every line in `bytes` must end with a line break. Returns
   * the start of the next line, or -1 if nothing was added and the schema must parse it.
   */
  read(bytes: Buffer, from: number): number {
    const cursor = this.#cursor;
    cursor.goTo(bytes, from);
    if (this.#shapes.read()) return cursor.at;
    cursor.at = from;
    const form = this.#line();
    if (form < 0) return -1;
    this.#shapes.learn(from, form);
    return cursor.at;
  }

  /** Reads a line of a new shape, key by key. Returns the form of its row, or -1. */
  #line(): number {
    const cursor = this.#cursor;
    if (!cursor.take(open)) return -1;
    this.#shapes.begin();
    let [low, high, kind] = [0, 0, 0];
    do {
      const field = this.#field();
      if (field < 0) return -1;
      const lowOne = lowBit(field);
      const highOne = highBit(field);
      // Leave duplicate keys to the slow path.
      if (((low & lowOne) | (high & highOne)) !== 0) return -1;
      cursor.skipBlanks();
      const from = cursor.at;
      if (!this.#values.read(field)) return -1;
      this.#shapes.note(field, from);
      low |= lowOne;
      high |= highOne;
      if (field === fields.kind) kind = this.#values.id;
    } while (cursor.take(comma));
    if (!cursor.take(close) || !cursor.takeLineEnd() || !isShape(kind, low, high)) return -1;
    return this.#table.commitFields(low, high);
  }

  /** Consumes the next key and its colon. Returns its field, or -1 if it is unknown. */
  #field(): number {
    const cursor = this.#cursor;
    cursor.skipBlanks();
    const likely = fieldsByLetter[cursor.bytes[cursor.at + 1] ?? 0];
    return likely?.find((field) => this.#takeKey(field)) ?? this.#spaced();
  }

  #takeKey(field: number): boolean {
    const key = quotedKeys[field];
    return key !== undefined && this.#cursor.takeAll(key, key.byteLength);
  }

  /** Handles an unknown key, or one with blanks before the colon. */
  #spaced(): number {
    if (!this.#cursor.string()) return -1;
    const field = fieldOfKey.get(this.#cursor.raw()) ?? -1;
    return this.#cursor.take(colon) ? field : -1;
  }
}

function isShape(kind: number, low: number, high: number): boolean {
  const shape = kindShapes.get(kind);
  if (shape === undefined) return false;
  const { required, allowed } = shape;
  const missing = (required.low & ~low) | (required.high & ~high);
  return (missing | (low & ~allowed.low) | (high & ~allowed.high)) === 0;
}
