/**
 * Caches line shapes. The bytes between values (keys, punctuation and enum words) repeat from line
 * to line, so comparing them as a block avoids parsing each key.
 */
import { Buffer } from 'node:buffer';
import type { ByteCursor } from './byte-cursor.ts';
import { fieldNames, fieldTypes } from '../model/event-fields.ts';
import type { EventTable } from '../model/event-table.ts';
import type { ValueReader } from './read-values.ts';
import { viewOf } from './same-bytes.ts';

/** Bytes before a value, or at the end of the line. */
interface Step {
  readonly bytes: DataView;
  readonly length: number;
  /** The field of the next value, or `lineEnd`. */
  readonly field: number;
  /** In the last step: the row's form, which includes the enum words that the steps matched. */
  readonly form: number;
  readonly next: Step[];
}

const lineEnd = -1;
/** The maximum branches per step. Searching more would take as long as the slow path. */
const maxFollowers = 24;

export class LineShapes {
  readonly #table: EventTable;
  readonly #cursor: ByteCursor;
  readonly #values: ValueReader;
  /** The steps that start a line. */
  readonly #first: Step[] = [];
  /** The field, start and end of each value in the line being read key by key. */
  readonly #seen = new Int32Array(3 * fieldNames.length);
  #seenLength = 0;

  constructor(table: EventTable, cursor: ByteCursor, values: ValueReader) {
    this.#table = table;
    this.#cursor = cursor;
    this.#values = values;
  }

  /** Adds the line at the cursor if its shape is known. On failure, the row may be partly set. */
  read(): boolean {
    let step = this.#follow(this.#first);
    while (step !== undefined) {
      if (step.field === lineEnd) {
        this.#table.commit(step.form);
        return true;
      }
      if (!this.#values.read(step.field)) return false;
      step = this.#follow(step.next);
    }
    return false;
  }

  #follow(steps: readonly Step[]): Step | undefined {
    for (const step of steps) if (this.#cursor.takeAll(step.bytes, step.length)) return step;
    return undefined;
  }

  /** Clears the recorded fields. */
  begin(): void {
    this.#seenLength = 0;
  }

  /** Records a field whose value ends at the cursor. */
  note(field: number, from: number): void {
    const at = this.#seenLength;
    this.#seen[at] = field;
    this.#seen[at + 1] = from;
    this.#seen[at + 2] = this.#cursor.at;
    this.#seenLength += 3;
  }

  /** Learns the shape of the recorded line, which has this form and ends at the cursor. */
  learn(from: number, form: number): void {
    let steps = this.#first;
    let begin = from;
    for (let at = 0; at < this.#seenLength; at += 3) {
      const field = this.#seen[at] ?? 0;
      if (fieldTypes[field] === 'word') continue;
      steps = this.#learn(steps, [begin, this.#seen[at + 1] ?? 0], field, form);
      begin = this.#seen[at + 2] ?? 0;
    }
    this.#learn(steps, [begin, this.#cursor.at], lineEnd, form);
  }

  /** Finds or adds the step with these bytes, and returns its successors. */
  #learn(
    steps: Step[],
    [from, to]: readonly [number, number],
    field: number,
    form: number,
  ): Step[] {
    const bytes = Buffer.from(this.#cursor.bytes.subarray(from, to));
    const known = steps.find(
      (step) => step.field === field && bytes.equals(new Uint8Array(step.bytes.buffer)),
    );
    if (known !== undefined) return known.next;
    const step: Step = {
      ...{ bytes: viewOf(Uint8Array.from(bytes)), length: to - from },
      ...{ field, form, next: [] },
    };
    if (steps.length < maxFollowers) steps.push(step);
    return step.next;
  }
}
