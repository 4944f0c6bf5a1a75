/**
 * A client such as ShedLock inserts the row of its lock once, and then remembers that it exists. If every
 * run begins with that row, as it does in production, the process can be kept.
 */
import { lockChannel } from '../../chaos/model/app-report.ts';
import type { DataRow } from '../../chaos/services/server-data.ts';
import type { Testbed } from '../testbed/testbed.ts';
import type { WarmUp } from './warm-up.ts';

/** What needs no quoting or escaping in any SQL dialect. */
const [plainName, plainValue] = [/^[a-z_][a-z\d_.]*$/i, /^[^'\\]*$/];

/** @returns an SQL script that adds the missing rows, if the client has remembered them */
export function lockRowsOf({ services, temporary }: Testbed, run: WarmUp): string | undefined {
  const isTemporary = temporary.some((one) => one === services.get(lockChannel));
  if (!isTemporary || !remembersRow(run)) return undefined;
  const statements = [...(run.result?.state?.values() ?? [])]
    .filter(({ isLock, channel }) => isLock === true && channel === lockChannel)
    .flatMap(({ name, rows }) => rows.map((row) => insertOf(name, row)));
  return statements.length === 0 || statements.includes(undefined)
    ? undefined
    : statements.join('\n');
}

/** Its second tick began with another statement than the first, without asking the server. */
function remembersRow({ instance, grants: [grant, next] }: WarmUp): boolean {
  const [first, ...later] = instance.valve.trace.exchanges.filter(
    ({ tableUse, ordinal }) => tableUse?.namesLease === true && ordinal > 0,
  );
  if (first === undefined || first !== grant?.acquiredBy) return false;
  return (
    next?.record === grant.record && !later.some(({ signature }) => signature === first.signature)
  );
}

function insertOf(table: string, row: DataRow): string | undefined {
  const [columns, values] = [Object.keys(row), Object.values(row)];
  const isPlain =
    [table, ...columns].every((one) => plainName.test(one)) &&
    values.every((one) => plainValue.test(one ?? ''));
  const literals = values.map((value) => (value === null ? 'NULL' : `'${value}'`));
  return isPlain
    ? `INSERT INTO ${table} (${columns.join(', ')}) VALUES (${literals.join(', ')});`
    : undefined;
}
