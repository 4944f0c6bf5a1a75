/** The data that a run left in the temporary servers, and its HTTP writes and e-mails, as tables. */
import { lockChannel } from '../../chaos/model/app-report.ts';
import { mailText } from '../../chaos/model/mail-text.ts';
import { maskName } from '../../chaos/proxy/mask.ts';
import type { HttpRequestFacts } from '../../chaos/proxy/wire.ts';
import type { Testbed } from '../testbed/testbed.ts';
import { serialRules } from '../file/schema.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { Exchange } from '../traffic/trace.ts';
import type { CellEncoder } from '../record/cells.ts';
import {
  tableId,
  type EncodedRow,
  type RunResult,
  type SerialRule,
  type TableChange,
} from '../record/result.ts';
import { encodeRow, keyColumn } from '../record/rows.ts';
import { isRead, maxStateRows, readCompared } from '../testbed/read-server.ts';
import type { DataRow, DataTable } from '../../chaos/services/server-data.ts';
import type { LockStore } from '../../chaos/services/services.ts';
import { without } from '../../base/domain/multiset.ts';
import { readMarks, type Backlog } from '../testbed/backlog.ts';
import { switchOffHint } from '../verdict/serial-advice.ts';
import { endedColumn, ignoreMatcher, tasksSuffix, type TableName } from '../verdict/tables.ts';
import { redactor } from '../../base/domain/redactor.ts';

/** Keys and paths that differ only in their IDs are rows of one table. */
export interface StateTable extends Pick<
  TableChange,
  'channel' | 'name' | 'keys' | 'isLock' | 'mayBeData' | 'persists'
> {
  /** The rows that `prepare` did not leave. */
  readonly rows: readonly DataRow[];
  /** The rows of `prepare` that are gone. */
  readonly removed?: readonly DataRow[];
  /** Each row has the exact name of its Redis key. */
  readonly areKeys?: boolean;
}

/** By `tableId`. */
export interface DataState extends ReadonlyMap<string, StateTable>, Pick<RunResult, 'expired'> {
  /** What `prepare` left, by channel. A server with much data is missing. */
  readonly prepared?: ReadonlyMap<string, readonly DataTable[]>;
  /** The channels whose tables include the rows of `prepare`. */
  readonly whole?: readonly string[];
}

interface RunSoFar {
  readonly testbed: Testbed;
  readonly exchanges: readonly Exchange[];
  /** Whether a record of the lock service is a lock. */
  readonly isLock: (record: string) => boolean;
  /** Globs for the tables and keys that are no data. */
  readonly leftOut?: readonly string[];
  /** The queues among them. */
  readonly backlogs?: readonly Backlog[];
}

/** @throws {Inconclusive} too much data has changed */
export async function readDataState(run: RunSoFar): Promise<DataState> {
  try {
    return await readTables(run, serialRules(run.testbed.file));
  } catch (error) {
    if (!(error instanceof Inconclusive) || run.testbed.file.addedSerial === undefined) throw error;
    const { code, message, hint } = error.problem;
    throw new Inconclusive(code, message, `${hint} ${switchOffHint}`);
  }
}

/** @param rules what all of them ignore is not read @throws {Inconclusive} too much data has changed */
export async function readTables(
  run: RunSoFar,
  rules: readonly Pick<SerialRule, 'ignore'>[] = [],
): Promise<DataState> {
  const { testbed, exchanges, isLock, leftOut = [] } = run;
  const isLeftOut = ignoreMatcher(leftOut);
  const { services, store, leaseChannel = lockChannel } = testbed;
  const ignores = rules.map(({ ignore }) => ignoreMatcher(ignore));
  const isIgnored = (channel: string, name: string): boolean =>
    (leftOut.length > 0 && isLeftOut(channel, name)) ||
    (ignores.length > 0 && ignores.every((matches) => matches(channel, name)));
  const lockFactsOf = lockMatcher(store, exchanges, isLock);
  const tables = httpWrites(testbed, exchanges).filter(
    ({ channel, name }) => !isIgnored(channel, name),
  );
  const prepared = new Map<string, readonly DataTable[]>();
  for (const [channel, service] of services) {
    if (!isRead(testbed, channel, service)) continue;
    const read = await readCompared(testbed, channel, (name) => isIgnored(channel, name));
    if (read.prepared !== undefined) prepared.set(channel, read.prepared);
    for (const table of read.tables)
      tables.push({ ...table, channel, ...(channel === leaseChannel && lockFactsOf(table)) });
  }
  tables.push(...(await remainingTasks(run)));
  requireBounded(tables);
  const expired = await readExpired(run);
  return Object.assign(merged(tables), { prepared, expired });
}

/** The keys that have expired since the run began, without its locks. */
export async function readExpired({
  testbed,
  exchanges,
  isLock,
  leftOut = [],
}: RunSoFar): Promise<RunResult['expired']> {
  const { services, temporary, store } = testbed;
  const expired: TableName[] = [];
  for (const [channel, service] of services) {
    const keys = temporary.includes(service) ? await service.data?.expiries?.read() : undefined;
    if (keys === undefined || keys.length === 0) continue;
    const records = new Set(
      exchanges.flatMap((one) => (one.channel === channel ? (one.request.records ?? []) : [])),
    );
    const locks = new Set([...records].filter(isLock).map((record) => store.nameOf(record)));
    const isLeftOut = ignoreMatcher(leftOut);
    const names = keys
      .filter((key) => !locks.has(key) && !isLeftOut(channel, key))
      .map((key) => maskName(key));
    for (const name of new Set(names)) expired.push({ channel, name });
  }
  return expired.length > 0 ? expired : undefined;
}

type ReadTable = DataTable & StateTable;

/** One row for each task. Its content has IDs and times that differ between runs, so only its state is compared. */
async function remainingTasks({ testbed, backlogs = [] }: RunSoFar): Promise<ReadTable[]> {
  const tables = new Map<string, ReadTable>();
  for (const backlog of backlogs.filter(({ counted }) => counted.size > 0)) {
    for (const [mark, { channel, place, count, isWaiting }] of await readMarks(testbed, backlog)) {
      if (!backlog.counted.has(mark)) continue;
      const row = { [isWaiting ? 'waits' : endedColumn]: mark };
      const rows = Array.from({ length: count }, () => row);
      const state = isWaiting ? '' : redactor.message(mark.slice(place.length));
      tables.set(mark, { channel, name: place + tasksSuffix + state, keys: {}, rows });
    }
  }
  return [...tables.values()];
}

function requireBounded(tables: readonly ReadTable[]): void {
  const sizeOf = ({ rows, removed = [] }: ReadTable): number => rows.length + removed.length;
  if (tables.reduce((sum, table) => sum + sizeOf(table), 0) <= maxStateRows) return;
  const largest = tables.reduce((a, b) => (sizeOf(b) > sizeOf(a) ? b : a));
  throw new Inconclusive(
    'invariant-unchecked',
    `cannot compare the data with a serial run: more than ${maxStateRows} rows were added or removed after prepare`,
    `Load seed data in prepare, or give the serial invariant ignore: ['${maskName(largest.name)}'].`,
  );
}

/** The lock, what its acquire also writes, such as a fencing counter, and the keys named after it. */
function lockMatcher(
  store: LockStore,
  exchanges: readonly Exchange[],
  isLock: (record: string) => boolean,
): (table: DataTable) => Pick<StateTable, 'isLock' | 'mayBeData'> {
  const acquires = exchanges.filter(({ lockEffect }) => lockEffect === 'acquire');
  const named = new Set(acquires.flatMap(({ request }) => request.records ?? []));
  return ({ name, record }) => {
    if (record === undefined)
      return { isLock: store.tables?.isLeaseTable(name) === true && !writesBusiness(name) };
    const kind = store.kindOf?.(record, { id: '', waiting: false, expiry: 'never' });
    if (isLock(record) || kind === 'auxiliary') return { isLock: true };
    return named.has(record) ? { isLock: true, mayBeData: true } : {};
  };

  /** A job table has its lease and its business data in one row. */
  function writesBusiness(table: string): boolean {
    return exchanges.some(
      ({ tableUse, request }) =>
        tableUse?.writesLease === true &&
        tableUse.business &&
        request.access?.writes.some(({ name }) => table.toLowerCase().endsWith(name)),
    );
  }
}

export function isIdempotencyHeader(name: string): boolean {
  return /idempoten/i.test(name);
}

export function idempotencyKeyOf({ file }: Testbed, http: HttpRequestFacts | undefined): unknown {
  const declared = file.invariants.map((one) =>
    one['at-most-once']?.idempotencyHeader?.toLowerCase(),
  );
  return Object.entries(http?.headers ?? {}).find(
    ([name]) => isIdempotencyHeader(name) || declared.includes(name),
  )?.[1];
}

/** The requests that took effect. Those with one idempotency key count once. */
function httpWrites(testbed: Testbed, exchanges: readonly Exchange[]): ReadTable[] {
  const writes = new Map<string | Exchange, ReadTable>();
  for (const exchange of exchanges) {
    const { channel, request, reply, ordinal } = exchange;
    const { http, effect, text } = request;
    if (http === undefined || effect !== 'write' || reply?.status !== 'accepted') continue;
    if (ordinal === 0 || reply.injected === true) continue;
    const key = idempotencyKeyOf(testbed, http);
    const rows = [text === mailText ? contentOf(http) : { path: http.path, ...contentOf(http) }];
    const id = key === undefined ? exchange : JSON.stringify([channel, http.path, key]);
    if (!writes.has(id)) writes.set(id, { channel, name: text, rows, isLock: false });
  }
  return [...writes.values()];
}

/** Without a body, or with one that is too long to keep, the digest stands for the query and the body. */
function contentOf({ body, digest, headers }: HttpRequestFacts): DataRow {
  if (body === undefined || body === '') return { digest: digest.slice(0, 12) };
  const isForm = String(headers['content-type']).includes('x-www-form-urlencoded');
  return { body: isForm ? JSON.stringify(Object.fromEntries(new URLSearchParams(body))) : body };
}

function merged(tables: readonly ReadTable[]): DataState {
  const state = new Map<string, StateTable & Record<'rows' | 'removed', DataRow[]>>();
  for (const { record, rows, removed = [], persists, name: exact, ...facts } of tables) {
    const { channel, keys, isLock, mayBeData } = facts;
    const areKeys = record !== undefined;
    const name = areKeys ? maskName(exact) : exact;
    const id = tableId(channel, name);
    const known = { channel, name, keys, isLock, mayBeData, areKeys };
    const table = state.get(id) ?? { ...known, rows: [], removed: [] };
    state.set(id, persists === true ? { ...table, persists } : table);
    for (const row of rows) table.rows.push(areKeys ? keyRow(exact, row) : row);
    for (const row of removed) table.removed.push(areKeys ? keyRow(exact, row) : row);
  }
  return state;
}

/** The fields of a hash are in no particular order, and one may have the name of the key's column. */
function keyRow(key: string, row: DataRow): DataRow {
  const fields = Object.entries(row).map(
    ([name, value]) => [name === keyColumn ? `(${name})` : name, value] as const,
  );
  return { [keyColumn]: key, ...Object.fromEntries(fields.sort(([a], [b]) => (a < b ? -1 : 1))) };
}

/** Adds the rows of `prepare` to the tables of these channels. */
function withPrepared(state: DataState, channels: readonly string[]): DataState {
  const prepared = channels.flatMap((channel) =>
    (state.prepared?.get(channel) ?? []).map((table) => ({ ...table, channel })),
  );
  const whole = new Map(state);
  for (const [id, table] of merged(prepared)) {
    const { rows = [], removed = [], ...own } = state.get(id) ?? {};
    whole.set(id, { ...table, ...own, rows: without([...table.rows, ...rows], removed) });
  }
  return whole;
}

/** The rows that are in all of these states. */
export function commonRows(states: readonly DataState[]): DataState {
  // If `prepare` runs again for each run, its rows may have generated values, like those of the program.
  const whole = [...(states[0]?.prepared ?? [])].flatMap(([channel, tables]) =>
    states.some(({ prepared }) => prepared?.get(channel) !== tables) ? channel : [],
  );
  const common = new Map<string, StateTable>();
  const all = states.map((state) => withPrepared(state, whole));
  for (const [id, table] of new Map(all.flatMap((state) => [...state]))) {
    const versions = all.map((state) => netOf(state.get(id)));
    const rows = versions.map((one) => one.rows).reduce((a, b) => without(a, without(a, b)));
    const removed = versions.map((one) => one.removed).reduce((a, b) => [...a, ...without(b, a)]);
    common.set(id, { ...table, rows, removed });
  }
  return Object.assign(common, { whole });
}

/** A row may have moved, for example to another partition. */
function netOf(table?: StateTable): Record<'rows' | 'removed', readonly DataRow[]> {
  const { rows = [], removed = [] } = table ?? {};
  return { rows: without(rows, removed), removed: without(removed, rows) };
}

export function changesOf(
  read: DataState,
  initial: DataState,
  encoder: CellEncoder,
): readonly TableChange[] {
  const state = withPrepared(read, initial.whole ?? []);
  return [...new Map([...initial, ...state])].flatMap(([id, table]) => {
    const [first, last] = [netOf(initial.get(id)), netOf(state.get(id))];
    const before = [...first.rows, ...last.removed];
    const after = [...last.rows, ...first.removed];
    const encode = (row: DataRow): readonly EncodedRow[] => {
      if (table.areKeys !== true) return encodeRow(row, encoder);
      const { [keyColumn]: key = null, ...fields } = row;
      return encodeRow(fields, encoder, key);
    };
    const [added = [], removed = []] = [without(after, before), without(before, after)].map(
      (rows) => rows.flatMap(encode),
    );
    if (added.length + removed.length === 0) return [];
    const { channel, name, keys, isLock, mayBeData } = table;
    const net = { added: without(added, removed), removed: without(removed, added) };
    const persists = table.persists ?? initial.get(id)?.persists;
    return { channel, name, keys, isLock, mayBeData, persists, ...net };
  });
}
