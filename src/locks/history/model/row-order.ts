/**
 * Sorts an event table by `seq` and computes each row's time. Without `seq`, sorts by time and then
 * by insertion order.
 */
import { fields } from './event-fields.ts';
import type { EventTable } from './event-table.ts';

const { seq, atNs, clock } = fields;

/** Call after adding the last row. Rows added later require a `seq` and another call. */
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
  // Ties keep their insertion order.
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

/** The origin and time range of one clock's events. */
class Span {
  readonly #seconds: number;
  readonly #nanoseconds: number;
  firstNs = 0;
  lastNs = 0;

  /** @param row the clock's first row */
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
 * Computes times relative to each clock's earliest event, so that they are small and exact. The
 * same pass checks the order. Returns false without setting times if the rows are unsorted.
 */
function giveTimes(table: EventTable, compare: Compare): boolean {
  const times = new Float64Array(table.length);
  const spans = new Map<number, Span>();
  let clockId = -1;
  let span = new Span(table, 0);
  for (let row = 0; row < table.length; row += 1) {
    if (row > 0 && compare(row - 1, row) > 0) return false;
    // Most histories have one clock.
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
