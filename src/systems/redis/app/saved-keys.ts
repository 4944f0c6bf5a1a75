/** Keeps the keys of a snapshot compactly: a million short strings take about 60 MiB. */
import { rowsOf, type KeyValue } from './key-values.ts';

const bucketCount = 8192;
const keysPerChunk = 8;

/** FNV-1a. */
function bucketOf(name: string): number {
  let hash = 0x811c9dc5;
  for (let index = 0; index < name.length; index += 1)
    hash = Math.imul(hash ^ name.charCodeAt(index), 0x01000193);
  return (hash >>> 0) % bucketCount;
}

/** In this order, `SavedKeys.get` parses each bucket once. */
export function inLookupOrder(names: Iterable<string>): readonly string[] {
  const buckets: string[][] = [];
  for (const name of names) (buckets[bucketOf(name)] ??= []).push(name);
  return buckets.flat();
}

export class SavedKeys {
  /** Each is the JSON of a list of keys. */
  readonly #chunks = new Map<number, string[]>();
  readonly #pending = new Map<number, KeyValue[]>();
  #parsed: { readonly bucket: number; readonly keys: readonly KeyValue[] } | undefined;
  rowCount = 0;

  add(key: KeyValue): void {
    const bucket = bucketOf(key[0]);
    const pending = [...(this.#pending.get(bucket) ?? []), key];
    this.#pending.set(bucket, pending.length < keysPerChunk ? pending : []);
    if (pending.length === keysPerChunk)
      this.#chunks.set(bucket, [...(this.#chunks.get(bucket) ?? []), JSON.stringify(pending)]);
    this.#parsed = undefined;
    this.rowCount += rowsOf(key).length;
  }

  /** @returns the key of that name in each database */
  get(name: string): readonly KeyValue[] {
    const found = this.#keysIn(bucketOf(name)).filter(([own]) => own === name);
    return [...new Map(found.map((key) => [key[1], key])).values()];
  }

  *names(): Iterable<string> {
    for (const bucket of this.#pending.keys())
      yield* new Set(this.#keysIn(bucket).map(([name]) => name));
  }

  #keysIn(bucket: number): readonly KeyValue[] {
    if (this.#parsed?.bucket !== bucket) {
      const chunks = this.#chunks.get(bucket) ?? [];
      const keys = chunks.flatMap((chunk) => JSON.parse(chunk) as readonly KeyValue[]);
      this.#parsed = { bucket, keys: [...keys, ...(this.#pending.get(bucket) ?? [])] };
    }
    return this.#parsed.keys;
  }
}
