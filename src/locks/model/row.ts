/** Rows of an application's own tables: possible claims, and the values that release them. */
import type { Text } from '../../base/domain/text.ts';

/** Stands for a convention in the locks that are found from the data. */
export const claimConvention = 'claim';

/** Stands for a value that the operator has to supply. */
export const missingValue = '…';

/** The rows of one table that have been claimed for unusually long. They are not counted as locks. */
export interface PossibleClaims {
  readonly table: Text;
  /** Their age is unknown, or their leases are still running. */
  readonly isUndecided?: boolean;
  readonly count: number;
  /** The first few, oldest first, as `show` accepts them. */
  readonly names: readonly Text[];
  /** One sentence with the evidence. */
  readonly text: string;
}

export interface ClaimSearch {
  readonly possible: readonly PossibleClaims[];
  /** Tables whose claims are all recent. */
  readonly recent: readonly Text[];
  /** Tables whose data does not show whether a program has claimed a row. */
  readonly undecided: readonly Text[];
  /** Tables of which only a part was searched. */
  readonly sampled: readonly Text[];
  /** Tables that were locked, unreadable, or not reached in time. */
  readonly skipped: readonly Text[];
}

/** The tables that a listing names in its lines about claims. */
export function tablesOf(search: ClaimSearch | undefined): readonly Text[] {
  if (search === undefined) return [];
  const { possible, recent, undecided, sampled, skipped } = search;
  return [...possible.map(({ table }) => table), ...recent, ...undecided, ...sampled, ...skipped];
}

/** `--set` and `--delete-row`. */
export interface RowEdit {
  /** Each is `COLUMN=VALUE`. */
  readonly set: readonly string[];
  readonly deletes: boolean;
}

/** Another way to release a row. Only the operator knows which one the application needs. */
export interface RowAlternative extends RowEdit {
  readonly purpose: 'end the work' | 'delete the row';
}

export interface RowPreview {
  /** The columns that change, as `COLUMN=VALUE`. `after` is undefined if the row is deleted. */
  readonly before: readonly Text[];
  readonly after: readonly Text[] | undefined;
  /** Why no worker would take the row after the release. */
  readonly problem?: string | undefined;
  /** There is nothing to write until the operator gives values. */
  readonly needsValues: boolean;
  /** The operator's edit, completed with the values that waiting rows have. */
  readonly offered: RowEdit;
  /** For each column with `missingValue`, a sentence that lists its known values. */
  readonly candidates?: readonly string[] | undefined;
  /** Only while the row needs values. */
  readonly alternatives?: readonly RowAlternative[] | undefined;
}
