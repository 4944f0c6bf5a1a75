/** Access to the data of a server. `ServerData` reads all of it, so it is never used on the user's own. */
import type { KeyOrigin } from '../../base/domain/sql/columns.ts';

export type DataRow = Readonly<Record<string, string | null>>;

/** An SQL table, or a Redis key. */
export interface DataTable {
  readonly name: string;
  readonly rows: readonly DataRow[];
  /** In `DataChanges`: the prepared rows that are gone. */
  readonly removed?: readonly DataRow[];
  /** A key: its name in the notation of a `LockStore`. */
  readonly record?: string;
  /** A key: it has no TTL, or had none when it was prepared. */
  readonly persists?: boolean | undefined;
  /** The columns that hold keys, each with the column in which its keys originate. */
  readonly keys?: Readonly<Record<string, KeyOrigin>>;
}

/** How the data differs from the prepared data: that of the first snapshot since the server was erased. */
export interface DataChanges {
  /** Their `rows` are the added ones. An SQL table is listed even if it is unchanged. */
  readonly tables: readonly DataTable[];
  /** The prepared data, unless it exceeds `maxPreparedRows`. It is the same array until the next erase. */
  readonly prepared: readonly DataTable[] | undefined;
}

export const maxPreparedRows = 10_000;

/** It may stop after `maxRows + 1` rows. */
export type ReadData<T> = (maxRows: number, isIgnored: (name: string) => boolean) => Promise<T>;

/** @returns false if the data is no longer restorable, for example because the schema has changed */
export type RestoreData = () => Promise<boolean>;

/** Sequences and AUTO_INCREMENT columns, by an opaque name. */
export interface Counters {
  /** The position of a counter changes whenever a value is drawn from it. */
  read(): Promise<ReadonlyMap<string, string>>;
  /** Skips that many values, until the next restore. Ignores a counter that is missing or has no room. */
  advance(steps: ReadonlyMap<string, number>): Promise<void>;
}

/** The keys that a server has removed because their TTL ran out. */
export interface ExpiryLog {
  /** Forgets the earlier ones. */
  restart(): Promise<void>;
  /** Call it after the data is read: a server may notice an expiry only then. */
  read(): Promise<readonly string[]>;
}

/** A key that may hold tasks: a list, a set, a sorted set, or a stream that a group has not finished. */
export interface KeyCollection {
  readonly name: string;
  /** The number of its entries. Of a stream, only those in this state count. */
  readonly size: number;
  /** A stream: whether its entries wait for a consumer, or for an acknowledgement. */
  readonly state?: 'unread' | 'unacknowledged';
  /** A sorted set: its lowest score. */
  readonly score?: number;
}

export interface ServerData {
  readonly collections?: () => Promise<readonly KeyCollection[]>;
  /** Ends every blocking read, as if its timeout had passed. */
  readonly unblock?: () => Promise<void>;
  readonly expiries?: ExpiryLog;
  readonly counters?: Counters;
  /** Adds to the integer in a key, until the next restore. A key of another type stays as it is. */
  readonly raiseKey?: (key: string, distance: number) => Promise<void>;
  /**
   * Restoring it closes no connection and drops no table, so prepared statements stay valid.
   * @returns undefined if the server has data that a snapshot cannot hold
   */
  snapshot(): Promise<RestoreData | undefined>;
  /** Present if a fault can use up the server. `load` writes a `dump` of a like server into this one. */
  readonly transfer?: {
    dump(): Promise<string>;
    load(dump: string): Promise<void>;
  };
  /** Absent if the `serial` invariant does not cover the system. */
  readonly read?: ReadData<readonly DataTable[]>;
  /** What `read` and `changes` have found so far and left out, such as `large objects`. */
  readonly uncompared?: ReadonlySet<string>;
  /** Costs only as much as the program has written. It returns undefined before the first snapshot. */
  readonly changes?: ReadData<DataChanges | undefined>;
}

/** What a test of a worker may do with a queue on the user's server, which other clients share. */
export interface SharedQueue {
  /** Reads the size and the first entries of each record that exists. */
  read(records: readonly string[]): Promise<QueueRecords>;
  /** Ends the blocking reads of the clients at these addresses, if the account may. */
  unblock(clientAddresses: readonly string[]): Promise<void>;
}

export interface QueueRecords {
  readonly tables: readonly DataTable[];
  readonly collections: readonly KeyCollection[];
}

/** The data of a server that keeps track of its snapshots. */
export interface TrackedData extends ServerData {
  /** Must be called when the server is erased or closed. */
  forget(): void;
}
