/** What a codec establishes about a request and its reply. Verdicts use these facts, and no text. */

/** `wrote-nothing` needs proof: an error, or no matched row. A reply of 0 or nil is no proof. */
export type WriteEffect = 'wrote' | 'wrote-nothing' | 'unknown';

/** A table without its schema and in lower case, or a masked key. */
export interface WrittenObject {
  readonly name: string;
  /** Set if the request can change only these columns or fields. */
  readonly columns?: readonly string[] | undefined;
  /** The request can neither change nor delete a row that exists. */
  readonly onlyAdds?: boolean;
}

export interface DataAccess {
  readonly reads: readonly string[];
  readonly writes: readonly WrittenObject[];
  /** It may also write objects that it does not name, as a stored function does. */
  readonly opaque: boolean;
  /** It may depend on objects that it does not name, as a script or a watched transaction does. */
  readonly readsMore?: boolean;
}

/** A call of the database's own lock functions. */
export interface SessionLockCall {
  /** `try` returns a refusal as its result, if the lock is busy. */
  readonly action: 'try' | 'wait' | 'release';
  readonly endsWithTransaction: boolean;
}

export interface SqlRequestFacts {
  /**
   * Set if it has no other statements than these.
   * - `begin`: it starts a transaction, and takes no snapshot yet
   * - `end`: it commits or rolls back
   * - `other`: savepoints, settings, or a mixture
   */
  readonly control: 'begin' | 'end' | 'other' | undefined;
  /** It asks to commit. */
  readonly commits?: boolean | undefined;
  /** It only begins a transaction, sets or releases a savepoint, or asks for the last result. No other client can notice that. */
  readonly isPrivate?: boolean;
  /** It only fetches from a cursor, or closes it. The DECLARE has named the tables. */
  readonly followsCursor?: boolean;
  /** It asks how many rows the previous statement changed. */
  readonly readsRowCount?: boolean;
  readonly changesSchema: boolean;
  /** It locks whole tables, which can block even a plain read. */
  readonly locksTables?: boolean;
  /** What it does to rows. */
  readonly verbs: readonly ('insert' | 'update' | 'delete')[];
  /** The functions and procedures that it calls. */
  readonly calls: readonly string[];
  readonly sessionLock: SessionLockCall | undefined;
}

/** The rows of one table, or the key, that a request addresses. It explains a violation, and decides none. */
export interface RowScope {
  /** Named as a `WrittenObject` is. */
  readonly object: string;
  readonly use: 'read' | 'join' | 'insert' | 'update' | 'delete';
  /** Each of its rows has one of these values in each of these columns. A record has their digests. */
  readonly equal: Readonly<Record<string, readonly string[]>>;
  /** The columns that an update assigns. */
  readonly sets?: readonly string[] | undefined;
  /** The server computes a new value from the old one, as in `n = n + 1`. */
  readonly relative?: boolean | undefined;
  readonly locks?: 'shared' | 'exclusive' | undefined;
  /** What an insert does if its key exists. By default, it fails. */
  readonly onConflict?: 'skip' | 'update' | undefined;
}

/** A query with its values, and the rows that it returned. */
export interface ReadContent {
  /** Without the times in them. */
  readonly digest: string;
  /** Those times in ISO 8601, read as UTC, and separated by commas. */
  readonly times: string;
  /** A digest of the rows alone, with their times. */
  readonly rows?: string;
}
