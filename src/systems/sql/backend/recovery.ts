/** Fits the outcomes of a library's recovery to the columns that its table has. */
import type { Recovery } from '../conventions/lease-table.ts';
import type { SqlColumn } from './dialect.ts';

export interface RecoveryOutcome extends Pick<Recovery, 'warning' | 'refusal'> {
  readonly when: string;
  /** A value may still contain `{now}`, which depends on the time zone of its column. */
  readonly set: readonly (readonly [SqlColumn, string])[];
}

const columnReference = /\{(?!now\})(\w+)\}/g;

export function bindRecovery(
  outcomes: readonly Recovery[],
  columns: ReadonlyMap<string, SqlColumn>,
): readonly RecoveryOutcome[] {
  const fits = (sql: string): boolean =>
    [...sql.matchAll(columnReference)].every(([, name = '']) => columns.has(name));
  const quoted = (sql: string): string =>
    sql.replace(columnReference, (_, name: string) => columns.get(name)?.sql ?? '');
  return outcomes
    .filter(({ when = '' }) => fits(when))
    .map(({ when = 'TRUE', set = {}, ...words }) => ({
      ...words,
      when: quoted(when),
      set: Object.entries(set).flatMap(([name, value]) => {
        const column = columns.get(name);
        return column === undefined || !fits(value) ? [] : [[column, quoted(value)] as const];
      }),
    }));
}
