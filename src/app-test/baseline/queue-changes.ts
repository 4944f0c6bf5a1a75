/** Compares two states of the servers in the study of a queue. */
import { without } from '../../base/domain/multiset.ts';
import { maskName } from '../../chaos/proxy/mask.ts';
import type { DataRow } from '../../chaos/services/server-data.ts';
import { identityColumns } from '../record/result.ts';
import type { QueueState, ServerTable } from '../testbed/backlog.ts';
import { objectOf } from '../verdict/tables.ts';

/** A table, or the keys with one masked name, that differs between two states. */
export interface QueueChange {
  /** As a request names it. */
  readonly object: string;
  readonly table: ServerTable | undefined;
  readonly isKey: boolean;
  readonly added: readonly DataRow[];
  /** Undefined if rows were inserted or deleted. */
  readonly columns: readonly string[] | undefined;
}

export function changesBetween(before: QueueState, after: QueueState): readonly QueueChange[] {
  const idOf = ({ channel, name, record }: ServerTable): string => `${channel} ${record ?? name}`;
  const byId = ({ tables }: QueueState): ReadonlyMap<string, ServerTable> =>
    new Map(tables.map((table) => [idOf(table), table]));
  const [old, current] = [byId(before), byId(after)];
  const ofRows = [...new Map([...old, ...current])].flatMap(([id, table]) => {
    const [left, right] = remainders(old.get(id), current.get(id));
    const [removed, added] = [without(left, right), without(right, left)];
    if (removed.length + added.length === 0) return [];
    const isKey = table.record !== undefined;
    const object = isKey ? maskName(table.name) : objectOf(table.name);
    return { object, table, isKey, added, columns: changedColumns(removed, added) };
  });
  // The rows of a stream do not show that a consumer has read them.
  const [was = [], is = []] = [before, after].map(({ collections }) =>
    collections.flatMap(({ name, state }) => (state === undefined ? [] : { name, state })),
  );
  const ofStreams = without(is, was).map(({ name }) => maskName(name));
  const stream = { table: undefined, isKey: true, added: [], columns: undefined };
  return [...ofRows, ...ofStreams.map((object) => ({ ...stream, object }))];
}

/** A prepared row that only one state has removed is still in the other. */
function remainders(
  first: ServerTable | undefined,
  last: ServerTable | undefined,
): readonly [readonly DataRow[], readonly DataRow[]] {
  const rest = (own: ServerTable | undefined, other: ServerTable | undefined): DataRow[] => [
    ...(own?.rows ?? []),
    ...(other?.removed ?? []),
  ];
  return [rest(first, last), rest(last, first)];
}

function changedColumns(
  removed: readonly DataRow[],
  added: readonly DataRow[],
): readonly string[] | undefined {
  if (removed.length !== added.length) return undefined;
  const valuesOf = (rows: readonly DataRow[], column: string): string =>
    JSON.stringify(rows.map((row) => row[column] ?? null).sort());
  return Object.keys(added[0] ?? {}).filter(
    (one) => valuesOf(removed, one) !== valuesOf(added, one),
  );
}

/** The version of a row that a later state has. */
export function rowIn(
  state: QueueState | undefined,
  table: ServerTable,
  row: DataRow,
): DataRow | undefined {
  const identity = identityColumns(table, row);
  return state?.tables
    .find(({ channel, name }) => channel === table.channel && name === table.name)
    ?.rows.find((one) => identity.every((column) => one[column] === row[column]));
}

export function differingColumns(row: DataRow, later: DataRow = row): readonly string[] {
  return Object.keys(row).filter((column) => row[column] !== later[column]);
}
