/**
 * Reads which tasks are in a queue, without knowing it. A mark is a key that is not empty, such as
 * `jobs:delayed`, or the state of a row, such as `jobs (status = retry)`.
 */
import { maskName } from '../../chaos/proxy/mask.ts';
import type {
  KeyCollection,
  DataRow,
  DataTable,
  QueueRecords,
} from '../../chaos/services/server-data.ts';
import type { Service } from '../../chaos/services/services.ts';
import { readServer } from './read-server.ts';
import type { Testbed } from './testbed.ts';

export type ServerTable = DataTable & { readonly channel: string };

/** What the servers hold at one time. Of the user's own, it has only the records that the program has named. */
export interface QueueState {
  readonly epochMs: number;
  readonly tables: readonly ServerTable[];
  readonly collections: readonly (KeyCollection & { readonly channel: string })[];
}

/** The tasks that have one mark. */
export interface Tasks {
  readonly channel: string;
  /** Their masked key, or their table. */
  readonly place: string;
  readonly count: number;
  /** A worker polls their key, or their rows are due later. */
  readonly isWaiting: boolean;
}

/** How the rows of a table show the state of their tasks. */
interface TaskTable {
  readonly stateColumns: readonly string[];
  /** The columns in which a task that is due has no time in the future. */
  readonly dueColumns: readonly string[];
  /** The marks of a taken and of a finished task. A later time in such a row is no schedule. */
  readonly undated: readonly string[];
}

/** Where a queue keeps its tasks. */
export interface BacklogLayout {
  /** The masked keys that a worker changes or names when it asks for a task. */
  readonly polledKeys: ReadonlySet<string>;
  /** The arguments of a script that builds such keys itself. */
  readonly keyEndings: readonly string[];
  /** The masked keys that a run without a fault uses. Undefined during that run. */
  readonly usualKeys?: ReadonlySet<string>;
  readonly tables: ReadonlyMap<string, TaskTable>;
}

export interface Backlog extends BacklogLayout {
  /** The marks that remain when all work is done. */
  readonly atRest: ReadonlySet<string>;
  /** The marks of a task before and after a worker has taken it. */
  readonly whileQueued: ReadonlySet<string>;
  readonly whileTaken: ReadonlySet<string>;
  /** The marks whose tasks are data: delayed follow-ups, and the states that a drain has found to be final. */
  readonly counted: Set<string>;
  /** The marks that have outlasted a drain. Later runs wait for them only about as long as any drain took. */
  readonly outlasting: Set<string>;
  longestDrainMs: number;
}

/** A sorted set that no usual run has is taken for a schedule if its first entry is due within this time. */
const maxRetryDelayMs = 86_400_000;
/** A number beyond this time is taken for an ID or an amount. */
const maxDelayMs = 366 * maxRetryDelayMs;

export function canReadQueue({ services, temporary }: Testbed): boolean {
  const isShared = [...services.values()].some(({ sharedQueue }) => sharedQueue !== undefined);
  return isShared || temporary.some(({ data }) => data?.read !== undefined);
}

/** @param layout limits the read to the places that may hold tasks */
export async function readQueueState(
  testbed: Testbed,
  layout?: BacklogLayout,
): Promise<QueueState> {
  const tables: ServerTable[] = [];
  const collections: QueueState['collections'][number][] = [];
  for (const [channel, service] of testbed.services) {
    const read = await (testbed.temporary.includes(service)
      ? readTemporary(testbed, service, layout)
      : readShared(testbed.namedRecords.on(channel), service, layout));
    tables.push(...read.tables.map((table) => ({ ...table, channel })));
    collections.push(...read.collections.map((one) => ({ ...one, channel })));
  }
  return { tables, collections, epochMs: Date.now() };
}

async function readTemporary(
  testbed: Testbed,
  { data }: Service,
  layout: BacklogLayout | undefined,
): Promise<QueueRecords> {
  const { tables } = await readServer(testbed, data, (name) => layout?.tables.has(name) === false);
  return { tables, collections: (await data?.collections?.()) ?? [] };
}

async function readShared(
  records: readonly string[],
  { sharedQueue, store }: Service,
  layout: BacklogLayout | undefined,
): Promise<QueueRecords> {
  const isRead = (name: string): boolean =>
    layout === undefined || isPolled(name, layout) || isUnusual(name, layout);
  const read = await sharedQueue?.read(records.filter((one) => isRead(store?.nameOf(one) ?? one)));
  return read ?? { tables: [], collections: [] };
}

export function marksOf(state: QueueState, layout: BacklogLayout): ReadonlyMap<string, Tasks> {
  const marks = new Map<string, Tasks>();
  const add = (mark: string, tasks: Tasks): void => {
    marks.set(mark, { ...tasks, count: tasks.count + (marks.get(mark)?.count ?? 0) });
  };
  for (const one of state.collections.filter((key) => mayHoldTasks(key, layout))) {
    const place = maskName(one.name);
    const mark = one.state === undefined ? place : `${place} (${one.state} entries)`;
    add(mark, { channel: one.channel, place, count: one.size, isWaiting: true });
  }
  for (const { channel, name, record, rows } of state.tables) {
    const table = layout.tables.get(name);
    if (table === undefined || record !== undefined) continue;
    for (const row of rows) {
      const mark = rowMark(name, table.stateColumns, row);
      const isWaiting =
        !table.undated.includes(mark) &&
        table.dueColumns.some((column) => isLater(row[column], state.epochMs));
      add(isWaiting ? `${mark}, due later` : mark, { channel, place: name, count: 1, isWaiting });
    }
  }
  return marks;
}

export function rowMark(table: string, columns: readonly string[], row: DataRow): string {
  const state = columns.map((column) => `${column} = ${stateText(row[column] ?? null)}`);
  return state.length === 0 ? table : `${table} (${state.join(', ')})`;
}

/** Whether a value is a time within a year after `epochMs`: a timestamp, or seconds or milliseconds since 1970. */
export function isLater(value: string | null | undefined, epochMs: number): boolean {
  const [, time, zone = 'Z'] =
    /^(\d{4}-\d\d-\d\d[ T][\d:.]+)(Z|[+-][\d:]+)?$/.exec(value ?? '') ?? [];
  const timesMs =
    time === undefined
      ? [Number(value), Number(value) * 1000]
      : [Date.parse(`${time.replace('T', ' ')}${zone}`)];
  return timesMs.some((atMs) => atMs > epochMs && atMs < epochMs + maxDelayMs);
}

export async function readMarks(
  testbed: Testbed,
  backlog: Backlog,
): Promise<ReadonlyMap<string, Tasks>> {
  return marksOf(await readQueueState(testbed, backlog), backlog);
}

function mayHoldTasks({ name, score = 0 }: KeyCollection, layout: BacklogLayout): boolean {
  const isDue = (atMs: number): boolean => atMs > Date.now() && atMs < Date.now() + maxRetryDelayMs;
  return isPolled(name, layout) || (isUnusual(name, layout) && [score, score * 1000].some(isDue));
}

function isPolled(key: string, { polledKeys, keyEndings }: BacklogLayout): boolean {
  return polledKeys.has(maskName(key)) || keyEndings.some((ending) => key.endsWith(ending));
}

function isUnusual(key: string, { usualKeys }: BacklogLayout): boolean {
  return usualKeys?.has(maskName(key)) === false;
}

/** Times, IDs and counts of attempts differ between runs. Only a zero says something about the state. */
function stateText(value: string | null): string {
  if (value === null || value === '0') return String(value);
  return /\d/.test(value) ? '*' : maskName(value).slice(0, 40);
}
