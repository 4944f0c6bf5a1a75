/** The minimal SQL interface that lets the shop use the same code for both databases. */

/** BIGINT columns are bigint, text is string, NULL is null. */
export type SqlValue = string | bigint | null;
export type DatabaseRow = Readonly<Record<string, SqlValue>>;

/** Statements inside one transaction; `?` marks a parameter. */
export interface SqlSession {
  all(sql: string, params: readonly SqlValue[]): Promise<readonly DatabaseRow[]>;
}

export interface ResourceDatabase {
  /** Appended to a SELECT that must hold its row until the end of the transaction. */
  readonly forUpdate: '' | ' FOR UPDATE';
  /** The column type of an auto-increment key. */
  readonly countedKey: string;
  /** An SQL expression for the database's current Unix time in ms. */
  readonly nowMs: string;
  /**
   * Runs `work` in one transaction that no other writer of the same row can interleave with, and
   * rolls back when it throws.
   * @throws {CommitUnknown} when the connection ended during COMMIT
   */
  transaction<T>(work: (session: SqlSession) => Promise<T>): Promise<T>;
  /** Runs the SELECT of an invariant, which cannot write. Values as text. */
  select(sql: string): Promise<readonly Readonly<Record<string, string | null>>[]>;
  /** Drops this run's data on a server. An embedded database file is kept. */
  drop(): Promise<void>;
  close(): Promise<void>;
}

/** In the query of an invariant, `fencepost.orders` is the run's own table. */
export const runSchemaAlias = 'fencepost';

/** COMMIT received no reply, so the transaction may or may not have committed. */
export class CommitUnknown extends Error {
  override readonly name = 'CommitUnknown';
}

/**
 * Makes a scenario's statement a subquery: a second statement, or one that writes, is then a syntax
 * error in both databases (libsql would silently ignore what follows the first `;`).
 */
export function asSubquery(sql: string): string {
  return `SELECT * FROM (\n${sql.trim().replace(/;+$/, '')}\n) AS q`;
}

export function rowAsText(row: DatabaseRow): Readonly<Record<string, string | null>> {
  return Object.fromEntries(
    Object.entries(row).map(([name, value]) => [name, value === null ? null : String(value)]),
  );
}
