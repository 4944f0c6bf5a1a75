/** Restores and compares only the keys that a Redis server reports as changed. */
import { isDeepStrictEqual } from 'node:util';
import pLimit from 'p-limit';
import { bytesToText } from '../../../base/domain/text.ts';
import type { KeyTracking } from '../client/connection.ts';
import { tolerated } from '../client/errors.ts';
import type { ServerConnection, TargetConnection } from '../client/outcomes.ts';
import {
  deleteKeys,
  keysPerRequest,
  readKeys,
  scanValues,
  send,
  writeKey,
  type KeyValue,
} from './key-values.ts';
import { SavedKeys } from './saved-keys.ts';

/** The key of that name in each database, at the first snapshot and now. */
export interface KeyChange {
  readonly name: string;
  readonly before: readonly KeyValue[];
  readonly now: readonly KeyValue[];
}

const trackedKinds = ['string', 'list', 'set', 'zset', 'hash'];

/** The server reports neither a TTL that runs down, nor changes to the consumer groups of a stream. */
function isTracked([, , ttlMs, kind]: KeyValue): boolean {
  return ttlMs === 0 && trackedKinds.includes(kind);
}

function isSame(one: readonly KeyValue[], other: readonly KeyValue[]): boolean {
  return one.every(isTracked) && isDeepStrictEqual(one, other);
}

function* inBatches(names: readonly string[]): Iterable<readonly string[]> {
  for (let first = 0; first < names.length; first += keysPerRequest)
    yield names.slice(first, first + keysPerRequest);
}

/** The snapshots of a server, a Sentinel group or a cluster, until it is erased. */
export class RedisSnapshots {
  readonly #connection: Pick<TargetConnection, 'primaries' | 'send'>;
  readonly #first = new SavedKeys();
  /** The names whose keys may differ from `#first`. */
  readonly #suspects = new Set<string>();
  #trackings: readonly KeyTracking[] = [];
  /** The `describe` of the tracked servers. Undefined if a change may have been missed. */
  #tracked: string | undefined;
  #isClosed = false;

  constructor(connection: Pick<TargetConnection, 'primaries' | 'send'>) {
    this.#connection = connection;
  }

  /** @returns the keys of the first snapshot */
  async start(): Promise<SavedKeys> {
    await this.#scan(await this.#connection.primaries(), (key) => {
      this.#first.add(key);
      if (!isTracked(key)) this.#suspects.add(key[0]);
    });
    return this.#first;
  }

  async take(): Promise<() => Promise<void>> {
    const saved = new Map((await this.changes()).map(({ name, now }) => [name, now]));
    return async () => {
      const current = new Map((await this.changes()).map(({ name, now }) => [name, now]));
      const wanted = (name: string): readonly KeyValue[] =>
        saved.get(name) ?? this.#first.get(name);
      const stale = [...new Set([...current.keys(), ...saved.keys()])].filter(
        (name) => !isSame(wanted(name), current.get(name) ?? this.#first.get(name)),
      );
      const primaries = await this.#connection.primaries();
      for (const names of inBatches(stale)) {
        await Promise.all(primaries.map((primary) => deleteKeys(primary, names)));
        await pLimit(32).map(names.flatMap(wanted), (key) => writeKey(this.#connection, key));
      }
    };
  }

  async changes(): Promise<readonly KeyChange[]> {
    const primaries = await this.#connection.primaries();
    if (!(await this.#catchUp(primaries))) {
      for (const name of this.#first.names()) this.#suspects.add(name);
      await this.#scan(primaries, ([name]) => this.#suspects.add(name));
    }
    const changes: KeyChange[] = [];
    for (const names of inBatches([...this.#suspects])) {
      const found = await this.#read(primaries, names);
      for (const name of names) {
        const [before, now] = [this.#first.get(name), found.get(name) ?? []];
        if (isSame(before, now)) continue;
        this.#suspects.add(name);
        changes.push({ name, before, now });
      }
    }
    return changes;
  }

  close(): void {
    this.#isClosed = true;
    this.#stopTracking();
  }

  /** The names stop being suspects before the read, so that a later change makes them suspects again. */
  async #read(
    primaries: readonly ServerConnection[],
    names: readonly string[],
  ): Promise<ReadonlyMap<string, readonly KeyValue[]>> {
    for (const name of names) this.#suspects.delete(name);
    const replies = await Promise.all(primaries.map((one) => readKeys(one, names))).catch(
      (error: unknown) => {
        this.#stopTracking();
        throw error;
      },
    );
    const found = new Map<string, readonly KeyValue[]>();
    for (const key of replies.flat()) found.set(key[0], [...(found.get(key[0]) ?? []), key]);
    return found;
  }

  /** @returns whether every change so far has been reported */
  async #catchUp(primaries: readonly ServerConnection[]): Promise<boolean> {
    const replies = await Promise.all(this.#trackings.map((one) => one.catchUp().catch(tolerated)));
    const isConnected = !replies.some((reply) => reply instanceof Error);
    return isConnected && (await describe(primaries)) === this.#tracked;
  }

  /** Starts to track the changes, and then reads every key. */
  async #scan(
    primaries: readonly ServerConnection[],
    onKey: (key: KeyValue) => void,
  ): Promise<void> {
    this.#stopTracking();
    const description = await describe(primaries);
    let flushes = 0;
    const onChange = (keys: readonly Buffer[] | null): void => {
      for (const key of keys ?? []) this.#suspects.add(bytesToText(key));
      if (keys !== null) return;
      flushes += 1;
      this.#tracked = undefined;
    };
    const started = await Promise.all(
      primaries.map((primary) => primary.trackKeys(onChange).catch(tolerated)),
    );
    this.#trackings = started.flatMap((one) => (one instanceof Error ? [] : (one ?? [])));
    if (this.#isClosed) this.#stopTracking();
    for (const primary of primaries) await scanValues(primary, onKey);
    if (flushes === 0 && this.#trackings.length === primaries.length) this.#tracked = description;
  }

  #stopTracking(): void {
    for (const tracking of this.#trackings) tracking.close();
    this.#trackings = [];
    this.#tracked = undefined;
  }
}

/** Changes with a failover, and with SWAPDB, which reports no keys. */
async function describe(primaries: readonly ServerConnection[]): Promise<string> {
  const parts = primaries.map(async (primary) => {
    const statistics = String(await send(primary, 'INFO', 'commandstats'));
    return `${primary.name} ${/cmdstat_swapdb:calls=\d+/.exec(statistics)?.[0] ?? ''}`;
  });
  return (await Promise.all(parts)).sort().join();
}
