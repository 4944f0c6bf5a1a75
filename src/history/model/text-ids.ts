/**
 * Numbers for texts, equal for equal ones: a history of a million operations has few names and many
 * mentions. Texts are kept as bytes and made into strings only when somebody asks for one.
 */
import { Buffer } from 'node:buffer';
import { sameBytes, viewOf } from '../format/same-bytes.ts';

const [offsetBasis, prime] = [-2128831035, 16777619]; // FNV-1a

/** Starts a hash; `hashByte` adds each byte of the text. */
export const emptyHash = offsetBasis;

export function hashByte(hash: number, byte: number): number {
  return Math.imul(hash ^ byte, prime);
}

/** Where the memory for texts comes from. */
export interface TextRoom {
  /** For how many texts there is room at first, a power of two: what has to grow is copied. */
  readonly first: number;
  readonly ints: (length: number) => Int32Array;
  readonly bytes: (length: number) => Uint8Array;
}

const ownRoom: TextRoom = {
  first: 2 ** 8,
  ints: (length) => new Int32Array(length),
  bytes: (length) => new Uint8Array(length),
};

/** All texts as plain data, for other threads: ids stay what they are. */
export interface PackedTexts {
  /** How many ids there are, 0 for no text included. */
  readonly size: number;
  readonly bytes: Uint8Array;
  readonly starts: Int32Array;
  readonly hashes: Int32Array;
  /** Where texts are found by their hashes; without any they are made when somebody looks. */
  readonly slots: Int32Array;
  readonly tags: Uint8Array;
  readonly odd: ReadonlyMap<string, number>;
}

/**
 * The id of a text that is a whole number, as most writers count their operations: below 0, and in no
 * table. Only for fields whose ids are made so throughout.
 */
export function idOfNumber(number: number): number {
  return -1 - number;
}

/** The number of such an id. */
export function countedBy(id: number): number {
  return -1 - id;
}

/** See `TextIds.arrays`. */
export interface TextArrays {
  readonly size: number;
  readonly bytes: Uint8Array;
  readonly usedBytes: number;
  readonly starts: Int32Array;
  readonly hashes: Int32Array;
  readonly slots: Int32Array;
  readonly tags: Uint8Array;
}

export class TextIds {
  readonly #room: TextRoom;
  /** How many ids there are; all are smaller. Id 0 is no text. */
  #size = 1;
  /** By id; a hole where nobody asked yet. */
  readonly #texts: (string | undefined)[] = [];
  #bytes: Uint8Array;
  #view: DataView;
  #usedBytes = 0;
  /** Where each text begins in the bytes; it ends where the next one begins. */
  #starts: Int32Array;
  #hashes: Int32Array;
  /** Open addressing: ids by hash, 0 where free. */
  #slots: Int32Array;
  /**
   * By slot: a few bits of the hash, 0 where free. Most texts are new, and most lookups end here: a
   * quarter of the memory, so that it mostly lies in the processor's cache.
   */
  #tags: Uint8Array;
  /** Texts that UTF-8 cannot carry (half a surrogate pair). */
  #odd = new Map<string, number>();

  constructor(room = ownRoom) {
    this.#room = room;
    const { first } = room;
    this.#bytes = room.bytes(16 * first);
    this.#view = viewOf(this.#bytes);
    [this.#starts, this.#hashes] = [room.ints(first), room.ints(first)];
    [this.#slots, this.#tags] = [room.ints(2 * first), room.bytes(2 * first)];
  }

  /** What `pack` gave. Its arrays are kept, and read only. */
  static unpack({ size, bytes, starts, hashes, slots, tags, odd }: PackedTexts): TextIds {
    const opened = new TextIds();
    [opened.#size, opened.#bytes, opened.#view] = [size, bytes, viewOf(bytes)];
    opened.#usedBytes = bytes.byteLength;
    [opened.#starts, opened.#hashes, opened.#odd] = [starts, hashes, new Map(odd)];
    [opened.#slots, opened.#tags] = [slots, tags];
    for (const [text, id] of odd) opened.#keep(id, text);
    return opened;
  }

  /** Views of what is here: nothing is copied. */
  pack(): PackedTexts {
    const { size } = this;
    return {
      size,
      bytes: this.#bytes.subarray(0, this.#usedBytes),
      starts: this.#starts.subarray(0, size + 1),
      hashes: this.#hashes.subarray(0, size),
      ...{ slots: this.#slots, tags: this.#tags, odd: this.#odd },
    };
  }

  get size(): number {
    return this.#size;
  }

  /** The arrays themselves, for who adds texts to them as `idOfBytes` does; `added` tells of it. */
  get arrays(): TextArrays {
    return {
      ...{ bytes: this.#bytes, usedBytes: this.#usedBytes, size: this.#size },
      ...{ starts: this.#starts, hashes: this.#hashes, slots: this.#slots, tags: this.#tags },
    };
  }

  added(size: number, usedBytes: number): void {
    this.#size = size;
    this.#usedBytes = usedBytes;
  }

  /** The text of an id; undefined for 0. */
  text(id: number): string | undefined {
    if (id <= 0) return id === 0 ? undefined : String(countedBy(id));
    return this.#texts[id] ?? this.#decode(id);
  }

  /** The id of a text in UTF-8, whose bytes' hash the caller has made on its way. */
  idOfBytes(bytes: DataView, from: number, to: number, rawHash: number): number {
    return this.#idOfHashed(bytes, from, to, rawHash ^ (rawHash >>> 15));
  }

  #idOfHashed(bytes: DataView, from: number, to: number, hash: number): number {
    // Before looking: what was joined has no slots yet.
    if (2 * this.#size >= this.#slots.length) this.#grow();
    const found = this.find(bytes, from, to, hash);
    if (found >= 0) return found;
    const id = this.#add(bytes, from, to);
    this.#hashes[id] = hash;
    this.#slots[~found] = id;
    this.#tags[~found] = tagOf(hash);
    return id;
  }

  /** The id of a text with that hash; of one that is not here `~slot`, below 0. */
  find(bytes: DataView, from: number, to: number, hash: number): number {
    const tags = this.#tags;
    const mask = tags.length - 1;
    const tag = tagOf(hash);
    let slot = hash & mask;
    for (let found = tags[slot]; found !== 0; found = tags[slot]) {
      if (found === tag) {
        const id = this.#slots[slot] ?? 0;
        if (this.bytesOf(id) === to - from && this.isAt(id, bytes, from)) return id;
      }
      slot = (slot + 1) & mask;
    }
    return ~slot;
  }

  idOf(text: string): number {
    const bytes = Buffer.from(text, 'utf8');
    if (bytes.toString('utf8') !== text) return this.#idOfOdd(text);
    let hash = emptyHash;
    for (const byte of bytes) hash = hashByte(hash, byte);
    return this.idOfBytes(viewOf(bytes), 0, bytes.length, hash);
  }

  #idOfOdd(text: string): number {
    const known = this.#odd.get(text);
    if (known !== undefined) return known;
    const id = this.#add(this.#view, 0, 0);
    this.#keep(id, text);
    this.#odd.set(text, id);
    return id;
  }

  /** How many bytes its text has. */
  bytesOf(id: number): number {
    return (this.#starts[id + 1] ?? 0) - (this.#starts[id] ?? 0);
  }

  /** Whether its text stands there. */
  isAt(id: number, bytes: DataView, from: number): boolean {
    return sameBytes(this.#view, this.#starts[id] ?? 0, bytes, from, this.bytesOf(id));
  }

  #add(bytes: DataView, from: number, to: number): number {
    const id = this.#size;
    const end = this.#usedBytes + to - from;
    if (end > this.#bytes.length) {
      const grown = this.#room.bytes(Math.max(2 * this.#bytes.length, end));
      grown.set(this.#bytes);
      this.#bytes = grown;
      this.#view = viewOf(grown);
    }
    const shift = this.#usedBytes - from;
    for (let at = from; at < to; at += 1) this.#bytes[at + shift] = bytes.getUint8(at);
    if (id + 1 >= this.#starts.length) {
      this.#starts = this.#longer(this.#starts);
      this.#hashes = this.#longer(this.#hashes);
    }
    this.#starts[id] = this.#usedBytes;
    this.#starts[id + 1] = end;
    this.#usedBytes = end;
    this.#size = id + 1;
    return id;
  }

  #grow(): void {
    const slots = this.#room.ints(2 ** Math.ceil(Math.log2(4 * this.#size)));
    const tags = this.#room.bytes(slots.length);
    const mask = slots.length - 1;
    const odd = new Set(this.#odd.values());
    for (let id = 1; id < this.#size; id += 1) {
      if (odd.size > 0 && odd.has(id)) continue;
      const hash = this.#hashes[id] ?? 0;
      let slot = hash & mask;
      while (tags[slot] !== 0) slot = (slot + 1) & mask;
      slots[slot] = id;
      tags[slot] = tagOf(hash);
    }
    this.#slots = slots;
    this.#tags = tags;
  }

  #decode(id: number): string {
    const bytes = this.#bytes.subarray(this.#starts[id], this.#starts[id + 1]);
    const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('utf8');
    this.#keep(id, text);
    return text;
  }

  #keep(id: number, text: string): void {
    if (id >= this.#texts.length) this.#texts.length = this.#size;
    this.#texts[id] = text;
  }

  #longer(numbers: Int32Array): Int32Array {
    const grown = this.#room.ints(2 * numbers.length + 2);
    grown.set(numbers);
    return grown;
  }
}

/** 1 to 128, from the bits that choose no slot. */
function tagOf(hash: number): number {
  return (hash >>> 25) + 1;
}
