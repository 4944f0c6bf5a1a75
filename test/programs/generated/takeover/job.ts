/** A generated job is data. It takes a lease in Redis, works in PostgreSQL, and releases the lease however it ends. */
import type { Expression } from './expression.ts';

export const leaseMs = 1500;
export const lockKey = 'lock:work';
export const counterKey = 'token:work';
export const claimKey = 'claim:work';

/** The only column that holds a time. In the initial rows, it is long past. */
export const timeColumn = 'claimed_until';

export interface Select {
  readonly kind: 'select';
  readonly table: string;
  readonly id: number;
  readonly value: Expression;
}

export interface Update {
  readonly kind: 'update';
  readonly table: string;
  /** By default, every row. */
  readonly id?: number;
  readonly set: Readonly<Record<string, Expression>>;
  readonly where?: Expression | undefined;
  /** By default, the result is the number of changed rows. */
  readonly returning?: Expression | undefined;
}

/** Its result is a number. It has none if it matched no row, or found the key taken. */
export type Request =
  | Select
  | Update
  /** A token from a sequence of the database. */
  | { readonly kind: 'nextval' }
  /** A token from a counter on the lock server. */
  | { readonly kind: 'incr' }
  /** `SET NX` on the lock server. */
  | { readonly kind: 'claim-key'; readonly ttlMs: number | undefined };

export type Step =
  | {
      readonly send: Request;
      readonly as?: string;
      /** The job ends with this code if the request has no result. */
      readonly orExit?: 0 | 1;
    }
  | { readonly ifPositive: string; readonly steps: readonly Step[] };

export type Row = Readonly<Record<string, number>>;

/** The rows of each table. Their IDs count from 1. */
export type Tables = Readonly<Record<string, readonly Row[]>>;

export interface Invariant {
  readonly name: string;
  readonly table: string;
  readonly everyRow: Expression;
}

/** A piece of work, with its data. */
export interface Work {
  /** How it was generated, for a reader. */
  readonly traits: readonly string[];
  readonly steps: readonly Step[];
  readonly tables: Tables;
  readonly invariants: readonly Invariant[];
  /** What `serial` does not compare, as `TABLE.COLUMN` or a key. */
  readonly ignored: readonly string[];
}

export interface Job extends Work {
  readonly seed: number;
  /** The acquire also increments the counter, and sets the variable `token`. */
  readonly grantsToken: boolean;
}
