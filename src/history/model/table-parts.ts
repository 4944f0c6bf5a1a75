/**
 * Event tables that several threads make and read. Rows are in memory that all of them see: each thread
 * writes its own at their place, and nothing is copied from one to another.
 */
import { EventTable, textsWithWords, type ExactNumber, type KeptEvent } from './event-table.ts';
import { RowForms, type FormFields } from './row-forms.ts';
import { shareBytes, sharedInts, shareInts } from './shared-numbers.ts';
import { TextIds, type PackedTexts, type TextRoom } from './text-ids.ts';
import { joinTexts } from './text-join.ts';

/** Room for rows that are still to be written. Memory that nobody writes to costs nothing. */
export interface TableRoom {
  readonly cells: Int32Array;
  readonly starts: Int32Array;
  /** Where in the room the rows of each part may begin; one more: the end. In cells, and in rows. */
  readonly cellBegins: readonly number[];
  readonly rowBegins: readonly number[];
}

/** What a table has beside its rows, as plain data. */
interface TableRest {
  readonly length: number;
  readonly forms: readonly FormFields[];
  readonly texts: PackedTexts;
  readonly kept: ReadonlyMap<number, KeptEvent>;
  readonly odd: ReadonlyMap<number, ExactNumber>;
}

/** A table as plain data. */
export interface PackedTable extends TableRest {
  readonly cells: Int32Array;
  readonly starts: Int32Array;
  readonly times: Float64Array;
  readonly lastNs: ReadonlyMap<number, number>;
}

/** Rows that one thread has written into its part of a room, and what has no place there. */
export type TablePart = TableRest;

/** No event is shorter: `{"atNs":1,"process":"A","kind":"complete","op":"1","outcome":"ok"}`. */
const shortestLine = 64;

/**
 * Room for the events in a text that is cut into parts of these lengths.
 * @param ints makes memory that threads share
 * @throws {RangeError} this machine has no such room
 */
export function makeRoom(lengths: readonly number[], ints = sharedInts): TableRoom {
  // A value takes fewer bytes in a row than with its key in the text.
  const cellBegins = begins(lengths.map((bytes) => Math.ceil(bytes / 4)));
  const rowBegins = begins(lengths.map((bytes) => Math.ceil(bytes / shortestLine)));
  // Rows know where they begin by numbers of 32 bits.
  if ((cellBegins.at(-1) ?? 0) >= 2 ** 31) throw new RangeError('the history is too long');
  return {
    ...{ cells: ints(cellBegins.at(-1) ?? 0), starts: ints(rowBegins.at(-1) ?? 0) },
    ...{ cellBegins, rowBegins },
  };
}

function begins(lengths: readonly number[]): readonly number[] {
  const sums = [0];
  for (const length of lengths) sums.push((sums.at(-1) ?? 0) + length);
  return sums;
}

/** An empty table that writes its rows into that part of the room. */
export function tableIn(
  { cells, starts, cellBegins, rowBegins }: TableRoom,
  part: number,
  texts?: TextRoom,
): EventTable {
  const table = new EventTable(textsWithWords(texts));
  table.cells = cells.subarray(0, cellBegins[part + 1]);
  table.starts = starts.subarray(rowBegins[part], rowBegins[part + 1]);
  table.end = cellBegins[part] ?? 0;
  return table;
}

/** What such a table has beside its rows; undefined: they had no room, and are not there. */
export function partOf({
  cells,
  starts,
  length,
  forms,
  texts,
  kept,
  odd,
}: EventTable): TablePart | undefined {
  const inRoom = [cells, starts].every(({ buffer }) => buffer instanceof SharedArrayBuffer);
  return inRoom ? { length, forms: forms.all, texts: texts.pack(), kept, odd } : undefined;
}

/** Memory of a part that can be given away with it. */
export function ownBuffers({ texts }: TablePart): ArrayBuffer[] {
  const { bytes, starts, hashes, slots, tags } = texts;
  const buffers = [bytes, starts, hashes, slots, tags].map(({ buffer }) => buffer);
  return buffers.filter((buffer) => buffer instanceof ArrayBuffer);
}

/** One table of all rows. Not in order yet. */
export function joinParts(room: TableRoom, parts: readonly TablePart[]): EventTable {
  const { texts, renamed } = joinTexts(parts.map((part) => part.texts));
  const table = new EventTable(TextIds.unpack(texts));
  table.cells = room.cells;
  table.starts = room.starts;
  parts.forEach((part, at) => {
    const begin = room.rowBegins[at] ?? 0;
    const starts = room.starts.subarray(begin, begin + part.length);
    rename(room.cells, starts, part.forms, table.forms, renamed[at]);
    // Parts have more room than rows.
    room.starts.copyWithin(table.length, begin, begin + part.length);
    for (const [row, event] of part.kept) table.kept.set(table.length + row, event);
    for (const [key, value] of part.odd) table.odd.set(key, value);
    table.length += part.length;
  });
  return table;
}

/**
 * Rewrites the rows that begin there for the forms and texts of the whole table.
 * @param names new ids of texts; undefined where they stay as they are
 */
function rename(
  cells: Int32Array,
  starts: Int32Array,
  own: readonly FormFields[],
  forms: RowForms,
  names: Int32Array | undefined,
): void {
  const numbers = Int32Array.from(own, (form) => forms.numberOf(form));
  if (names === undefined && numbers.every((number, form) => number === form)) return;
  for (const begin of starts) {
    const form = numbers[cells[begin] ?? 0] ?? 0;
    cells[begin] = form;
    if (names !== undefined) renameTexts(cells, begin, forms.texts[form] ?? noPlaces, names);
  }
}

const noPlaces = new Int32Array(0);

function renameTexts(
  cells: Int32Array,
  begin: number,
  places: Int32Array,
  names: Int32Array,
): void {
  for (const place of places) {
    const id = cells[begin + place] ?? 0;
    // Numbers of operations are below 0, and the same everywhere.
    if (id > 0) cells[begin + place] = names[id] ?? 0;
  }
}

/** The table in memory that threads share; what is there already stays. */
export function shareTable(table: EventTable): PackedTable {
  const { length, forms, kept, odd } = table;
  return {
    ...{ length, forms: forms.all, texts: shareTexts(table.texts.pack()), kept, odd },
    cells: shareInts(table.cells),
    starts: shareInts(table.starts.subarray(0, length)),
    ...{ times: table.times, lastNs: table.lastNs },
  };
}

function shareTexts(texts: PackedTexts): PackedTexts {
  return {
    ...texts,
    ...{ bytes: shareBytes(texts.bytes), starts: shareInts(texts.starts) },
    ...{ hashes: shareInts(texts.hashes), slots: shareInts(texts.slots) },
    tags: shareBytes(texts.tags),
  };
}

/** What `shareTable` gave. Its rows are not copied. */
export function unpackTable(packed: PackedTable): EventTable {
  const table = new EventTable(TextIds.unpack(packed.texts), new RowForms(packed.forms));
  const { length, cells, starts, times, lastNs } = packed;
  Object.assign(table, { length, cells, starts, times, lastNs });
  table.kept = new Map(packed.kept);
  table.odd = new Map(packed.odd);
  return table;
}
