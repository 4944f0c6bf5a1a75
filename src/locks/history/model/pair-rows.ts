/** Pairs completions with invocations, and records the first pairing error. */
import { fields } from './event-fields.ts';
import { wordIds, type EventTable } from './event-table.ts';
import { countedBy } from './text-ids.ts';

export interface Pairs {
  /** By row of an invocation: the row of its completion, or -1. */
  readonly completions: Int32Array;
  /** Describes the first completion or invocation that cannot be paired. */
  readonly problem: string | undefined;
}

export function pairRows(table: EventTable): Pairs {
  const pairing = new Pairing(table);
  for (let row = 0; row < table.length; row += 1) {
    const kind = table.id(fields.kind, row);
    if (kind === wordIds.complete) pairing.complete(row);
    else if (kind === wordIds.invoke) pairing.begin(row);
  }
  return pairing;
}

const [unused, done] = [0, -1];

class Pairing {
  readonly completions: Int32Array;
  problem: string | undefined;
  readonly #table: EventTable;
  /** The number of interned strings. */
  readonly #size: number;
  /** By operation slot: unused, done, or the row of the open invocation plus one. */
  readonly #states: Int32Array;
  /** Numeric IDs below this value use the slots that follow those of the strings. */
  readonly #small: number;
  /** Slots of larger numeric IDs, assigned in order of appearance. */
  readonly #large = new Map<number, number>();

  constructor(table: EventTable) {
    this.#table = table;
    this.#size = table.texts.size;
    this.completions = new Int32Array(table.length).fill(-1);
    this.#small = 2 * table.length;
    this.#states = new Int32Array(table.texts.size + this.#small + table.length);
  }

  begin(row: number): void {
    const op = this.#placeOf(this.#table.id(fields.op, row));
    if (this.#states[op] === unused) this.#states[op] = row + 1;
    else this.#complain(row, 'uses the operation id', 'again');
  }

  complete(row: number): void {
    const op = this.#placeOf(this.#table.id(fields.op, row));
    const state = this.#states[op] ?? unused;
    if (state <= 0) {
      const what = state === done ? 'a second time' : 'which was never invoked';
      this.#complain(row, 'completes', what);
      return;
    }
    const invoke = state - 1;
    this.completions[invoke] = row;
    this.#states[op] = done;
    if (!this.#follows(row, invoke)) {
      this.#complain(row, 'completes', 'before it was invoked, or on another clock');
    }
  }

  #placeOf(id: number): number {
    if (id >= 0) return id;
    const number = countedBy(id);
    if (number < this.#small) return this.#size + number;
    const place = this.#large.get(number) ?? this.#size + this.#small + this.#large.size;
    this.#large.set(number, place);
    return place;
  }

  #follows(row: number, invoke: number): boolean {
    const { times } = this.#table;
    const { clock } = fields;
    const sameClock = this.#table.id(clock, invoke) === this.#table.id(clock, row);
    return sameClock && (times[row] ?? 0) >= (times[invoke] ?? 0);
  }

  #complain(row: number, did: string, how: string): void {
    const seq = this.#table.seq(row);
    this.problem ??= `event ${seq} ${did} "${this.#table.text(fields.op, row) ?? ''}" ${how}`;
  }
}
