/** What differs between the databases. Everything else in this folder is shared. */
import type { Known } from '../../../base/domain/known.ts';
import type { ReleaseEffect } from '../../../locks/model/effect.ts';
import type { Preflight } from '../../../locks/model/release.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { Result, Row, SqlConnection, SqlDriver } from '../client/connection.ts';
import type { TableBehavior } from './effects/table-behavior.ts';

export interface SqlColumn {
  /** Quoted. */
  readonly sql: string;
  /** An `instant` has a time zone; a `local-time` has none. */
  readonly kind:
    | 'instant'
    | 'local-time'
    | 'interval'
    | 'number'
    | 'boolean'
    | 'binary'
    | 'text'
    | 'other';
  readonly nullable: boolean;
}

/** Builds SQL expressions. Every identifier goes through `quote`, and every value through `literal`. */
export interface Syntax {
  quote(identifier: string): string;
  literal(value: string): string;
  kindOf(type: string): SqlColumn['kind'];
  /** The column's value as text that is the same in every session. */
  text(column: SqlColumn): string;
  /** The inverse of `text`, for comparisons that must use an index. */
  value(column: SqlColumn, text: string): string;
  /** Whether `value` restores a value of this type from its `text`. */
  acceptsText(type: string, text: string): boolean;
  /** Compares `text(column)` exactly, whatever the column's collation. */
  equals(column: SqlColumn, text: string): string;
  /**
   * The current time, for comparison with a time column.
   * @param offsetMs from UTC; undefined for the zone of the session
   */
  now(column: SqlColumn, offsetMs: number | undefined): string;
  msBetween(from: string, to: string): string;
  readonly epochMs: string;
  /** A number that changes with the text. */
  checksum(text: string): string;
  /** The SHA-256 of several texts, any of which may be NULL. */
  digest(texts: readonly string[]): string;
  /** For people: the expression with its literals in their usual form. */
  display(expression: string): string;
}

export interface DatabaseInfo {
  readonly version: string;
  /** The current database and the default schema. Empty if there is none. */
  readonly name: string;
  readonly schema: string;
  /** Part of every grant's identity. Without `idProblem`, it also identifies the server. */
  readonly clusterId: string;
  readonly idProblem?: Gap | undefined;
  readonly readOnly: boolean;
  readonly clockMs: number;
  /** The time since the server started. */
  readonly uptimeMs: number;
  /** The ID of our own session. */
  readonly sessionId: string;
}

/** A part of the database that could not be read. */
export interface Gap {
  readonly reason: string;
  readonly remedy: string;
}

export interface DatabaseSession {
  readonly id: string;
  /** Distinguishes sessions that had the same ID. Null if this account may not see it. */
  readonly incarnation: string | null;
  readonly host: string | null;
  /** Its user, state and so on. Null values are hidden from this account. */
  readonly details: Readonly<Record<string, string | null>>;
  /** Undefined if this account may not see it. */
  readonly isExecuting?: boolean | undefined;
  /** Differs between the statements of a session, if the server identifies them. */
  readonly statementId?: string | null | undefined;
  /** Its statement is known to lose no data. */
  readonly losesNothing?: boolean | undefined;
  /** The time since its last statement ended. Undefined while it executes one. */
  readonly idleMs?: number | undefined;
  readonly transactionAgeMs?: number | undefined;
}

/** A session that waits, that others wait for, or that has an old idle transaction. */
export interface WaitingSession extends DatabaseSession {
  /** Identifies its open transaction, if it has one. */
  readonly transaction: string | undefined;
  /** As in `Claim`, for that transaction. */
  readonly condition: string;
}

export interface Wait {
  readonly sessionId: string;
  /** Continues "waits for". */
  readonly awaited: string;
  /** Set if it waits for a session lock. */
  readonly name?: string | undefined;
  /** Set if it waits for a row. It has its schema, unless that is the default. */
  readonly table?: string | undefined;
  readonly waitedMs: number | undefined;
  /** The sessions that hold the lock, or are ahead in its queue. Empty if they are unknown. */
  readonly blockers: readonly string[];
}

/** Both maps are by session ID. */
export interface Waits {
  readonly sessions: ReadonlyMap<string, WaitingSession>;
  readonly waits: ReadonlyMap<string, Wait>;
  /** Set if waits, or their blockers, may be missing. */
  readonly gap?: Gap | undefined;
}

/** Stands for a session ID among the blockers. */
export const preparedId = 'prepared';
export const preparedTransaction = {
  label: 'prepared transaction',
  reason: 'a prepared transaction holds the lock, and has no session',
  remedy:
    "its coordinator knows whether it must commit; on PostgreSQL, find it in pg_prepared_xacts, then run COMMIT PREPARED or ROLLBACK PREPARED; on MySQL, XA RECOVER CONVERT XID (MariaDB: XA RECOVER FORMAT='SQL') prints the ID for XA COMMIT or XA ROLLBACK",
};

/** A client session of the current database. */
export interface Activity extends DatabaseSession {
  /** It has an open transaction. MySQL does not report this. */
  readonly isInTransaction: boolean;
  /** It has locked a table in a mode that schema changes use. */
  readonly locksSchema: boolean;
}

/** One session's hold on a lock, or its place in the queue. */
export interface SessionClaim {
  readonly name: Text;
  readonly granted: boolean;
  readonly shared: boolean;
  /** For a holder without a visible session: what it is, and how to end it. */
  readonly session: DatabaseSession | (Gap & { readonly label: string });
  /** A condition that is true while the session has this hold. Only the dialect interprets it. */
  readonly condition: string;
}

export interface Claims {
  /** Waiters are in the order of their arrival. */
  readonly claims: readonly SessionClaim[];
  /** Set if locks, or waiters, may be missing. */
  readonly locksGap?: Gap | undefined;
  readonly waitersGap?: Gap | undefined;
  readonly hints?: readonly string[];
}

export interface Reader {
  readonly connection: SqlConnection;
  readonly database: DatabaseInfo;
  readonly signal: AbortSignal;
}

export interface MigrationTable {
  readonly name: Text;
  readonly sql: string;
  /** A condition that is true if the row is held. */
  readonly isHeld: string;
  /** A condition that is true if the row is the lock, and not other data in its table. */
  readonly isLock: string;
}

export interface SessionLocks {
  readonly title: string;
  /** The migration tool that uses each lock name by default. */
  knownKeys(database: DatabaseInfo): ReadonlyMap<string, string>;
  /** Flyway hashes the name of its schema and table, but all its keys have one form. */
  isFlywayKey(name: Text): boolean;
  /** The stored form of a name as typed. */
  normalize(name: Text, database: DatabaseInfo): Text;
  /** @param name a lock to look for, even if the server cannot list locks */
  read(reader: Reader, name?: Text): Promise<Claims>;
  /** The claims of open transactions that have changed or locked a row that reads as free. */
  readUncommitted(reader: Reader, table: MigrationTable): Promise<readonly SessionClaim[]>;
  /** A further risk of ending a session, for the plan. */
  readonly endWarning?: string;
  /** What ending any session through this connection would do to the servers. */
  endEffects?(reader: Reader): Promise<readonly ReleaseEffect[]>;
  mayEnd(reader: Reader, session: DatabaseSession): Promise<Preflight>;
  /** Ends the session if it still has the hold. Resolves with false if it does not. */
  end(
    reader: Reader,
    session: DatabaseSession,
    condition: string,
    generation: number,
  ): Promise<boolean>;
}

/** How the application's own tables are searched. */
export interface TableSearch {
  /** @param table the name of one table, without its schema */
  readCatalogue(
    reader: Reader,
    table?: string,
  ): Promise<{
    /** Schema, table, column, type; whether it is nullable, generated and in an unreadable table (`YES`); its default and enum labels. */
    readonly columns: readonly Row[];
    /** Schema, table, index, column, uniqueness (`YES`) and predicate of each B-tree index, primary keys first. */
    readonly indexes: readonly Row[];
  }>;
  /** Makes a query prefer indexes, and give up on a locked table or after `timeoutMs`. */
  bounded(query: string, timeoutMs: number, database: DatabaseInfo): string;
  /** Follows the name of a table. */
  indexHint(index: string): string;
}

/** The current statement of a session, or else its last one. */
export interface LastStatement {
  readonly session: string;
  readonly address: string;
  readonly application: string;
  /** Differs between the statements of one session. */
  readonly id: string;
  /** Its beginning. It may contain secrets. */
  readonly text: string;
  /** It is executing, and not waiting for a lock. */
  readonly isRunning: boolean;
}

/** A call of the function that takes a session lock. */
export interface LockCall {
  readonly command: string;
  /** Undefined if the statement has a parameter or an expression in its place. */
  readonly name: Text | undefined;
}

/** What a sample reads. */
export interface RequestSource {
  /** Of all other sessions. Unknown if some are hidden. */
  readLast(reader: Reader): Promise<Known<readonly LastStatement[]>>;
  /** The result finds the call in a statement, and is used for one sample. */
  callReader(reader: Reader): (statement: string) => Promise<LockCall | undefined>;
}

export interface Dialect {
  readonly requests: RequestSource;
  readonly search: TableSearch;
  /** Writes one row, and runs the query before anyone else can change that row. */
  writeAndRead(reader: Reader, statement: string, query: string): Promise<Result>;
  /** @param tableSql quoted, with its schema */
  readBehavior(reader: Reader, tableSql: string): Promise<TableBehavior>;
  /** The server rounds the idle time of a session to this. */
  readonly idleResolutionMs: number;
  /** Lets an INSERT give a value to an identity column. */
  readonly identityOverride: string;
  /** The server's error code. */
  readonly duplicateKey: string;
  readonly system: string;
  readonly driver: SqlDriver;
  /** How to let an account read every row of a table. */
  readonly readRemedy: string;
  /** How to let an account see what other sessions do. */
  readonly activityRemedy: string;
  readonly syntax: Syntax;
  readonly sessions: SessionLocks;
  describe(connection: SqlConnection, signal: AbortSignal): Promise<DatabaseInfo>;
  /**
   * Reads schema, table, column, type and nullability (`YES`) of every column of the tables that
   * have a column with one of these names, or whose name or a column matches `pattern`.
   * Partial if tables may be hidden from this account.
   * @param names a SQL list of lower-case literals
   * @param pattern a regular expression of lower-case words
   */
  readColumns(reader: Reader, names: string, pattern: string): Promise<Known<readonly Row[]>>;
  /**
   * Reads who waits for whom, with a number of statements that does not depend on the waiters.
   * @param sessionId a session to include, even if nobody waits for it
   */
  readWaits(reader: Reader, sessionId?: string): Promise<Waits>;
  /** `readWaits` returns current transactions only if it was not called within this time. */
  readonly waitsCacheMs: number;
  /** The client sessions, including our own. Partial if some are hidden from this account. */
  readActivity(reader: Reader): Promise<Known<readonly Activity[]>>;
}
