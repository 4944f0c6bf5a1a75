/** References to the columns of tables. */

export interface TableColumn {
  readonly table: string;
  readonly column: string;
}

export interface KeyOrigin extends TableColumn {
  /** True: the server draws its values from a counter. False: it is another integer primary key. */
  readonly drawn: boolean;
}
