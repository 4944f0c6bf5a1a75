/**
 * Reads which tasks are pending, without knowing the queue. A mark is a key that is not empty, such as
 * `jobs:delayed`, or the state of a row, such as `jobs (status = retry)`.
 */
import { maskName } from '../../chaos/proxy/mask.ts';
import type { KeyCollection, DataTable } from '../../chaos/services/server-data.ts';
import { readServer } from './read-server.ts';
import type { Testbed } from './testbed.ts';

export type ServerTable = DataTable & { readonly channel: string };

/** What the temporary servers hold at one time. */
export interface QueueState {
  readonly tables: readonly ServerTable[];
  readonly collections: readonly KeyCollection[];
}

/** Where a queue keeps its tasks. */
export interface BacklogLayout {
  /** The masked keys that a worker changes or names when it asks for a task. */
  readonly polledKeys: ReadonlySet<string>;
  /** The arguments of a script that builds such keys itself. */
  readonly keyEndings: readonly string[];
  /** The masked keys that a run without a fault uses. Undefined during that run. */
  readonly usualKeys?: ReadonlySet<string>;
  /** By table: the columns that show the state of a task. */
  readonly stateColumns: ReadonlyMap<string, readonly string[]>;
}

export interface Backlog extends BacklogLayout {
  /** The marks that remain when all work is done. */
  readonly atRest: ReadonlySet<string>;
  /** The marks of a task that a worker has taken. */
  readonly whileTaken: ReadonlySet<string>;
  /** The marks that have outlasted a drain. Later runs wait for them only about as long as any drain took. */
  readonly outlasting: Set<string>;
  longestDrainMs: number;
}

/** A sorted set that no usual run has is taken for a schedule if its first entry is due within this time. */
const maxRetryDelayMs = 86_400_000;

/** @param isRead selects the tables and keys whose rows are needed */
export async function readQueueState(
  testbed: Testbed,
  isRead: (name: string) => boolean = () => true,
): Promise<QueueState> {
  const tables: ServerTable[] = [];
  const collections: KeyCollection[] = [];
  for (const [channel, service] of testbed.services) {
    if (!testbed.temporary.includes(service)) continue;
    const read = await readServer(testbed, service.data, (name) => !isRead(name));
    tables.push(...read.tables.map((table) => ({ ...table, channel })));
    collections.push(...((await service.data?.collections?.()) ?? []));
  }
  return { tables, collections };
}

export function marksOf({ tables, collections }: QueueState, layout: BacklogLayout): Set<string> {
  const ofKeys = collections
    .filter((one) => mayHoldTasks(one, layout))
    .map(({ name, state }) => maskName(name) + (state === undefined ? '' : ` (${state} entries)`));
  const ofRows = tables.flatMap(({ name, record, rows }) => {
    const columns = record === undefined ? layout.stateColumns.get(name) : undefined;
    if (columns === undefined) return [];
    return rows.map((row) => {
      const state = columns.map((column) => `${column} = ${stateText(row[column] ?? null)}`);
      return state.length === 0 ? name : `${name} (${state.join(', ')})`;
    });
  });
  return new Set([...ofKeys, ...ofRows]);
}

/** @param hasLostWorker the task of a worker that has died may take an hour to return */
export async function readPending(
  testbed: Testbed,
  backlog: Backlog,
  hasLostWorker: boolean,
): Promise<readonly string[]> {
  const { atRest, whileTaken, stateColumns } = backlog;
  const state = await readQueueState(testbed, (name) => stateColumns.has(name));
  return [...marksOf(state, backlog)].filter(
    (mark) => !atRest.has(mark) && !(hasLostWorker && whileTaken.has(mark)),
  );
}

function mayHoldTasks({ name, score = 0 }: KeyCollection, layout: BacklogLayout): boolean {
  const { polledKeys, keyEndings, usualKeys } = layout;
  const masked = maskName(name);
  if (polledKeys.has(masked) || keyEndings.some((ending) => name.endsWith(ending))) return true;
  const isDue = (atMs: number): boolean => atMs > Date.now() && atMs < Date.now() + maxRetryDelayMs;
  return usualKeys?.has(masked) === false && [score, score * 1000].some(isDue);
}

/** Times, IDs and counts of attempts differ between runs. Only a zero says something about the state. */
function stateText(value: string | null): string {
  if (value === null || value === '0') return String(value);
  return /\d/.test(value) ? '*' : maskName(value).slice(0, 40);
}
