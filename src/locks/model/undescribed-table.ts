import type { Text } from '../../base/domain/text.ts';

/** A table that looks like a lock table, but that no convention describes. */
export interface UndescribedTable {
  readonly table: Text;
  /** An entry for a conventions file, guessed from the column names, on one line of YAML. */
  readonly convention: Text;
}
