/** Compares how long a row has been claimed with how long the finished rows took. */
import type { SqlContext } from '../context.ts';
import type { SqlColumn } from '../dialect.ts';
import { cellOf, isFinishedRow, type Cells } from './marks.ts';
import type { ClaimRoles } from './roles.ts';
import type { TableField } from './shapes.ts';

/** The current time as each kind of column would store it, read as UTC. */
export interface RowClock {
  readonly epochMs: number;
  readonly instantMs: number;
  readonly localMs: number;
}

export interface ClaimAge {
  readonly heldMs: number | undefined;
  readonly heartbeatMs: number | undefined;
  /** The time until its expiry, which is negative afterwards. */
  readonly ttlMs: number | undefined;
  /** The time since the row was last written. */
  readonly touchedMs: number | undefined;
  /** A time has no zone, so the ages may be wrong by hours. */
  readonly isEstimate: boolean;
}

/** No claim counts as old before this, and a more recent heartbeat shows a live worker. */
export const recentClaimMs = 60_000;
/** For a table without heartbeats or finished rows. */
const defaultLimitMs = 600_000;
const timePrecisionMs = 1000;
/** No worker means to hold a row for longer than this. */
const maxLeaseMs = 30 * 86_400_000;

/** Finds a date, or epoch seconds or a finer unit. */
function timeIn(text: string | null | undefined): number | undefined {
  const [, day, time = '', zone = 'Z'] =
    /([2-9]\d{3}-\d\d-\d\d)[T ]([\d:.]+)(Z|[+-]\d\d:\d\d)?/.exec(text ?? '') ?? [];
  const ms =
    day === undefined
      ? Number(/(?<![\w.-])(1\d{9})(?:\d{3})*(?!\w)/.exec(text ?? '')?.[1]) * 1000
      : Date.parse(`${day}T${time}${zone}`);
  return Number.isNaN(ms) ? undefined : ms;
}

export async function readRowClock({
  connection,
  dialect: { syntax },
  signal,
}: SqlContext): Promise<RowClock> {
  const now = (kind: SqlColumn['kind']): string => {
    const column = { sql: '', kind, nullable: false };
    return syntax.text({ ...column, sql: syntax.now(column, undefined) });
  };
  const [epoch, instant, local] = await connection.readRow(
    `SELECT ${syntax.epochMs}, ${now('instant')}, ${now('local-time')}`,
    signal,
  );
  const epochMs = Math.round(Number(epoch));
  return { epochMs, instantMs: timeIn(instant) ?? epochMs, localMs: timeIn(local) ?? epochMs };
}

function lacksZone(field: TableField | undefined, cells: Cells): boolean {
  return field?.kind === 'text'
    ? /^[\d-]{10}[T ][\d:.]+$/.test(cellOf(cells, field) ?? '')
    : field?.kind === 'local-time';
}

/** A time without a zone is read in UTC or in the zone of the database, whichever makes it more recent. */
function agoMs(field: TableField | undefined, cells: Cells, clock: RowClock): number | undefined {
  const atMs = timeIn(cellOf(cells, field));
  if (field === undefined || atMs === undefined) return undefined;
  if (!lacksZone(field, cells))
    return (field.kind === 'instant' ? clock.instantMs : clock.epochMs) - atMs;
  const ages = [clock.epochMs - atMs, clock.localMs - atMs].sort((a, b) => a - b);
  return ages.find((ms) => ms > -recentClaimMs) ?? ages[1];
}

function startField(
  { locks, owner, times, setting }: ClaimRoles,
  cells: Cells,
  ...others: (TableField | undefined)[]
): TableField | undefined {
  return [
    ...locks.filter((one) => one !== owner && one !== times.expiry),
    times.started,
    setting?.value,
    ...others,
  ].find((one) => timeIn(cellOf(cells, one)) !== undefined);
}

/** A lock column that holds a future time is an expiry, whatever it is called. */
function storedLeaseMs(
  { locks, owner, times, setting }: ClaimRoles,
  cells: Cells,
  clock: RowClock,
): number | undefined {
  const leaseOf = (field: TableField | undefined): number => {
    const text = cellOf(cells, field) ?? '';
    if (/^\d{10,}(?:\.\d+)?$/.test(text)) return epochMsOf(Number(text)) - clock.epochMs;
    const leftMs = -(agoMs(field, cells, clock) ?? 0);
    // A date that is hours ahead may only be in another zone.
    return leftMs > maxLeaseMs ? leftMs : 0;
  };
  return [times.expiry, ...locks.filter((one) => one !== owner), setting?.value]
    .map(leaseOf)
    .find((ms) => ms > recentClaimMs);
}

/** Takes the finest unit, from seconds to nanoseconds, in which the number is after 2001. */
function epochMsOf(value: number): number {
  const perSecond = [1e9, 1e6, 1e3].find((unit) => value / unit >= 1e9) ?? 1;
  return Math.round((value / perSecond) * 1000);
}

export function hasFarExpiry({ ttlMs = 0 }: ClaimAge): boolean {
  return ttlMs > maxLeaseMs;
}

export function ageOfClaim(roles: ClaimRoles, cells: Cells, clock: RowClock): ClaimAge {
  const { heartbeat, touched, created, expiry } = roles.times;
  const start = startField(roles, cells, touched, heartbeat, created);
  const [heldMs, heartbeatMs, expiredMs] = [start, heartbeat, expiry].map((one) =>
    agoMs(one, cells, clock),
  );
  return {
    // A time in the future is an expiry, or is in another zone.
    heldMs: heldMs !== undefined && heldMs > -recentClaimMs ? Math.max(0, heldMs) : undefined,
    heartbeatMs,
    touchedMs: agoMs(touched, cells, clock),
    ttlMs: storedLeaseMs(roles, cells, clock) ?? (expiredMs && -expiredMs),
    isEstimate: lacksZone(start, cells),
  };
}

export interface RowDurations {
  /** The time within which 95% of the rows ended. */
  readonly usualMs: number;
  readonly longestMs: number;
}

/** Undefined without finished rows. */
export function durationsOf(roles: ClaimRoles, rows: readonly Cells[]): RowDurations | undefined {
  const { ended, touched, next } = roles.times;
  // The row of recurring work was created long before its last run.
  const created = next ? undefined : roles.times.created;
  const durations = rows
    .filter((cells) => isFinishedRow(roles, cells))
    .map(
      (cells) =>
        (timeIn(cellOf(cells, ended)) ?? timeIn(cellOf(cells, touched)) ?? NaN) -
        (timeIn(cellOf(cells, startField(roles, cells, created))) ?? NaN),
    )
    .filter((ms) => ms > 0)
    .sort((a, b) => a - b);
  const usualMs = durations[Math.ceil(durations.length * 0.95) - 1];
  return usualMs === undefined ? undefined : { usualMs, longestMs: Math.max(...durations) };
}

/** A claim of unknown age may be old. One whose row is still written, or whose lease is short, is not. */
export function isOldClaim(age: ClaimAge, usualMs: number | undefined): boolean {
  const { heldMs = Infinity, touchedMs = Infinity, heartbeatMs, ttlMs = 0 } = age;
  if (heartbeatMs !== undefined) return heartbeatMs > recentClaimMs;
  if (ttlMs > 0 && ttlMs <= defaultLimitMs) return false;
  const limitMs = usualMs === undefined ? defaultLimitMs : Math.max(recentClaimMs, 5 * usualMs);
  return heldMs > limitMs && Math.abs(touchedMs) > recentClaimMs;
}

/**
 * Whether the table shows that a healthy worker would have written by now. Some never update their heartbeat.
 * @param longestMs of the finished rows of the same job
 */
export function isOverdue(age: ClaimAge, longestMs = Infinity): boolean {
  const { heldMs = 0, heartbeatMs = heldMs, ttlMs = 0 } = age;
  const hasBeaten = heldMs - heartbeatMs > timePrecisionMs;
  return hasBeaten || ttlMs < 0 || hasFarExpiry(age) || heldMs > 5 * longestMs;
}
