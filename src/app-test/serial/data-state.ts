/** The data that a run left in the temporary servers, and its HTTP writes, as tables. */
import { parseJson } from '../../domain/json.ts';
import { globMatcher } from '../../domain/glob.ts';
import { lockChannel } from '../../domain/run/app-report.ts';
import { parseText } from '../../domain/text.ts';
import { maskName } from '../../proxy/mask.ts';
import type { HttpRequestFacts } from '../../proxy/wire.ts';
import type { TestContext } from '../context.ts';
import type { Invariant } from '../file/schema.ts';
import { Inconclusive } from '../inconclusive.ts';
import type { Exchange } from '../instance/trace.ts';
import type { DataRow, DataTable } from '../server-data.ts';
import type { LockStore } from '../services.ts';

export type Serial = NonNullable<Invariant['serial']>;

/** Keys and paths that differ only in their IDs are rows of one table. */
export interface StateTable extends Pick<DataTable, 'name' | 'rows' | 'keys'> {
  readonly channel: string;
  /** It belongs to the lock, and not to the business. */
  readonly isLock: boolean;
}

/** By `tableId`. */
export type DataState = ReadonlyMap<string, StateTable>;

export const maxStateRows = 100_000;
const maxJsonDepth = 8;

export function tableId(channel: string, name: string): string {
  return `${channel} ${name}`;
}

export function serialInvariants({ file }: Pick<TestContext, 'file'>): readonly Serial[] {
  return file.invariants.flatMap(({ serial }) => serial ?? []);
}

/** A pattern covers what it names and everything below. It may omit the dependency and the method. */
export function ignoreMatcher(
  patterns: readonly string[],
): (channel: string, name: string) => boolean {
  const matches = globMatcher(patterns.flatMap((one) => [one, `${one}.*`]));
  return (channel, name) =>
    [name, `${channel}.${name}`, name.replace(/^[A-Z]+ /, '')].some((one) =>
      matches(parseText(one)),
    );
}

/**
 * @param isLock whether a record of the lock service is a lock
 * @throws {Inconclusive} there is too much data
 */
export async function readDataState(
  context: TestContext,
  exchanges: readonly Exchange[],
  isLock: (record: string) => boolean,
): Promise<DataState> {
  const { services, temporary, store } = context.environment;
  const ignores = serialInvariants(context).map(({ ignore }) => ignoreMatcher(ignore));
  const isIgnored = (channel: string, name: string): boolean =>
    ignores.length > 0 && ignores.every((matches) => matches(channel, name));
  const belongsToLock = lockMatcher(store, exchanges, isLock);
  const tables = httpWrites(context, exchanges).filter(
    ({ channel, name }) => !isIgnored(channel, name),
  );
  for (const [channel, service] of services) {
    if (!temporary.includes(service)) continue;
    const read = await service.data?.read?.(maxStateRows, (name) => isIgnored(channel, name));
    for (const table of read ?? [])
      tables.push({ ...table, channel, isLock: channel === lockChannel && belongsToLock(table) });
  }
  requireBounded(tables);
  return merged(tables);
}

type ReadTable = DataTable & StateTable;

function requireBounded(tables: readonly ReadTable[]): void {
  if (tables.reduce((sum, { rows }) => sum + rows.length, 0) <= maxStateRows) return;
  const largest = tables.reduce((a, b) => (b.rows.length > a.rows.length ? b : a));
  throw new Inconclusive(
    'invariant-unchecked',
    `cannot compare the data with a serial run: it exceeds the limit of ${maxStateRows} rows`,
    `Load less data, or add to the serial invariant: ignore: ['${maskName(largest.name)}']`,
  );
}

/** The lock, what its acquire also writes, such as a fencing counter, and the keys named after it. */
function lockMatcher(
  store: LockStore,
  exchanges: readonly Exchange[],
  isLock: (record: string) => boolean,
): (table: DataTable) => boolean {
  const acquires = exchanges.filter(({ lockEffect }) => lockEffect === 'acquire');
  const named = new Set(acquires.flatMap(({ request }) => request.records ?? []));
  return ({ name, record }) => {
    if (record === undefined)
      return store.tables?.useOf(`delete from ${name}`).business === false && !writesBusiness(name);
    const kind = store.kindOf?.(record, { id: '', waiting: false, expiry: 'never' });
    return isLock(record) || named.has(record) || kind === 'auxiliary';
  };

  /** A job table has its lease and its business data in one row. */
  function writesBusiness(table: string): boolean {
    return exchanges.some(
      ({ tableUse, request }) =>
        tableUse?.writesLease === true && tableUse.business && request.text.includes(table),
    );
  }
}

export function isIdempotencyHeader(name: string): boolean {
  return /idempoten/i.test(name);
}

export function idempotencyKeyOf(
  { file }: TestContext,
  http: HttpRequestFacts | undefined,
): unknown {
  const declared = file.invariants.map((one) =>
    one['at-most-once']?.idempotencyHeader?.toLowerCase(),
  );
  return Object.entries(http?.headers ?? {}).find(
    ([name]) => isIdempotencyHeader(name) || declared.includes(name),
  )?.[1];
}

/** The requests that took effect. Those with one idempotency key count once. */
function httpWrites(context: TestContext, exchanges: readonly Exchange[]): ReadTable[] {
  const writes = new Map<string | Exchange, ReadTable>();
  for (const exchange of exchanges) {
    const { channel, request, reply, ordinal } = exchange;
    const { http, effect, text } = request;
    if (http === undefined || effect !== 'write' || reply?.status !== 'accepted') continue;
    if (ordinal === 0 || reply.injected === true) continue;
    const key = idempotencyKeyOf(context, http);
    const rows = [{ path: http.path, ...contentOf(http) }];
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
  const state = new Map<string, StateTable & { readonly rows: DataRow[] }>();
  for (const { channel, record, rows, keys = {}, isLock, name: exact } of tables) {
    const name = record === undefined ? exact : maskName(exact);
    const id = tableId(channel, name);
    const table = state.get(id) ?? { channel, name, keys, isLock, rows: [] };
    state.set(id, table);
    for (const row of rows)
      table.rows.push(
        record === undefined ? flattened(row) : { ...flattened(row, maskName), key: exact },
      );
  }
  return state;
}

/** Gives each field of a JSON value its own column, so that a time in it does not hide the rest. */
function flattened(row: DataRow, nameOf = (column: string): string => column): DataRow {
  const columns = new Map<string, (string | null)[]>();
  const add = (column: string, value: unknown, depth: number): void => {
    const entries =
      typeof value === 'object' && depth < maxJsonDepth ? Object.entries(value ?? {}) : [];
    for (const [name, inner] of entries) add(`${column}.${maskName(name)}`, inner, depth + 1);
    if (entries.length > 0) return;
    const values = columns.get(column) ?? [];
    values.push(typeof value === 'string' || value === null ? value : JSON.stringify(value));
    columns.set(column, values);
  };
  for (const [column, value] of Object.entries(row)) add(nameOf(column), parsed(value), 0);
  return Object.fromEntries(
    [...columns].map(([column, values]) => [
      column,
      values.length === 1 ? (values[0] ?? null) : values.sort().join(', '),
    ]),
  );
}

function parsed(value: string | null): unknown {
  if (value === null || !/^[[{]/.test(value)) return value;
  return parseJson(value) ?? value;
}
