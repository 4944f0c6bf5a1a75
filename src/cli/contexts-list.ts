/** Renders contexts as a table or JSON. Shows the source of each password, never its value. */
import type { OwnerLink } from '../locks/model/owner-link.ts';
import type { Column } from '../base/platform/terminal/table.ts';

export interface ListedContext {
  readonly name: string;
  readonly current: boolean;
  /** URL with its options. */
  readonly target: string;
  /** `variable NAME`, `file PATH`, `a command` or `none`. */
  readonly password: string;
  readonly release: { readonly username: string; readonly password: string } | undefined;
  readonly conventions: readonly string[] | undefined;
  readonly patterns: readonly string[] | undefined;
  readonly fenceKeys: readonly { readonly locks: string; readonly key: string }[];
  readonly ownerLinks: readonly OwnerLink[];
  readonly lockNames: readonly { readonly resources: string; readonly lock: string }[];
  readonly recording?: string | undefined;
  readonly production: boolean;
  readonly chaosAllowed: boolean;
  readonly destructive: boolean;
  readonly recoveryMs: number;
  readonly hasFailoverCommand: boolean;
  /** The names of its custom faults. */
  readonly faults: readonly string[];
  /** The names of the fault commands of each server. The command lines are not shown. */
  readonly servers: readonly { readonly name: string; readonly commands: readonly string[] }[];
}

export const contextColumns: readonly Column<ListedContext>[] = [
  { title: 'CURRENT', cell: ({ current }) => (current ? '*' : '') },
  { title: 'NAME', cell: ({ name }) => name, shrinkTo: 16, cut: 'middle' },
  { title: 'TARGET', cell: ({ target }) => target, shrinkTo: 20, cut: 'middle' },
  { title: 'PASSWORD', cell: ({ password }) => password, shrinkTo: 10, dropRank: 2 },
  {
    title: 'RELEASES AS',
    cell: ({ release }) => release?.username ?? '–',
    shrinkTo: 8,
    dropRank: 1,
  },
  {
    title: 'MARKS',
    cell: ({ production, chaosAllowed, destructive }) =>
      [
        production ? 'production' : [],
        chaosAllowed ? `chaos ${destructive ? 'destructive' : 'allowed'}` : [],
      ]
        .flat()
        .join(', '),
  },
];

/** Unset restrictions are omitted. */
export function contextJson(one: ListedContext): object {
  const { name, current, target, destructive, recoveryMs, hasFailoverCommand, faults, ...rest } =
    one;
  return {
    name,
    current,
    target,
    ...rest,
    ...(one.chaosAllowed && { destructive, recoveryMs, hasFailoverCommand }),
    ...(faults.length > 0 && { faults }),
  };
}
