/** The statements that read and release the rows of a lease table. All times are the database's. */
import type { Row } from '../client/connection.ts';
import { deletesRow, type ColumnRole } from '../conventions/lease-table.ts';
import { currentOffsetMs, minOffsetMs } from '../conventions/time-zones.ts';
import type { SqlColumn } from './dialect.ts';
import type { LeaseTable } from './tables.ts';

export interface LeaseRow {
  readonly key: readonly string[];
  /** A column marks it as held. Its lease may have ended. */
  readonly claimed: boolean;
  readonly owner: string | null;
  readonly acquired: string | null;
  readonly fence: string | null;
  readonly version: string | null;
  /** The stored value of the column that a renewal changes: the expiry, or else the heartbeat. */
  readonly renewal: string | null;
  /** Relative to now, and so negative in the past. A time in an unknown zone is read as UTC. */
  readonly renewalMs: number | undefined;
  readonly acquiredMs: number | undefined;
  /** Set if the lease is a duration after the heartbeat or the acquisition. */
  readonly leaseMs?: number | undefined;
  /** The index of the outcome in the table's `recovery`, if it has any. */
  readonly outcome?: number | undefined;
  /** The start of each text column. Only a search by word reads them. */
  readonly texts?: readonly string[];
}

const grantRoles = ['owner', 'acquired', 'fence', 'version'] as const;

/** Larger epoch times are milliseconds (from 1973), and smaller ones are seconds. */
export const minEpochMs = 100_000_000_000;

export function hasKnownZone({ description }: LeaseTable, { kind }: SqlColumn): boolean {
  const zone = description['time-zone'];
  if (kind === 'number') return true;
  return zone === undefined ? kind === 'instant' : zone !== 'unknown';
}

/** An expiry at or before this time, relative to now, has passed in every possible zone. */
export function endedAtMs(table: LeaseTable): number {
  const { expiry } = table.columns;
  return expiry === undefined || hasKnownZone(table, expiry) ? 0 : minOffsetMs;
}

/** Follows a time expression. Both databases accept this form. */
export function plusInterval(ms: number): string {
  return ms === 0 ? '' : ` ${ms < 0 ? '-' : '+'} INTERVAL '${Math.abs(ms) / 1000}' SECOND`;
}

/** Whether the columns distinguish two grants of one owner. */
export function identifiesGrant({ columns, description }: LeaseTable): boolean {
  const uniqueOwner = description['unique-owner'] === true ? columns.owner : undefined;
  return (uniqueOwner ?? columns.acquired ?? columns.fence ?? columns.version) !== undefined;
}

export function renewalColumn({ columns }: LeaseTable): SqlColumn | undefined {
  return columns.expiry ?? columns.heartbeat;
}

function now(table: LeaseTable, column: SqlColumn): string {
  if (!hasKnownZone(table, column)) return table.syntax.now(column, 0);
  const zone = table.description['time-zone'] ?? 'database';
  return table.syntax.now(column, zone === 'database' ? undefined : currentOffsetMs(zone));
}

function msFromNow(table: LeaseTable, column: SqlColumn | undefined): string {
  if (column === undefined) return 'NULL';
  const { sql, kind } = column;
  return kind === 'number'
    ? `(${sql} * (CASE WHEN ${sql} < ${minEpochMs} THEN 1000.0 ELSE 1.0 END) - ${table.syntax.epochMs})`
    : table.syntax.msBetween(now(table, column), sql);
}

function leaseMs({ columns: { lease }, description }: LeaseTable): string {
  if (lease === undefined) return String(description.lease ?? 'NULL');
  const length =
    lease.kind === 'interval'
      ? `date_part('epoch', ${lease.sql}) * 1000`
      : `${lease.sql} * ${description['lease-unit'] === 'ms' ? 1 : '1000.0'}`;
  return `(${length} + ${description.lease ?? 0})`;
}

/** The column from which a lease that is a duration is counted, and its time relative to now. */
export function leaseStart(
  { columns: { heartbeat, acquired, expiry } }: LeaseTable,
  { renewalMs, acquiredMs }: LeaseRow,
): { readonly column: SqlColumn; readonly atMs: number } | undefined {
  if (expiry !== undefined) return undefined;
  if (heartbeat && renewalMs !== undefined) return { column: heartbeat, atMs: renewalMs };
  return acquired && acquiredMs !== undefined ? { column: acquired, atMs: acquiredMs } : undefined;
}

function isTrue({ sql, kind }: SqlColumn): string {
  return kind === 'boolean' ? sql : `${sql} <> 0`;
}

export function isClaimed({ columns, syntax, description }: LeaseTable): string {
  const { held, owner, expiry = columns.acquired } = columns;
  if (description['row-is-lock'] === true) return 'TRUE';
  if (held !== undefined && description.values !== undefined)
    return `${syntax.text(held)} IN (${[description.values.held]
      .flat()
      .map((one) => syntax.literal(one))
      .join(', ')})`;
  if (held !== undefined) return isTrue(held);
  return owner === undefined
    ? `${expiry?.sql ?? 'NULL'} IS NOT NULL`
    : `${syntax.text(owner)} <> ''`;
}

/** The conditions that make a row a lock. Every read and every write has them. */
export function rowFilters({ filters, isOrphan, syntax }: LeaseTable): readonly string[] {
  const conditions = filters.map(([column, filter]) => {
    if (filter === null) return `${column.sql} IS NULL`;
    if (typeof filter === 'boolean') return `${filter ? '' : 'NOT '}(${isTrue(column)})`;
    if (!('prefix' in filter))
      return `(${filter.map((value) => syntax.equals(column, value)).join(' OR ')})`;
    const start = `LEFT(${syntax.text(column)}, CHAR_LENGTH(${syntax.literal(filter.prefix)}))`;
    return syntax.equals({ ...column, kind: 'text', sql: start }, filter.prefix);
  });
  return isOrphan === undefined ? conditions : [...conditions, isOrphan];
}

export function hasKey({ keys, syntax }: LeaseTable, key: readonly string[]): string {
  return keys
    .slice(0, key.length)
    .map((column, index) => `${column.sql} = ${syntax.value(column, key[index] ?? '')}`)
    .join(' AND ');
}

/** The rows after `key`, or all rows. Both forms are given, because each database indexes only one. */
export function isAfter(table: LeaseTable, key: readonly string[] | undefined): string {
  const { keys, syntax } = table;
  const named = keys.map(({ sql }) => `${sql} IS NOT NULL`).join(' AND ');
  if (key === undefined) return named;
  const values = keys.map((column, index) => syntax.value(column, key[index] ?? ''));
  const alternatives = keys.map(({ sql }, index) =>
    [hasKey(table, key.slice(0, index)), `${sql} > ${values[index] ?? ''}`]
      .filter(Boolean)
      .join(' AND '),
  );
  return `${named} AND (${keys.map(({ sql }) => sql).join(', ')}) > (${values.join(', ')}) AND (${alternatives.join(' OR ')})`;
}

function outcomeIndex({ recovery }: LeaseTable): string {
  const cases = recovery.map(({ when }, index) => `WHEN ${when} THEN ${index}`);
  return cases.length === 0 ? 'NULL' : `CASE ${cases.join(' ')} END`;
}

/** A column can hold the whole payload of a job. */
const maxTextLength = 500;

/** @param texts columns whose first characters follow the key */
export function selectRows(
  table: LeaseTable,
  condition: string,
  limit: number,
  texts: readonly SqlColumn[],
): string {
  const { syntax, columns, keys } = table;
  const text = (column: SqlColumn | undefined): string =>
    column === undefined ? 'NULL' : syntax.text(column);
  const values = [
    `CASE WHEN ${isClaimed(table)} THEN 1 END`,
    ...grantRoles.map((role) => text(columns[role])),
    text(renewalColumn(table)),
    msFromNow(table, renewalColumn(table)),
    msFromNow(table, columns.acquired),
    leaseMs(table),
    outcomeIndex(table),
    ...keys.map(text),
    ...texts.map((column) => `LEFT(${text(column)}, ${maxTextLength})`),
  ];
  // The alias makes ORDER BY use the indexed column, and not its text of the same name.
  return `SELECT ${values.join(', ')} FROM ${table.sql} t WHERE ${[condition, ...rowFilters(table)].join(' AND ')} ORDER BY ${keys.map(({ sql }) => `t.${sql}`).join(', ')} LIMIT ${limit}`;
}

/** The values that `selectRows` reads before the key. */
export const rowValueCount = 10;

/** Parses a row of `selectRows`. */
export function parseRow(row: Row): LeaseRow {
  const [claimed, owner = null, acquired = null, fence = null, version = null, renewal = null] =
    row;
  return {
    key: row.slice(rowValueCount).map(String),
    claimed: claimed !== null,
    owner,
    acquired,
    fence,
    version,
    renewal,
    renewalMs: row[6] === null ? undefined : Math.round(Number(row[6])),
    acquiredMs: row[7] === null ? undefined : Math.round(Number(row[7])),
    leaseMs: row[8] === null ? undefined : Math.round(Number(row[8])),
    outcome: row[9] === null ? undefined : Number(row[9]),
  };
}

/** The columns that a release compares, with the values seen. */
export function comparedColumns(
  table: LeaseTable,
  row: LeaseRow,
): readonly (readonly [SqlColumn, string | null])[] {
  const pairs = grantRoles.map((role) => [table.columns[role], row[role]] as const);
  // Without a grant column, a renewal cannot be told from a new grant, so both prevent the release.
  // Without a zone there is no TTL, so only this comparison detects a renewal after the plan.
  if (!identifiesGrant(table) || endedAtMs(table) !== 0)
    pairs.push([renewalColumn(table), row.renewal]);
  return pairs.flatMap(([column, value]) =>
    column === undefined ? [] : [[column, value] as const],
  );
}

/** One second ago, in every possible zone: a column with whole seconds could round the current time up. */
function justPast(table: LeaseTable, column: SqlColumn): string {
  return column.kind === 'number'
    ? `FLOOR((${table.syntax.epochMs} - 1000) / (CASE WHEN ${column.sql} >= ${minEpochMs} THEN 1 ELSE 1000 END))`
    : `${now(table, column)}${plusInterval(endedAtMs(table) - 1000)}`;
}

/** The SET list of a release. */
export function assignments(table: LeaseTable, row: LeaseRow): string {
  return assignedValues(table, row)
    .map(([{ sql }, value]) => `${sql} = ${value}`)
    .join(', ');
}

type AssignedValues = readonly (readonly [SqlColumn, string])[];

export function assignedValues(table: LeaseTable, row: LeaseRow): AssignedValues {
  const recovered = table.recovery[row.outcome ?? -1]?.set.map(
    ([column, value]) => [column, value.replace('{now}', now(table, column))] as const,
  );
  return recovered ?? clearingValues(table);
}

function clearingValues(table: LeaseTable): AssignedValues {
  const clears = table.description.release !== 'expire';
  const cleared = ({ nullable, kind }: SqlColumn): string | undefined => {
    if (!clears) return undefined;
    if (nullable) return 'NULL';
    return kind === 'text' ? "''" : undefined;
  };
  const freed = ({ kind }: SqlColumn): string => {
    const { values: status } = table.description;
    if (status !== undefined) return table.syntax.literal(status.free);
    return kind === 'boolean' ? 'FALSE' : '0';
  };
  const raised = ({ sql }: SqlColumn): string => `COALESCE(${sql}, 0) + 1`;
  const values: readonly (readonly [ColumnRole, (column: SqlColumn) => string | undefined])[] = [
    ['held', freed],
    ['owner', cleared],
    ['acquired', cleared],
    ['heartbeat', (column) => (table.owners === undefined ? cleared(column) : undefined)],
    ['expiry', (column) => justPast(table, column)],
    ['fence', raised],
    ['version', raised],
  ];
  return values.flatMap(([role, valueFor]) => {
    const column = table.columns[role];
    const value = column && valueFor(column);
    return column === undefined || value === undefined ? [] : [[column, value] as const];
  });
}

/** The row may be held. A release that stores the current time may round it up by a millisecond. */
export function isUnexpired(table: LeaseTable): string {
  return `${isClaimed(table)} AND COALESCE(${msFromNow(table, table.columns.expiry)} > ${endedAtMs(table) + 1}, TRUE)`;
}

/** The row still has the grant that was seen. */
export function hasGrant(table: LeaseTable, row: LeaseRow): string {
  const { syntax, columns } = table;
  const conditions = [
    hasKey(table, row.key),
    isClaimed(table),
    ...rowFilters(table),
    ...(row.outcome === undefined ? [] : [`${outcomeIndex(table)} = ${row.outcome}`]),
    ...comparedColumns(table, row).map(([column, value]) =>
      value === null ? `${column.sql} IS NULL` : syntax.equals(column, value),
    ),
  ];
  if (columns.expiry !== undefined && columns.held === undefined) {
    conditions.push(`COALESCE(${msFromNow(table, columns.expiry)}, 1) > ${endedAtMs(table)}`);
  }
  return conditions.join(' AND ');
}

/** Ends a lease as the passage of time would. A row without an expiry is released. */
export function expireStatement(table: LeaseTable, row: LeaseRow): string {
  const { expiry } = table.columns;
  if (expiry === undefined || row.renewal === null) return releaseStatement(table, row);
  return `UPDATE ${table.sql} SET ${expiry.sql} = ${justPast(table, expiry)} WHERE ${hasGrant(table, row)}`;
}

/** Moves the start of a lease into the past, which needs no time zone. */
export function backdateStatement(table: LeaseTable, row: LeaseRow, byMs: number): string {
  const { owners, syntax, columns } = table;
  const earlier = (column: SqlColumn): string => shifted(column, -byMs);
  if (owners !== undefined)
    return `UPDATE ${owners.sql} SET ${earlier(owners.heartbeat)} WHERE ${syntax.equals(owners.owner, row.owner ?? '')}`;
  const times = [columns.acquired ?? [], columns.heartbeat ?? []].flat();
  return `UPDATE ${table.sql} SET ${times.map(earlier).join(', ')} WHERE ${hasGrant(table, row)}`;
}

/** Moves the expiry of a lease into the future, which needs no time zone. */
export function postponeStatement(
  table: LeaseTable,
  row: LeaseRow,
  expiry: SqlColumn,
  byMs: number,
): string {
  return `UPDATE ${table.sql} SET ${shifted(expiry, byMs)} WHERE ${hasGrant(table, row)}`;
}

/** A number is a time in milliseconds, or else in seconds. */
function shifted({ sql, kind }: SqlColumn, byMs: number): string {
  if (kind !== 'number') return `${sql} = ${sql}${plusInterval(byMs)}`;
  const [sign, sizeMs] = [byMs < 0 ? '-' : '+', Math.abs(byMs)];
  return `${sql} = ${sql} ${sign} (CASE WHEN ${sql} >= ${minEpochMs} THEN ${sizeMs} ELSE ${Math.ceil(sizeMs / 1000)} END)`;
}

/** Changes the row only if it still has the grant that was seen. */
export function releaseStatement(table: LeaseTable, row: LeaseRow): string {
  const action = deletesRow(table.description)
    ? `DELETE FROM ${table.sql}`
    : `UPDATE ${table.sql} t SET ${assignments(table, row)}`;
  return `${action} WHERE ${hasGrant(table, row)}`;
}
