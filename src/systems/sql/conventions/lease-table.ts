/** A lease table is described as data. The built-in ones have the same form as a user's. */
import { stringToText } from '../../../base/domain/text.ts';
import type { ConventionInfo } from '../../../locks/conventions/convention.ts';
import type { RenewalPolicy } from '../../../locks/conventions/renewal.ts';

/** The optional columns of a lease table, by their meaning. docs/reference/sql.md describes each. */
export const columnRoles = [
  'owner',
  'held',
  'expiry',
  'acquired',
  'heartbeat',
  'lease',
  'fence',
  'version',
] as const;
export type ColumnRole = (typeof columnRoles)[number];

/** Selects rows by one column: its value, one of several, the start of its text, or NULL. */
export type ColumnFilter = readonly string[] | { readonly prefix: string } | boolean | null;

/**
 * One outcome of a library's own recovery. In its SQL, `{name}` is a column and `{now}` the current
 * time. A condition or assignment is left out if this version of the table lacks one of its columns.
 */
export interface Recovery {
  /** Without it, the outcome applies to every remaining row. */
  readonly when?: string;
  readonly set?: Readonly<Record<string, string>>;
  readonly warning?: string;
  /** Why one statement cannot do what the library does, and what to do instead. */
  readonly refusal?: string;
}

export interface TableDescription {
  readonly name: string;
  readonly title?: string | undefined;
  /** Globs over table names. The locks of the first, in the default schema, have no name prefix. */
  readonly table: readonly string[];
  readonly columns: { readonly name: readonly string[] } & Readonly<
    Partial<Record<ColumnRole, string | undefined>>
  >;
  /** Only the rows that pass the filter of every listed column are locks. */
  readonly where?: Readonly<Record<string, ColumnFilter>> | undefined;
  /** A row is held for as long as it exists, and a release deletes it. */
  readonly 'row-is-lock'?: boolean | undefined;
  /** For a status column as `held`: its value while the row is held, and after a release. */
  readonly values?:
    | { readonly held: string | readonly string[]; readonly free: string }
    | undefined;
  /** How long a grant lasts after its heartbeat or its start, in ms. `columns.lease` is added to it. */
  readonly lease?: number | undefined;
  /** When the library extends a lease. Default: unknown. */
  readonly renewal?: RenewalPolicy;
  /** The unit of a numeric `columns.lease`. Default: seconds. */
  readonly 'lease-unit'?: 's' | 'ms' | undefined;
  /** A table with one row per owner. It has `columns.heartbeat` and `columns.lease`. */
  readonly owners?: { readonly table: string; readonly owner: string } | undefined;
  /** The zone of the time columns that store none: `database`, `unknown`, or a name such as `utc`. */
  readonly 'time-zone'?: string | undefined;
  /** Whose clock writes the times. */
  readonly clock?: 'client' | 'database' | undefined;
  readonly release?: 'clear' | 'expire' | 'delete' | undefined;
  /** Every grant has a new owner value. */
  readonly 'unique-owner'?: boolean | undefined;
  /** The table has one row, which guards schema migrations. The lock has the table's name. */
  readonly migration?: boolean | undefined;
  readonly 'never-release'?: string | undefined;
  readonly warnings?: readonly string[] | undefined;
  /** What a library's own table looks like. Without it, every matching table is a lock table. */
  readonly usual?: { readonly names: readonly string[]; readonly otherColumns?: readonly string[] };
  /** The rows are jobs. Those that are waiting or done are not listed, and none is ever deleted. */
  readonly queue?: boolean | undefined;
  /** What a release writes instead of clearing the row. The first outcome that applies is used. */
  readonly recovery?: readonly Recovery[];
  /** A row `t` is listed only if no row `o` of this other table matches it. `note` explains that. */
  readonly unless?: { readonly table: string; readonly matches: string; readonly note: string };
  /** A row is no lock, but a mark that a failure left. `never-release` or `unless` explains it. */
  readonly isFailureFlag?: boolean;
  /** The library takes an empty migration table as locked. This statement repairs it. */
  readonly missingRow?: string;
  /** A migration table may have further rows. */
  readonly allowsExtraRows?: boolean;
}

export interface SqlConvention extends ConventionInfo {
  /** Undefined for session locks. */
  readonly description?: TableDescription;
}

export function deletesRow(description: TableDescription): boolean {
  return description.release === 'delete' || description['row-is-lock'] === true;
}

export function tableConvention(system: string, description: TableDescription): SqlConvention {
  const { name, title = name, table, columns, owners, release } = description;
  const forbidden =
    description['never-release'] ??
    (owners && release === undefined
      ? `the other nodes recover the row when the heartbeat in ${owners.table} stops`
      : undefined);
  return {
    id: name,
    title: stringToText(title),
    system,
    description,
    renewal: description.renewal ?? 'unknown',
    isReplaceable: true,
    recognises: stringToText(`${table[0] ?? ''}(${Object.values(columns).flat().join(', ')})`),
    ...(forbidden === undefined ? {} : { forbidden }),
  };
}
