/**
 * Lines of a history look alike: what stood between two values stands there again, keys, punctuation and
 * the few words that a field may have. Compared as a whole, that needs no look at each key.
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
  /** Whose value comes next; `lineEnd` for none. */
  readonly field: number;
  /** At the end: the form of the row. It tells the words, which are among the bytes of the steps. */
  readonly form: number;
  readonly next: Step[];
}

const lineEnd = -1;
/** After how many different ones a value is left to the slow way: looking for one would take as long. */
const maxFollowers = 24;

export class LineShapes {
  readonly #table: EventTable;
  readonly #cursor: ByteCursor;
  readonly #values: ValueReader;
  /** With which lines begin. */
  readonly #first: Step[] = [];
  /** Of the line that is being read otherwise: its fields, and where their values begin and end. */
  readonly #seen = new Int32Array(3 * fieldNames.length);
  #seenLength = 0;

  constructor(table: EventTable, cursor: ByteCursor, values: ValueReader) {
    this.#table = table;
    this.#cursor = cursor;
    this.#values = values;
  }

  /** Adds the line that begins here, if it is like one that was learnt. Otherwise its begin may be set. */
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

  /** Forgets what was noted of a line. */
  begin(): void {
    this.#seenLength = 0;
  }

  /** Notes a field of the line; its value ends where the cursor is. */
  note(field: number, from: number): void {
    const at = this.#seenLength;
    this.#seen[at] = field;
    this.#seen[at + 1] = from;
    this.#seen[at + 2] = this.#cursor.at;
    this.#seenLength += 3;
  }

  /** Learns the noted line, whose row has this form, and which ends where the cursor is. */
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

  /** The steps after the one with these bytes. */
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
