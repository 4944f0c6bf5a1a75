/** Which rows or keys the requests of a trial use, and whether two requests use the same data. */
import { getOrInsert } from '../../base/domain/get-or-insert.ts';
import { lockChannel, type InstanceName } from '../../chaos/model/app-report.ts';
import { namesInSql } from '../../base/domain/sql/tokens.ts';
import type { RowScope } from '../../chaos/proxy/facts.ts';
import { digestOf } from '../record/cells.ts';
import { identityColumns, type EncodedRow, type TableChange } from '../record/result.ts';
import type { RecordedRequest, TrialRecord } from '../record/trial.ts';
import { objectOf } from '../verdict/tables.ts';

/** One use of a table or key by a request. An empty `object` stands for any table or key of its server. */
export interface Access extends RowScope {
  readonly request: RecordedRequest;
  readonly writes: boolean;
}

/** How certain it is that two accesses use the same data. Lower is more certain. */
export const doubts = { sameRow: 0, sameTable: 1, throughJoin: 2 } as const;

/** Bounds the search. The later requests of a batch repeat the first ones. */
const maxOccurrences = 50;
const maxRequests = 600;
const maxChangedRows = 500;

export function accessesOf({ requests }: TrialRecord, name: InstanceName): readonly Access[] {
  return requests
    .filter(({ instance, role, rerun }) => instance === name && role === 'data' && rerun !== true)
    .filter(({ apparentLock, sentMs }) => sentMs !== undefined && apparentLock === undefined)
    .filter(({ sql }) => sql?.isPrivate !== true || sql.control !== undefined)
    .filter(({ anyPoint }) => (anyPoint?.occurrence ?? 0) <= maxOccurrences)
    .slice(0, maxRequests)
    .flatMap(accessesIn);
}

/** What a program with data on another server sends to the lock service before its first grant and before any of that data. */
export function startupOf({ requests, grants }: TrialRecord): ReadonlySet<RecordedRequest> {
  const startup = (['A', 'B'] as const).flatMap((name) => {
    const own = requests.filter(({ instance, role }) => instance === name && role === 'data');
    const dataMs = own.find(({ channel }) => channel !== lockChannel)?.atMs ?? -Infinity;
    const grantMs = grants.find(({ instance }) => instance === name)?.fromMs ?? -Infinity;
    return own.filter(({ atMs }) => atMs < Math.min(dataMs, grantMs));
  });
  return new Set(startup);
}

export function accessesIn(request: RecordedRequest): readonly Access[] {
  const { rows, objects, writes, sql } = request;
  const [verb = 'update', another] = sql?.verbs ?? [];
  const use = writes ? (another ? 'update' : verb) : 'read';
  const scopes =
    rows ??
    (objects.length > 0 ? objects : ['']).map((object): RowScope => ({ object, use, equal: {} }));
  return scopes.map((scope) => ({
    ...scope,
    request,
    writes: !['read', 'join'].includes(scope.use),
  }));
}

/** The name of a table, in the form of `Access.object`. */
export function objectName({ name, keys }: Pick<TableChange, 'name' | 'keys'>): string {
  return keys === undefined ? name : objectOf(name);
}

/** The digests that each column of a changed row had before and after the trial. */
type RowHistory = ReadonlyMap<string, ReadonlySet<string>>;

export class Overlaps {
  readonly #changes: readonly TableChange[];
  readonly #histories = new Map<string, readonly RowHistory[]>();
  readonly #matches = new Map<Access, ReadonlySet<RowHistory>>();
  readonly #names = new Map<string, ReadonlySet<string>>();

  constructor({ result }: TrialRecord) {
    this.#changes = result?.changes ?? [];
  }

  /** @returns undefined if the accesses use different rows or columns */
  doubt(a: Access, b: Access): number | undefined {
    if (a.request.channel !== b.request.channel) return undefined;
    // A request that uses no stored data, such as a published message, conflicts with no read.
    if (a.request.usesNoData === true || b.request.usesNoData === true)
      return [a, b].every(isMessage) ? doubts.sameTable : undefined;
    if (a.object === '' || b.object === '')
      return a.object === b.object ? doubts.sameTable : doubts.throughJoin;
    if (a.object !== b.object || !this.#usesColumns(a, b) || !this.#usesColumns(b, a))
      return undefined;
    return this.#doubtOfRows(a, b);
  }

  #doubtOfRows(a: Access, b: Access): number | undefined {
    const isSame = comparesEqual(a, b) ?? this.#meet(a, b);
    if (isSame !== undefined) return isSame ? doubts.sameRow : undefined;
    return a.use === 'join' || b.use === 'join' ? doubts.throughJoin : doubts.sameTable;
  }

  /** Whether a statement names a column that an update assigns. */
  #usesColumns({ request: { text }, use }: Access, { sets }: Access): boolean {
    if (sets === undefined || (use !== 'read' && use !== 'join')) return true;
    const names = getOrInsert(this.#names, text, () => namesInSql(text));
    return names.has('*') || sets.some((column) => names.has(column));
  }

  /**
   * Whether two conditions, such as `owner = 7` and `id = 2`, select the same changed row. Undefined if that is
   * unknown.
   */
  #meet(a: Access, b: Access): boolean | undefined {
    const [ofA, ofB] = [this.#matching(a), this.#matching(b)];
    if (ofA.size > 0 && ofB.size > 0) return [...ofA].some((row) => ofB.has(row));
    // A read by key that matches no changed row has selected another row.
    return ofA.size + ofB.size > 0 && this.#readsByKey(ofA.size === 0 ? a : b) ? false : undefined;
  }

  #readsByKey({ object, equal, writes, request }: Access): boolean {
    const table = this.#changes.find((one) => objectName(one) === object);
    const isFound = !writes && request.reply?.status === 'accepted' && table !== undefined;
    return isFound && identityColumns(table, {}).some((column) => column.toLowerCase() in equal);
  }

  #matching(access: Access): ReadonlySet<RowHistory> {
    const conditions = Object.entries(access.equal);
    const fits = (row: RowHistory): boolean =>
      conditions.every(([column, values]) =>
        values.some((one) => row.get(column)?.has(one) ?? true),
      );
    return getOrInsert(
      this.#matches,
      access,
      () => new Set(conditions.length === 0 ? [] : this.#historiesOf(access.object).filter(fits)),
    );
  }

  #historiesOf(object: string): readonly RowHistory[] {
    return getOrInsert(this.#histories, object, () =>
      this.#changes.filter((table) => objectName(table) === object).flatMap(historiesIn),
    );
  }
}

function isMessage({ request, writes }: Access): boolean {
  return writes && request.usesNoData === true;
}

/** Whether two accesses select the same rows. Undefined if their conditions do not show that. */
function comparesEqual(a: Access, b: Access): boolean | undefined {
  // An update moves its rows out of, or into, a condition on a column that it assigns.
  const columns = Object.keys(a.equal).filter(
    (column) => column in b.equal && ![a, b].some(({ sets }) => sets?.includes(column)),
  );
  if (columns.length === 0) return undefined;
  const isEqual = (column: string): boolean =>
    a.equal[column]?.some((one) => b.equal[column]?.includes(one)) ?? false;
  // A unique key refuses or replaces a row that differs in other columns.
  const collide =
    [a, b].every(({ use }) => use === 'insert') &&
    [a, b].some(
      ({ request, onConflict }) => request.reply?.status === 'rejected' || onConflict === 'update',
    );
  return collide ? columns.some(isEqual) : columns.every(isEqual);
}

export function rowId(table: TableChange, row: EncodedRow): string {
  return identityColumns(table, row)
    .map((column) => row[column])
    .join();
}

function historiesIn(table: TableChange): readonly RowHistory[] {
  const histories = new Map<string, Map<string, Set<string>>>();
  for (const row of [table.removed, table.added].flatMap((rows) => rows.slice(0, maxChangedRows))) {
    const history = getOrInsert(histories, rowId(table, row), () => new Map());
    for (const [column, cell] of Object.entries(row))
      getOrInsert(history, column.toLowerCase(), () => new Set()).add(digestOf(cell));
  }
  return [...histories.values()];
}
