/** The lines of a listing about possible claims. */
import type { ClaimSearch } from '../../locks/model/row.ts';
import { shellQuote } from '../../base/platform/terminal/escape.ts';

const maxTables = 10;

export function claimLines(
  search: ClaimSearch | undefined,
  targetFlags: readonly string[] = [],
): readonly string[] {
  if (search === undefined) return [];
  const { possible, recent, undecided, sampled, skipped } = search;
  const named = (what: string, tables: readonly string[]): readonly string[] =>
    tables.length === 0
      ? []
      : [
          `${what}: ${tables.slice(0, 5).join(', ')}${tables.length > 5 ? ` and ${tables.length - 5} more` : ''} (use --table TABLE)`,
        ];
  return [
    ...possible
      .slice(0, maxTables)
      .flatMap(({ table, text, count, isUndecided, names: [name = ''] }) => {
        const command =
          count === 1 && !name.startsWith('-')
            ? ['show', shellQuote(name)]
            : ['ls --stuck --table', shellQuote(table)];
        return [
          `${isUndecided === true ? 'undecided' : 'possible claim'}: ${text}`,
          `  ${['fencepost', ...command, ...targetFlags].join(' ')}`,
        ];
      }),
    ...named(
      'more possible claims',
      possible.slice(maxTables).map(({ table }) => table),
    ),
    ...named('tables with recently claimed rows', recent),
    ...named('tables whose states do not show whether a worker has a row', undecided),
    ...named('large tables, searched for claims only in the newest rows and by index', sampled),
    ...named('not searched for claims (locked, unreadable or out of time)', skipped),
  ];
}
