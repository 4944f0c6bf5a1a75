/** What the user's own statements require of a database. `systems/sql/` implements it. */
import type { WorkRejection } from '../model/sql-work.ts';
import type { ReadContents } from './server-contents.ts';
import type { RestoreData } from './server-data.ts';
import type { ServerDescription, SqlAccess, SqlRow } from './services.ts';

/** A column of a result, in a form that can be bound again without loss. */
export interface WorkValue {
  readonly value: string | number | Buffer | null;
  /** `text`, `integer`, `bigint`, or a type that the same database has returned. */
  readonly type: string;
}

export interface StatementReply {
  /** The rows that were returned or matched. Undefined for a statement such as SET or CALL. */
  readonly rowCount: number | undefined;
  /** The first row. */
  readonly columns: readonly (readonly [name: string, value: WorkValue])[];
  readonly rows: readonly (readonly WorkValue['value'][])[];
  /** Its only column is a truth value, which is false or NULL in the first row. */
  readonly isFalse?: boolean;
}

/** One connection. Requests reject with the client library's errors. */
export interface WorkSession {
  readonly id: number;
  begin(): Promise<unknown>;
  /**
   * @param parts text, and the values to bind between it
   * @param clockAheadMs is added to the current time that the statement reads
   */
  run(parts: readonly (string | WorkValue)[], clockAheadMs?: number): Promise<StatementReply>;
  /** Runs the triggers that are deferred until the commit, so that another worker can get in between. */
  readonly runDeferred?: (() => Promise<unknown>) | undefined;
  commit(): Promise<unknown>;
  rollback(): Promise<unknown>;
  /** Whether it held an advisory lock. The question may free that lock, so close the session if it did. */
  hadAdvisoryLock(): Promise<boolean>;
  /** Ends its statement, rolls back its transaction and frees its locks. Never rejects. */
  close(): Promise<void>;
}

export interface WorkDatabase extends Pick<SqlAccess, 'describeLocation'> {
  readonly readContents: ReadContents;
  /** The URL for other clients. It selects the same schema. */
  url(): string;
  /** The message of a failed statement begins with `line N: `. */
  execute(script: string, signal: AbortSignal): Promise<void>;
  /** Drops the tables that these scripts created earlier, and marks those that `runScripts` then creates. */
  readonly withoutOwnTables: (
    scripts: readonly string[],
    runScripts: () => Promise<void>,
  ) => Promise<void>;
  /** Runs one statement in a read-only transaction. */
  query(statement: string, clockAheadMs?: number): Promise<readonly SqlRow[]>;
  /** Whether it waits for a lock of `holderIds`. Undefined if the account may not see that. */
  isWaiting(sessionId: number, holderIds: readonly number[]): Promise<boolean | undefined>;
  /** Whether one of these sessions keeps readers out of a table. */
  locksTable(sessionIds: readonly number[], hasOpenTransaction: boolean): Promise<boolean>;
  /** Names what these statements can reach that reads a clock which `clockAheadMs` does not move. */
  findFixedClock(statements: readonly string[]): Promise<string | undefined>;
  /** True only if the server shows that none of these statements can read a clock. Absent if it cannot be asked. */
  readonly isClockFree?: ((statements: readonly string[]) => Promise<boolean>) | undefined;
  /** How to get a lab server whose whole clock moves, if this one should have had it. */
  readonly clockRemedy?: string;
  /** Moves the clock of the whole server. If present, `clockAheadMs` is ignored. */
  readonly setClockAhead?: (aheadMs: number) => void;
  /** Sets the time of a lab server, to which `clockAheadMs` is added. Undefined selects the real time. */
  readonly setTime?: (epochMs: number | undefined) => void;
  /** If these sessions wait for each other, fails the statement of the last with a deadlock. */
  readonly breakDeadlock?: ((sessionIds: readonly number[]) => Promise<void>) | undefined;
  /** Called only on a temporary server. */
  snapshot(): Promise<RestoreData | undefined>;
  /** Deletes all data. Called only on a temporary server. */
  erase(): Promise<void>;
  /** Absent if no setting of the server can hide a race. */
  readonly describe?: () => Promise<ServerDescription>;
  openSession(): Promise<WorkSession>;
  /** Undefined if the error shows a mistake in the statement, or a failure of the server. */
  rejectionOf(error: unknown): WorkRejection | undefined;
  close(): Promise<void>;
}

export interface WorkSystem {
  /** The source of a pattern for strings, quoted names and comments. */
  readonly opaque: string;
  /** Its scripts may contain the result of `escapeBytes`. */
  readonly binaryScripts: boolean;
  /** Takes a session lock that stands for the current database. Returns no row if it is held. */
  readonly reserveQuery: string;
  readonly labOptions: Readonly<Record<string, string>>;
  /** How the clock of a lab server is set: with a statement in each session, or by libfaketime. */
  readonly labClock:
    | { readonly sessionSetting: (epochMs: number) => string }
    | { readonly epochQuery: string };
  /** Creates the database that these scripts select on a temporary server, and returns its URL. */
  urlForScripts(url: string, scripts: readonly string[]): Promise<string>;
  /** @throws {TargetError} */
  open(url: string, origin: 'temporary' | 'user'): Promise<WorkDatabase>;
}

/** Ends a statement that waits for a lock of some other client. */
export const statementTimeoutMs = 30_000;
