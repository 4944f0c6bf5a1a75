/** Tells a counter of ticks from business data that every tick also changes, as a metered balance is. */
import type { FieldChange } from '../engine/data-fields.ts';
import type { DataState } from '../engine/data-state.ts';
import { writtenBy } from '../engine/incidental-writes.ts';
import type { InstanceGrant } from '../lock/grant.ts';
import type { Exchange } from '../traffic/trace.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import { objectOf } from '../verdict/tables.ts';

export interface DataReading {
  readonly atMs: number;
  readonly state: DataState | undefined;
}

interface Ticking {
  readonly exchanges: readonly Exchange[];
  readonly grants: readonly InstanceGrant[];
  readonly readings: readonly DataReading[];
}

/** A larger number is a time, which a tick sets rather than raises. */
const maxAmount = 1e9;

/** Whether a tick wrote it with other requests than the last one did, or changed it by another amount. */
export function isChangedByWork(
  { table, field }: FieldChange,
  { exchanges, grants, readings }: Ticking,
): boolean {
  const column = field.slice(table.length + 1);
  const writesIt = (one: Exchange): boolean =>
    one.arrivedMs < (readings.at(-1)?.atMs ?? 0) &&
    one.reply?.status === 'accepted' &&
    writtenBy([one]).some(
      ({ name, columns }) =>
        [table, objectOf(table)].includes(name) &&
        (column === '' || (columns?.includes(column) ?? true)),
    );
  const ticks = signaturesByTick(exchanges.filter(writesIt), grants);
  if (new Set(ticks).size > 1) return true;
  const totals = [...new Set(readings.map(({ state }) => totalOf(state, table, column)))];
  const [initial = 0] = totals;
  const [third = NaN, second = NaN, last = NaN] = totals.slice(-3);
  const step = last - second;
  const isSteady = Math.abs(step - (second - third)) < 1e-6 && Math.abs(last) < maxAmount;
  return isSteady && ticks.length > 0 && Math.abs(last - initial - step * ticks.length) > 1e-6;
}

/** A tick begins with the lock of its job. If only items are locked, it begins with the write of an idle tick. */
function signaturesByTick(
  writes: readonly Exchange[],
  grants: readonly InstanceGrant[],
): readonly string[] {
  const last = writes.at(-1);
  const { record } = grants.findLast(({ fromMs }) => fromMs <= (last?.arrivedMs ?? 0)) ?? {};
  const lockedMs = grants.flatMap((one) => (one.record === record ? one.fromMs : []));
  const idleMs = writes.flatMap((one) => (one.signature === last?.signature ? one.arrivedMs : []));
  const startsMs = lockedMs.length > 1 ? lockedMs : idleMs;
  const ticks = groupBy(writes, ({ arrivedMs }) => startsMs.findLastIndex((ms) => ms <= arrivedMs));
  return [...ticks.values()].map((all) => all.map(({ signature }) => signature).join());
}

/** What the column has gained since `prepare`. @param column empty for the number of rows */
function totalOf(state: DataState | undefined, table: string, column: string): number {
  const { rows = [], removed = [] } =
    [...(state?.values() ?? [])].find(({ name }) => name === table) ?? {};
  const sum = (all: typeof rows): number =>
    all.reduce((total, row) => total + (column === '' ? 1 : Number(row[column] ?? 0)), 0);
  return sum(rows) - sum(removed);
}
