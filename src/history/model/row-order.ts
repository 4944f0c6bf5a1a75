/**
 * Puts the rows of an event table in the order of `seq`, and gives each its instant. Without any `seq`
 * their order is that of time, and of their coming where equal.
 */
import { fields } from './event-fields.ts';
import type { EventTable } from './event-table.ts';

const { seq, atNs, clock } = fields;

/** Call it after the last row; and again after rows that were added later, with a `seq`. */
export function putInOrder(table: EventTable): void {
  const wasInOrder = table.times.length > 0;
  const numbered = wasInOrder || table.length === 0 || table.has(seq, 0);
  const compare = numbered ? bySeq(table) : byTimeOfOneClock(table);
  if (giveTimes(table, compare)) return;
  permute(table, compare);
  giveTimes(table, compare);
}

type Compare = (row: number, other: number) => number;

function bySeq(table: EventTable): Compare {
  return (row, other) => table.seq(row) - table.seq(other);
}

/** Events of different clocks have no common time: each clock's events stay together. */
function byTimeOfOneClock(table: EventTable): Compare {
  return (row, other) => {
    if (table.id(clock, row) !== table.id(clock, other)) {
      return (table.text(clock, row) ?? '') < (table.text(clock, other) ?? '') ? -1 : 1;
    }
    return compareInstants(table, row, other);
  };
}

function compareInstants(table: EventTable, row: number, other: number): number {
  const apart = table.seconds(atNs, row) - table.seconds(atNs, other);
  return apart === 0 ? table.nanoseconds(atNs, row) - table.nanoseconds(atNs, other) : apart;
}

function permute(table: EventTable, compare: Compare): void {
  const order = Uint32Array.from({ length: table.length }, (_, row) => row);
  // Equal ones stay in the order of their coming.
  order.sort((a, b) => compare(a, b) || a - b);
  const places = new Map<number, number>();
  const { starts, kept } = table;
  table.starts = new Int32Array(order.length);
  order.forEach((row, place) => {
    table.starts[place] = starts[row] ?? 0;
    if (kept.has(row)) places.set(row, place);
  });
  table.kept = new Map([...kept].map(([row, event]) => [places.get(row) ?? row, event]));
}

/** The events of one clock: where its times count from, and how far they reach. */
class Span {
  readonly #seconds: number;
  readonly #nanoseconds: number;
  firstNs = 0;
  lastNs = 0;

  /** @param row the first of that clock */
  constructor(table: EventTable, row: number) {
    this.#seconds = table.seconds(atNs, row);
    this.#nanoseconds = table.nanoseconds(atNs, row);
  }

  timeOf(table: EventTable, row: number): number {
    const time = table.since(this.#seconds, this.#nanoseconds, atNs, row);
    if (time < this.firstNs) this.firstNs = time;
    if (time > this.lastNs) this.lastNs = time;
    return time;
  }
}

/**
 * Instants count from the earliest event of each clock, so that they are small and exact. False: the rows
 * are not in order, and have none yet. One pass over the rows for both: there are many.
 */
function giveTimes(table: EventTable, compare: Compare): boolean {
  const times = new Float64Array(table.length);
  const spans = new Map<number, Span>();
  let clockId = -1;
  let span = new Span(table, 0);
  for (let row = 0; row < table.length; row += 1) {
    if (row > 0 && compare(row - 1, row) > 0) return false;
    // Mostly there is but one clock.
    if (table.id(clock, row) !== clockId) {
      clockId = table.id(clock, row);
      span = spans.get(clockId) ?? new Span(table, row);
      spans.set(clockId, span);
    }
    times[row] = span.timeOf(table, row);
  }
  if ([...spans.values()].some(({ firstNs }) => firstNs < 0)) {
    for (let row = 0; row < table.length; row += 1) {
      times[row] = (times[row] ?? 0) - (spans.get(table.id(clock, row))?.firstNs ?? 0);
    }
  }
  table.times = times;
  table.lastNs = new Map([...spans].map(([id, { firstNs, lastNs }]) => [id, lastNs - firstNs]));
  return true;
}
