/** Keeps the keys of a snapshot outside the JavaScript heap: a million short strings take about 60 MiB. */
import { rowsOf, type KeyValue } from './key-values.ts';

const bucketCount = 2 ** 18;
const slabBytes = 1024 ** 2;
/** The address of the previous entry of its bucket, and the length of its JSON. */
const headerBytes = 12;

/** FNV-1a. */
function bucketOf(name: string): number {
  let hash = 0x811c9dc5;
  for (let index = 0; index < name.length; index += 1)
    hash = Math.imul(hash ^ name.charCodeAt(index), 0x01000193);
  return (hash >>> 0) % bucketCount;
}

/** A hash table whose entries follow each other in large buffers. */
export class SavedKeys {
  /** The address of the last entry of each bucket, or 0. It names a slab, and an offset in it. */
  readonly #lastAddresses = new Float64Array(bucketCount);
  /** A large entry has its own. */
  readonly #slabs: Buffer[] = [];
  #usedBytes = slabBytes;
  rowCount = 0;

  add(key: KeyValue): void {
    const json = JSON.stringify(key);
    const lengthBytes = Buffer.byteLength(json);
    let slab = this.#slabs.at(-1);
    if (slab === undefined || this.#usedBytes + headerBytes + lengthBytes > slabBytes) {
      slab = Buffer.allocUnsafeSlow(Math.max(slabBytes, headerBytes + lengthBytes));
      this.#slabs.push(slab);
      this.#usedBytes = 0;
    }
    const [bucket, offset] = [bucketOf(key[0]), this.#usedBytes];
    slab.writeDoubleLE(this.#lastAddresses[bucket] ?? 0, offset);
    slab.writeUInt32LE(lengthBytes, offset + 8);
    slab.write(json, offset + headerBytes);
    this.#lastAddresses[bucket] = this.#slabs.length * slabBytes + offset;
    this.#usedBytes += headerBytes + lengthBytes;
    const [, , , kind, members] = key;
    this.rowCount += rowsOf(kind, members).length;
  }

  /** @returns the key of that name in each database, in the order in which they were added */
  get(name: string): readonly KeyValue[] {
    const found = this.#chain(this.#lastAddresses[bucketOf(name)] ?? 0).filter(
      ([own]) => own === name,
    );
    return [...new Map(found.map((key) => [key[1], key])).values()];
  }

  *names(): Iterable<string> {
    for (const address of this.#lastAddresses)
      if (address !== 0) yield* new Set(this.#chain(address).map(([name]) => name));
  }

  #chain(address: number): readonly KeyValue[] {
    const slab = this.#slabs[Math.floor(address / slabBytes) - 1];
    if (slab === undefined) return [];
    const offset = address % slabBytes;
    const start = offset + headerBytes;
    const json = slab.toString('utf8', start, start + slab.readUInt32LE(offset + 8));
    return [...this.#chain(slab.readDoubleLE(offset)), JSON.parse(json) as KeyValue];
  }
}
