/** Memory in which threads read a history together, JavaScript and WebAssembly alike. */
import { sharedInts } from '../model/shared-numbers.ts';
import { makeRoom, type TableRoom } from '../model/table-parts.ts';
import type { TextRoom } from '../model/text-ids.ts';

/** A part of the memory that one thread gives out as it likes. */
export interface OwnPlace {
  readonly from: number;
  readonly to: number;
}

export interface ReadingMemory {
  readonly memory: WebAssembly.Memory;
  readonly room: TableRoom;
  /** One for each part of the file. */
  readonly places: readonly OwnPlace[];
}

const pageBytes = 2 ** 16;
/** What the module declares: 4 GiB. */
const maxPages = 2 ** 16;
/** Of a place, beside texts: the piece that is read, and steps. */
const minPlaceBytes = 2 ** 24;

/**
 * Memory for the parts of a file, which have these lengths. What nobody writes to costs nothing.
 * @throws {RangeError} this machine has no such room, or WebAssembly cannot reach as far
 */
export function makeReadingMemory(lengths: readonly number[]): ReadingMemory {
  const bytes = lengths.reduce((sum, length) => sum + length, 0);
  // Rows and their begins; and texts, which in most histories take a tenth of what is here.
  const placeBytes = lengths.map((length) => minPlaceBytes + Math.ceil(length / 2));
  const max = bytes + bytes / 16 + placeBytes.reduce((sum, length) => sum + length, 0);
  const pages = Math.ceil(max / pageBytes) + 1;
  if (pages > maxPages) throw new RangeError('the history is too long for WebAssembly');
  const memory = new WebAssembly.Memory({ initial: pages, maximum: pages, shared: true });
  // Address 0 stands for nothing.
  let at = pageBytes / 2;
  const take = (length: number): number => {
    const from = at;
    at += Math.ceil(length / 16) * 16;
    return from;
  };
  const room = makeRoom(
    lengths,
    (length) => new Int32Array(memory.buffer, take(4 * length), length),
  );
  const places = placeBytes.map((length) => {
    const from = take(length);
    return { from, to: from + length };
  });
  return { memory, room, places };
}

/** Of a long place: memory for each text at first. Most histories have fewer texts. */
const bytesPerText = 2 ** 7;

/** Gives out the memory of a place, each byte once. */
export class PlaceRoom implements TextRoom {
  readonly first: number;
  readonly #buffer: ArrayBufferLike;
  readonly #to: number;
  #at: number;

  constructor({ buffer }: WebAssembly.Memory, { from, to }: OwnPlace) {
    this.first = 2 ** Math.floor(Math.log2((to - from) / bytesPerText));
    this.#buffer = buffer;
    this.#at = from;
    this.#to = to;
  }

  /** From other memory once the place is full. */
  ints = (length: number): Int32Array => {
    const from = this.#take(4 * length);
    return from === undefined ? sharedInts(length) : new Int32Array(this.#buffer, from, length);
  };

  bytes = (length: number): Uint8Array => {
    const from = this.#take(length);
    return from === undefined
      ? new Uint8Array(new SharedArrayBuffer(length))
      : new Uint8Array(this.#buffer, from, length);
  };

  #take(length: number): number | undefined {
    const from = this.#at;
    const next = from + Math.ceil(length / 16) * 16;
    if (next > this.#to) return undefined;
    this.#at = next;
    return from;
  }
}
