/** What a statement can reach in a database, beyond the tables that it names. Names are in lower case. */

export interface TableLinks {
  /** A read of it may read any table, as that of a view does. */
  readsMore: boolean;
  /** A write to it may write any table, as a trigger does. */
  writesMore: boolean;
  /** The tables to which its foreign keys refer. */
  readonly parents: Set<string>;
  /** The tables that refer to it, each with whether a change cascades to them. */
  readonly children: Map<string, boolean>;
  /** The columns to which they refer. `*` stands for one that the server may change on its own. */
  readonly referredColumns: Set<string>;
  /** Its primary key, if that is one column in which different values never compare as equal. */
  keyColumn: string | undefined;
  /** The columns whose values constrain other rows. `*` stands for any, as in an index on an expression. */
  readonly uniqueColumns: Set<string>;
}

export interface SchemaLinks {
  readonly tables: ReadonlyMap<string, TableLinks>;
  /** Whether a function may use a table, a sequence or a lock. */
  readonly isStateful: (name: string) => boolean;
  /** An uncommitted write can neither be seen by a plain read, nor block it, unless a client asks for that. */
  readonly isolatesWrites: boolean;
  /** The check of a foreign key does not wait for an update that keeps the keys of the parent row. */
  readonly locksOnlyKeys?: boolean;
}
