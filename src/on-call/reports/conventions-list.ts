/** Renders the table of known conventions. */
import type { Column } from '../../base/platform/terminal/table.ts';

/** A convention as shown in the table and in JSON. */
export interface ListedConvention {
  readonly convention: string;
  readonly system: string;
  readonly title: string;
  /** Defined in the user's conventions file. */
  readonly own: boolean;
  readonly recognises: string;
  /** The notification that a forced release sends. Absent if waiters poll or watch. */
  readonly wakes?: string;
  /** Why a forced release is forbidden. Absent if it is allowed. */
  readonly neverRelease?: string;
}

export const conventionColumns: readonly Column<ListedConvention>[] = [
  { title: 'CONVENTION', cell: ({ convention, own }) => convention + (own ? ' (custom)' : '') },
  { title: 'SYSTEM', cell: ({ system }) => system },
  { title: 'RECOGNIZES', cell: ({ recognises }) => recognises, dropRank: 2 },
  {
    title: 'WAKES',
    cell: ({ wakes, neverRelease }) =>
      neverRelease === undefined ? (wakes ?? 'none') : 'never released',
    dropRank: 1,
  },
];
