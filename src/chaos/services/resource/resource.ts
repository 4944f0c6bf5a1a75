/**
 * The business resource is a small shop that accepts or rejects writes. It runs as a separate
 * process and serves JSON lines over TCP. Each request is one short transaction, so a paused worker
 * never holds a transaction or row lock. That transaction also records the attempt in a ledger,
 * whether it is accepted or refused.
 */
import { z } from 'zod';
import type { FencingToken } from '../../../locks/model/fence.ts';
import type { AcceptRule } from '../../model/scenario.ts';
import type { Endpoint } from '../../../base/domain/target.ts';
import { leaseRequest } from './lease-request.ts';
import type { StatementReport } from '../../model/sql-work.ts';

const decimal = z.string().regex(/^\d{1,20}$/);

/** Wire protocol actions. A worker's `effect` is `begin-effect`, then `complete-effect`. */
export const resourceActions = [
  'close-order',
  'pay-order',
  'release-stock',
  'write',
  'begin-effect',
  'complete-effect',
  'claim-task',
  'checkpoint',
  'enqueue',
  'mark-sent',
] as const;
export type ResourceAction = (typeof resourceActions)[number];

const requestIdShape = z
  .string()
  .regex(/^[\w./:@+-]{1,200}$/, 'use only letters, digits and ./:@+-_');

export const writeRequest = z.object({
  kind: z.literal('write'),
  /** The caller must never reuse a request ID. */
  requestId: requestIdShape,
  action: z.enum(resourceActions),
  subject: z.string().min(1).max(500),
  /** Idempotency key of the effect. */
  operationId: z.string().min(1).max(500),
  worker: z.string().max(200),
  attempt: z.int().nonnegative(),
  owner: z.string().min(1).max(500),
  /** Null when the protocol has no fence. */
  fence: decimal.nullable(),
  value: z.string().max(10_000).optional(),
});
export type WriteRequest = z.infer<typeof writeRequest>;

export const writeReply = z.object({
  requestId: z.string(),
  accepted: z.boolean(),
  /**
   * `accepted`, `duplicate` (if `replayed`), one of `refusals`, `sql-error` or `bad-request`
   * (nothing was written), or `commit-unknown` (no reply to COMMIT).
   */
  code: z.string(),
  detail: z.string().optional(),
  /** The attempt's ledger sequence number. A retry under the same grant gets the original one. */
  version: decimal.nullable(),
  /** The operation ID was already applied, so the request was accepted without a second effect. */
  replayed: z.boolean(),
});
export type WriteReply = z.infer<typeof writeReply>;

/** Reads one subject. Writes nothing, not even to the ledger. */
export const readRequest = z.object({
  kind: z.literal('read'),
  requestId: requestIdShape,
  action: z.enum(resourceActions),
  subject: z.string().min(1).max(500),
});
export type ReadRequest = z.infer<typeof readRequest>;

export const readReply = z.object({
  requestId: z.string(),
  /** Column values as text; null for SQL null. Empty when the subject does not exist yet. */
  row: z.record(z.string(), z.string().nullable()),
});
export type ReadReply = z.infer<typeof readReply>;

/** Issues a lock's next fencing token. Tokens increase even if the lock service loses data. */
export const drawRequest = z.object({
  kind: z.literal('draw'),
  requestId: requestIdShape,
  subject: z.string().min(1).max(500),
});
export type DrawRequest = z.infer<typeof drawRequest>;

/** A token or a database error. After an error, a token may still have been consumed. */
export const drawReply = z.union([
  z.object({ requestId: z.string(), fence: decimal }),
  z.object({ requestId: z.string(), error: z.string() }),
]);
export type DrawReply = z.infer<typeof drawReply>;

/** First line on the resource process's stdin. */
export const serverSettings = z.object({
  accept: z.enum(['greater', 'greater-or-equal', 'any']),
  url: z.string().nullable(),
  file: z.string(),
  run: z.string().regex(/^[a-z0-9_]{1,40}$/, 'use only lower-case letters, digits and _'),
  /** The stock goes to a second database: file or schema of `stockRun`. */
  stockApart: z.boolean(),
});
export type ResourceSettings = z.infer<typeof serverSettings>;

/** Returns the schema or file name of the separate stock database. */
export function stockRun(run: string): string {
  return `${run}_stock`;
}

/** The runner's ledger query, sent over its direct connection. */
export const ledgerRequest = z.object({
  kind: z.literal('ledger'),
  requestId: requestIdShape,
  /** Rows above this sequence number, at most `ledgerPage` of them. */
  after: decimal,
  /** Reads the ledger of the separate stock database. */
  ofStock: z.boolean().optional(),
});

export const queryRequest = z.object({
  kind: z.literal('query'),
  requestId: requestIdShape,
  sql: z.string().min(1).max(20_000),
});

export const resourceRequest = z.discriminatedUnion('kind', [
  writeRequest,
  readRequest,
  drawRequest,
  leaseRequest,
  ledgerRequest,
  queryRequest,
]);
export type ResourceRequest = z.infer<typeof resourceRequest>;

export const ledgerPage = 500;

const sqlRow = z.record(z.string(), z.string().nullable());

/** The reply to `ledger` and `query`: rows as text, or the database's error message. */
export const rowsReply = z.union([
  z.object({ requestId: z.string(), rows: z.array(sqlRow) }),
  z.object({ requestId: z.string(), error: z.string() }),
]);

/**
 * Refusals leave the business state unchanged, but are recorded in the ledger.
 * - `stale-token`: smaller than the last accepted token
 * - `token-used`: equal to the last accepted token, same owner, and the rule is `greater`
 * - `fence-fault`: another owner used the same token
 * - `no-token`: the rule requires a token and the request has none
 * - `token-out-of-range`: above 2^63 - 1
 * - `wrong-state`: the order was already closed or paid
 * - `effect-in-doubt`: an earlier attempt began this effect and never completed it
 */
export const refusals = [
  'stale-token',
  'token-used',
  'fence-fault',
  'no-token',
  'token-out-of-range',
  'wrong-state',
  'effect-in-doubt',
] as const;
export type WriteRefusal = (typeof refusals)[number];

/** One attempt that reached the resource. */
export interface LedgerRow {
  /** The ledger sequence number. For each subject, it increases in commit order. */
  readonly seq: bigint;
  readonly requestId: string;
  readonly action: ResourceAction;
  readonly subject: string;
  readonly operationId: string;
  readonly worker: string;
  readonly attempt: number;
  readonly owner: string;
  readonly fence: FencingToken | undefined;
  readonly accepted: boolean;
  /** An accepted duplicate, which does not count as another effect. */
  readonly replayed: boolean;
  readonly code: string;
  /** Monotonic ns of this host when the transaction was decided. */
  readonly atNs: bigint;
}

export interface ResourceOptions {
  readonly accept: AcceptRule;
  /** `postgres://…`, or undefined for the embedded database. */
  readonly url: string | undefined;
  /** Folder for the embedded database file. Unused with a URL. */
  readonly folder: string;
  /** Lower-case letters, digits and `_`: names the schema (PostgreSQL) or file of this run. */
  readonly run: string;
  /** Stores the stock in a second database. Default: false. */
  readonly stockApart?: boolean | undefined;
  /** Called before the process starts serving, so that the undo journal can record it. */
  readonly onSpawn?: (pid: number) => void | Promise<void>;
}

/** A running resource. Its readers use their own direct connection, never a worker's proxy. */
export interface Resource {
  readonly endpoint: Endpoint;
  /** With `kind: sql`: the user's statements so far. */
  readonly statements?: readonly StatementReport[];
  /** Whether they keep readers out of a table at the moment. */
  readonly isLocked?: () => Promise<boolean>;
  /** Every attempt so far, by sequence number. */
  ledger(): Promise<readonly LedgerRow[]>;
  /**
   * Runs the read-only SQL statement of a custom invariant. Values are text or null. Tables:
   * orders, stock, stock_releases, registers, effects, tasks, ledger.
   * @throws {UsageError} `bad-query` with the database's error message
   */
  query(sql: string): Promise<readonly Readonly<Record<string, string | null>>[]>;
  /** Ends the process. With a URL the run's schema is dropped. Idempotent. */
  stop(): Promise<void>;
}

/** The built-in shop, in a process of its own. */
export interface ResourceServer extends Resource {
  readonly pid: number;
}
