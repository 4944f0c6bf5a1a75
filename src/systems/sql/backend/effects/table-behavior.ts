/** What a database does by itself when a row of a table is written, according to its catalog. */
import type { Text } from '../../../../base/domain/text.ts';

export type WriteEvent = 'INSERT' | 'UPDATE' | 'DELETE';

export interface QualifiedTable {
  readonly name: Text;
  /** Quoted, with its schema. */
  readonly sql: string;
}

/** A trigger or a rule. Here and below, the names of columns are quoted. */
export interface TableHook {
  readonly kind: 'trigger' | 'rule';
  readonly name: string;
  readonly event: string;
  /** If there are any, an update runs it only if it assigns one of them. */
  readonly columns: readonly string[];
  /** It also runs for a statement that matches no row. */
  readonly isPerStatement: boolean;
  /** Never printed, because it may contain secrets. */
  readonly source: string;
}

export type ReferentialAction = 'CASCADE' | 'SET NULL' | 'SET DEFAULT' | 'RESTRICT' | 'unknown';

/** A foreign key that refers to the table, or to one of its partitions or child tables. */
export interface IncomingKey {
  readonly child: QualifiedTable;
  readonly columns: readonly string[];
  readonly parentSql: string;
  readonly parentColumns: readonly string[];
  readonly onDelete: ReferentialAction;
  readonly onUpdate: ReferentialAction;
  /** A row that moves to another partition counts as deleted. */
  readonly deletesOnMove?: boolean;
}

export interface ColumnBehavior {
  readonly name: string;
  readonly sql: string;
  /** Of a generated column. */
  readonly expression: string | null;
  readonly isAutoUpdated?: boolean;
  readonly isPartitionKey?: boolean;
  readonly maxChars?: number | undefined;
}

export interface TableBehavior {
  readonly type: 'table' | 'view' | 'versioned' | 'inherited';
  readonly columns: readonly ColumnBehavior[];
  readonly hooks: readonly TableHook[];
  readonly keys: readonly IncomingKey[];
  /** Why `hooks` or `keys` may be incomplete, and the remedy. */
  readonly hooksGap?: string | undefined;
  readonly keysGap?: string | undefined;
  /** The actions of foreign keys run the table's hooks. */
  readonly cascadesRunHooks: boolean;
}
