/**
 * A client such as ShedLock inserts the row of its lock once, and then remembers that it exists. If every
 * run begins with that row, as it does in production, the process can be kept.
 */
import { lockChannel } from '../../domain/run/app-report.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { WarmUp } from './warm-up.ts';

/** What needs no quoting or escaping in any SQL dialect. */
const [plainName, plainValue] = [/^[a-z_][a-z\d_.]*$/i, /^[^'\\]*$/];

/** @returns an SQL script that adds the missing rows, if the client has remembered them */
export function lockRowsOf(
  { services, temporary }: Testbed,
  { instance, grants, result }: WarmUp,
): string | undefined {
  const service = services.get(lockChannel);
  const [first, ...later] = instance.gate.trace.exchanges.filter(
    ({ tableUse, ordinal }) => tableUse?.namesLease === true && ordinal > 0,
  );
  const isRemembered =
    first !== undefined &&
    first === grants[0]?.acquiredBy &&
    grants[1]?.record === grants[0].record &&
    !later.some(({ signature }) => signature === first.signature);
  if (!isRemembered || service === undefined || !temporary.includes(service)) return undefined;
  const tables = [...(result?.state?.values() ?? [])].filter(
    ({ isLock, channel }) => isLock === true && channel === lockChannel,
  );
  const statements = tables.flatMap(({ name, rows }) =>
    rows.map((row) => {
      const [columns, values] = [Object.keys(row), Object.values(row)];
      if (
        ![name, ...columns].every((one) => plainName.test(one)) ||
        !values.every((one) => plainValue.test(one ?? ''))
      )
        return undefined;
      const literals = values.map((value) => (value === null ? 'NULL' : `'${value}'`));
      return `INSERT INTO ${name} (${columns.join(', ')}) VALUES (${literals.join(', ')});`;
    }),
  );
  return statements.length === 0 || statements.includes(undefined)
    ? undefined
    : statements.join('\n');
}
