/**
 * Interns strings as numeric IDs, because a large history repeats a few names many times. Strings
 * are stored as bytes and decoded on demand.
 */
import { Buffer } from 'node:buffer';
import { sameBytes, viewOf } from '../format/same-bytes.ts';

const [offsetBasis, prime] = [-2128831035, 16777619]; // FNV-1a

/** Starts a hash; `hashByte` adds each byte of the text. */
export const emptyHash = offsetBasis;

export function hashByte(hash: number, byte: number): number {
  return Math.imul(hash ^ byte, prime);
}

/** Must be a power of two. */
const initialCapacity = 2 ** 8;

/**
 * Encodes an integer string, such as a typical operation ID, as a negative ID without interning it.
 * A field must use this encoding consistently.
 */
export function idOfNumber(number: number): number {
  return -1 - number;
}

/** The inverse of `idOfNumber`. */
export function countedBy(id: number): number {
  return -1 - id;
}

export class TextIds {
  /** The next free ID. ID 0 means no string. */
  #size = 1;
  /** Decoded strings by id, filled on demand. */
  readonly #texts: (string | undefined)[] = [];
  #bytes: Uint8Array = new Uint8Array(16 * initialCapacity);
  #view = viewOf(this.#bytes);
  #usedBytes = 0;
  /** Where each text begins in the bytes; it ends where the next one begins. */
  #starts: Int32Array = new Int32Array(initialCapacity);
  #hashes: Int32Array = new Int32Array(initialCapacity);
  /** Open addressing: ids by hash, 0 where free. */
  #slots: Int32Array = new Int32Array(2 * initialCapacity);
  /**
   * A few hash bits per slot, or 0 if free. Most lookups are for new strings and end here. At a
   * quarter of the size of the slots, this array mostly stays in the CPU cache.
   */
  #tags: Uint8Array = new Uint8Array(2 * initialCapacity);
  /** Strings with a lone surrogate, which UTF-8 cannot encode. */
  readonly #odd = new Map<string, number>();

  get size(): number {
    return this.#size;
  }

  /** The text of an id; undefined for 0. */
  text(id: number): string | undefined {
    if (id <= 0) return id === 0 ? undefined : String(countedBy(id));
    return this.#texts[id] ?? this.#decode(id);
  }

  /** Interns UTF-8 bytes that the caller has already hashed. */
  idOfBytes(bytes: DataView, from: number, to: number, rawHash: number): number {
    return this.#idOfHashed(bytes, from, to, rawHash ^ (rawHash >>> 15));
  }

  #idOfHashed(bytes: DataView, from: number, to: number, hash: number): number {
    if (2 * this.#size >= this.#slots.length) this.#grow();
    const found = this.#find(bytes, from, to, hash);
    if (found >= 0) return found;
    const id = this.#add(bytes, from, to);
    this.#hashes[id] = hash;
    this.#slots[~found] = id;
    this.#tags[~found] = tagOf(hash);
    return id;
  }

  /** Returns the string's ID, or `~slot` (negative) if it is not present. */
  #find(bytes: DataView, from: number, to: number, hash: number): number {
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

  /** Returns the string's length in bytes. */
  bytesOf(id: number): number {
    return (this.#starts[id + 1] ?? 0) - (this.#starts[id] ?? 0);
  }

  /** Whether `bytes` contains the string at offset `from`. */
  isAt(id: number, bytes: DataView, from: number): boolean {
    return sameBytes(this.#view, this.#starts[id] ?? 0, bytes, from, this.bytesOf(id));
  }

  #add(bytes: DataView, from: number, to: number): number {
    const id = this.#size;
    const end = this.#usedBytes + to - from;
    if (end > this.#bytes.length) {
      const grown = new Uint8Array(Math.max(2 * this.#bytes.length, end));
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
    const slots = new Int32Array(2 ** Math.ceil(Math.log2(4 * this.#size)));
    const tags = new Uint8Array(slots.length);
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
    const grown = new Int32Array(2 * numbers.length + 2);
    grown.set(numbers);
    return grown;
  }
}

/** Returns 1 to 128, from the bits that do not select the slot. */
function tagOf(hash: number): number {
  return (hash >>> 25) + 1;
}
