/** Whole-server access to the data of a temporary server. Never used on the user's own. */
import type { KeyOrigin } from '../record/result.ts';

export type { KeyOrigin };
export type DataRow = Readonly<Record<string, string | null>>;

/** An SQL table, or a Redis key. */
export interface DataTable {
  readonly name: string;
  readonly rows: readonly DataRow[];
  /** A key: its name in the notation of a `LockStore`. */
  readonly record?: string;
  /** The columns that hold keys, each with the column in which its keys originate. */
  readonly keys?: Readonly<Record<string, KeyOrigin>>;
}

/** @returns false if the data is no longer restorable, for example because the schema has changed */
export type RestoreData = () => Promise<boolean>;

/** Sequences and AUTO_INCREMENT columns, by an opaque name. */
export interface Counters {
  /** The position of a counter changes whenever a value is drawn from it. */
  read(): Promise<ReadonlyMap<string, string>>;
  /** Skips that many values, until the next restore. Ignores a counter that is missing or has no room. */
  advance(steps: ReadonlyMap<string, number>): Promise<void>;
}

export interface ServerData {
  readonly counters?: Counters;
  /**
   * Restoring it closes no connection and drops no table, so prepared statements stay valid.
   * @returns undefined if the server has data that a snapshot cannot hold
   */
  snapshot(): Promise<RestoreData | undefined>;
  /** Absent if the `serial` invariant does not cover the system. It may stop after `maxRows + 1` rows. */
  readonly read?: (
    maxRows: number,
    isIgnored: (name: string) => boolean,
  ) => Promise<readonly DataTable[]>;
}
