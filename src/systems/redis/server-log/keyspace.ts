/** The watched keys of a server, as a log leaves them after each command. */
import { getOrInsert } from '../../../base/domain/get-or-insert.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { RedisSibling } from '../conventions/types.ts';
import type { WatchedPlace, WatchedKeys } from './watched-keys.ts';

export interface StoredKey {
  /** `other`: the key may exist, but the log does not show its content. */
  readonly type: 'string' | 'hash' | 'set' | 'zset' | 'other';
  readonly value?: Text;
  /** The value is the result of an increment, so it is no owner. */
  readonly isCounted?: true;
  /** The fields of a hash with their values, or the members of a set with any scores. */
  readonly items?: Map<Text, Text>;
  expiresAtMs?: number | undefined;
  fieldExpiries?: Map<Text, number | undefined>;
}

/** A larger collection is data. */
export const maxItems = 5000;

export class Database {
  /** The keys that were written since the caller last cleared this. */
  readonly changed = new Set<Text>();
  /** Whether a key that the log has not written is known to be absent. */
  isWhole: boolean;
  readonly #keys = new Map<Text, StoredKey>();
  readonly #watched: WatchedKeys;

  constructor(watched: WatchedKeys, isWhole: boolean) {
    this.#watched = watched;
    this.isWhole = isWhole;
  }

  get(key: Text): StoredKey | undefined {
    return this.#keys.get(key);
  }

  /** The value of a string, or of a field. */
  valueAt({ key, field }: WatchedPlace): Text | undefined {
    const stored = this.#keys.get(key);
    return field === undefined ? stored?.value : stored?.items?.get(field);
  }

  /** `undefined` deletes the key. */
  set(key: Text, stored: StoredKey | undefined): void {
    if (!this.#watched.hasKey(key)) return;
    if (stored === undefined) this.#keys.delete(key);
    else this.#keys.set(key, stored);
    this.changed.add(key);
  }

  /** Changes the items of a collection. As on the server, an empty one does not exist. */
  edit(key: Text, type: StoredKey['type'], change: (items: Map<Text, Text>) => void): void {
    const stored = this.#keys.get(key) ?? { type, items: new Map<Text, Text>() };
    const { items } = stored;
    if (items === undefined) return;
    change(items);
    for (const field of items.keys()) if (!this.#watched.has({ key, field })) items.delete(field);
    if (items.size > maxItems) this.set(key, { type: 'other', expiresAtMs: stored.expiresAtMs });
    else this.set(key, items.size === 0 ? undefined : stored);
  }

  /** Exchanges all keys with another database. */
  swap(other: Database): void {
    for (const key of new Set([...this.#keys.keys(), ...other.#keys.keys()])) {
      const own = this.get(key);
      this.set(key, other.get(key));
      other.set(key, own);
    }
  }

  flush(): void {
    for (const key of this.#keys.keys()) this.set(key, undefined);
    this.isWhole = true;
  }
}

export class Keyspace {
  readonly databases = new Map<number, Database>();
  selected = 0;
  readonly #watched: WatchedKeys;
  #isWhole: boolean;

  constructor(watched: WatchedKeys, isWhole: boolean) {
    this.#watched = watched;
    this.#isWhole = isWhole;
  }

  database(index = this.selected): Database {
    return getOrInsert(this.databases, index, () => new Database(this.#watched, this.#isWhole));
  }

  /** Notes that keys may exist which the log has not shown. */
  markIncomplete(): void {
    this.#isWhole = false;
    for (const database of this.databases.values()) database.isWhole = false;
  }
}

/** The key in the form that conventions decode. Its TTL counts from the epoch. */
export function toSibling(key: Text, { type, value, items, expiresAtMs }: StoredKey): RedisSibling {
  const ttlMs = expiresAtMs;
  if (value !== undefined) return { key, type, ttlMs, value };
  if (items === undefined) return { key, type, ttlMs };
  if (type === 'hash') return { key, type, ttlMs, fields: items };
  const members = [...items]
    .map(([member, score]) => (type === 'set' ? { member } : { member, score: scoreOf(score) }))
    .sort((a, b) => (a.score ?? 0) - (b.score ?? 0));
  return { key, type, ttlMs, members, memberCount: members.length };
}

export function scoreOf(text: string): number {
  return Number(text.replace(/inf$/i, 'Infinity'));
}

export function pairsIn<T>(words: readonly T[]): (readonly [T, T])[] {
  return words.flatMap((word, at) => {
    const next = words[at + 1];
    return at % 2 === 0 && next !== undefined ? [[word, next] as const] : [];
  });
}
