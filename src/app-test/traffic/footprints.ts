/** What each request of a run can affect or depend on. Two requests commute unless their footprints conflict. */
import { transactionsOf } from './transactions.ts';
import type { SchemaLinks } from '../../chaos/services/schema-links.ts';
import type { Exchange } from './trace.ts';
import type { WrittenObject } from '../../chaos/proxy/facts.ts';

/**
 * - `read`: it reads what is committed
 * - `share`: it also takes or releases a shared lock
 * - `lock`: it takes or releases an exclusive lock, as an uncommitted write does
 * - `publish`: it changes what others read
 */
type Mode = 'read' | 'share' | 'lock' | 'publish';

/** The strongest mode for each table, row or key. Two channels may lead to one server, so names have no channel. */
export type Footprint = ReadonlyMap<string, Mode>;

/** By channel: the schema of a database, or `stub` for a server whose replies never change. */
export type ChannelFacts = ReadonlyMap<string, SchemaLinks | 'stub'>;

type ServerFacts = SchemaLinks | 'stub' | undefined;
type Use = readonly [name: string, mode: Mode];

/** Stands for every object. No table or masked key has this name. */
const everything = '\0';
/** Separates a table from a part of it: the key of one row, or `keys` for what foreign keys refer to. */
const partMark = '\u0001';
/** Marks a request that may fix what the later reads of its transaction see. */
const takesSnapshot: Use = [everything.repeat(2), 'read'];
/** The later updates of a loop count for the whole table, which bounds the size of a footprint. */
const maxRowsPerStatement = 20;
const unknown: readonly Use[] = [[everything, 'publish']];
const strength: Readonly<Record<Mode, number>> = { read: 0, share: 1, lock: 2, publish: 3 };

function modesConflict(a: Mode, b: Mode | undefined): boolean {
  return b !== undefined && strength[a] + strength[b] >= strength.publish;
}

export function conflicts(a: Footprint, b: Footprint): boolean {
  return isReachedBy(a, b) || isReachedBy(b, a);
}

/** Whether `other` has a conflicting use of one of these objects, or of something that contains it. */
function isReachedBy(own: Footprint, other: Footprint): boolean {
  const ofEverything = other.get(everything);
  for (const [name, mode] of own) {
    if (modesConflict(mode, ofEverything) || modesConflict(mode, other.get(name))) return true;
    const end = name.indexOf(partMark);
    if (end !== -1 && modesConflict(mode, other.get(name.slice(0, end)))) return true;
  }
  return false;
}

/** Whether its place in a schedule can change nothing but its own reply. */
export function isPlainRead(footprint: Footprint): boolean {
  return !footprint.has(takesSnapshot[0]) && [...footprint].every(isRead);
}

/**
 * What two operations have in common, by the requests that each sends alone. If that is nothing, each
 * gets the same replies beside the other, and so sends the same requests.
 * @returns the names of the objects. An empty one stands for a request whose reach is unknown.
 */
export function contestedObjects(
  a: readonly Exchange[],
  b: readonly Exchange[],
  channels: ChannelFacts,
): readonly string[] {
  // The order of the calls to a stub changes no reply.
  const isOrdered = ({ channel, request }: Exchange): boolean =>
    channels.get(channel) !== 'stub' && request.sql?.followsCursor !== true;
  const reachOf = (run: readonly Exchange[]): Footprint =>
    footprintOf(run.flatMap((one) => usesOf(one, channels.get(one.channel))));
  const [ofA, ofB] = [a.filter(isOrdered), b.filter(isOrdered)];
  const [allOfA, allOfB] = [reachOf(ofA), reachOf(ofB)];
  if (!conflicts(allOfA, allOfB)) return [];
  const rivals = [
    ofA.filter((one) => conflicts(reachOf([one]), allOfB)),
    ofB.filter((one) => conflicts(reachOf([one]), allOfA)),
  ];
  if (rivals.every(([first, second]) => first && !second && isBlindInsert(first, reachOf([first]))))
    return [];
  const names = (own: Footprint, other: Footprint): readonly string[] =>
    [...own].flatMap(([name, mode]) => {
      if (name === everything) return other.size > 0 ? '' : [];
      return modesConflict(mode, other.get(name)) ? name : [];
    });
  return [...new Set([...names(allOfA, allOfB), ...names(allOfB, allOfA)])];
}

/** Whichever of two such inserts comes first, as into a log, the result is that of a serial order. */
function isBlindInsert({ request: { sql, access } }: Exchange, footprint: Footprint): boolean {
  return (
    sql?.verbs.join().toUpperCase() === 'INSERT' &&
    access?.reads.length === 0 &&
    !footprint.has(everything)
  );
}

/** @param exchanges the requests of one instance, in the order in which they were sent */
export function footprintsOf(
  exchanges: readonly Exchange[],
  channels: ChannelFacts,
): readonly Footprint[] {
  const footprints = new Map(
    transactionsOf(exchanges).flatMap((transaction) =>
      transactionFootprints(transaction, channels.get(transaction[0]?.channel ?? '')),
    ),
  );
  return exchanges.map((exchange) => footprints.get(exchange) ?? new Map(unknown));
}

/** What a write outside a transaction does before its commit. */
export function beforeCommit(
  footprint: Footprint,
  { channel, request }: Exchange,
  channels: ChannelFacts,
): Footprint {
  const facts = channels.get(channel);
  const isHidden =
    typeof facts === 'object' && facts.isolatesWrites && request.ownCommit === 'only';
  return isHidden ? footprintOf([...footprint].map(uncommitted)) : footprint;
}

function transactionFootprints(
  transaction: readonly Exchange[],
  facts: ServerFacts,
): readonly (readonly [Exchange, Footprint])[] {
  const own = transaction.map((exchange) => narrowed(usesOf(exchange, facts), exchange, facts));
  // The isolation level is unknown, so any statement up to the first plain read may take the snapshot.
  const firstRead = transaction.some(({ request }) => request.meetsUncommitted)
    ? Infinity
    : own.findIndex((uses) => uses.length > 0 && uses.every(isRead));
  const snapshot = [...footprintOf(own.flat()).keys()].map((name): Use => [name, 'read']);
  if (transaction.length > 1) snapshot.push(takesSnapshot);
  const hidesWrites = typeof facts === 'object' && facts.isolatesWrites;
  let held: Footprint = new Map();
  let hasBegun = false;
  return transaction.map((exchange, at) => {
    const uses = own[at] ?? [];
    const isLast = at === transaction.length - 1;
    const isPrivate = exchange.request.sql?.isPrivate === true;
    held = footprintOf([...held, ...uses.filter((use) => !isRead(use))]);
    const acts = isLast || mayReleaseLocks(exchange) ? [...uses, ...held] : uses;
    const maySnapshot = !isPrivate && (at <= firstRead || !hasBegun);
    hasBegun ||= uses.length > 0;
    const visible = hidesWrites && !isLast ? acts.map(uncommitted) : acts;
    return [exchange, footprintOf(maySnapshot ? [...visible, ...snapshot] : visible)];
  });
}

/** An error may abort the transaction, and a rollback to a savepoint ends the later locks. */
function mayReleaseLocks({ request: { sql }, reply }: Exchange): boolean {
  const hasFailed = reply?.status === 'rejected' && reply.isEmpty !== true;
  return hasFailed || (sql?.control !== undefined && sql.isPrivate !== true);
}

function isRead([, mode]: Use): boolean {
  return mode === 'read';
}

/** What is unknown may take effect at once, as a sequence or a session lock does. */
function uncommitted([name, mode]: Use): Use {
  return [name, mode === 'publish' && name !== everything ? 'lock' : mode];
}

function footprintOf(uses: readonly Use[]): Footprint {
  const footprint = new Map<string, Mode>();
  for (const [name, mode] of uses)
    if (strength[mode] >= strength[footprint.get(name) ?? 'read']) footprint.set(name, mode);
  return footprint;
}

/** What one request does, if it were committed at once. */
function usesOf({ channel, request }: Exchange, facts: ServerFacts): readonly Use[] {
  const { access, sql } = request;
  if (facts === 'stub') return [[`${everything}${channel}`, 'publish']];
  if (usesNoData(request)) return [];
  if (access === undefined || access.opaque || access.readsMore === true) return unknown;
  if (access.reads.length + access.writes.length === 0) return unknown;
  const reads = access.reads.map((name): Use => [name, readModeOf(request)]);
  if (sql === undefined)
    return [...reads, ...access.writes.map(({ name }): Use => [name, 'publish'])];
  if (facts === undefined || sql.calls.some(facts.isStateful)) return unknown;
  return [
    ...reads.flatMap((use) => withLinks(use, facts)),
    ...access.writes.flatMap((written) =>
      withLinks([written.name, 'publish'], facts, mayChangeKeys(written, facts)),
    ),
  ];
}

/** Confines an update by primary key to its row, and the check of a foreign key to the parent's keys. */
function narrowed(uses: readonly Use[], exchange: Exchange, facts: ServerFacts): readonly Use[] {
  const [written, other] = exchange.request.access?.writes ?? [];
  if (typeof facts !== 'object' || !facts.isolatesWrites) return uses;
  if (written === undefined || other !== undefined || mayChangeKeys(written, facts)) return uses;
  const key = updatedKeyOf(exchange, written, facts);
  return uses.map(([name, mode]): Use => {
    if (mode === 'share') return [facts.locksOnlyKeys ? `${name}${partMark}keys` : name, mode];
    return [name === written.name && key !== undefined ? `${name}${partMark}${key}` : name, mode];
  });
}

/** Undefined if the write may depend on another row, as it does through a unique index. */
function updatedKeyOf(
  { request, ordinal, reply }: Exchange,
  { name, columns }: WrittenObject,
  schema: SchemaLinks,
): string | undefined {
  const links = schema.tables.get(name);
  if (links?.keyColumn === undefined || columns === undefined) return undefined;
  // After an error, its parameters may be malformed.
  if (reply?.status !== 'accepted' && reply?.isEmpty !== true) return undefined;
  const isUnique = ['*', ...columns].some((column) => links.uniqueColumns.has(column));
  return isUnique || ordinal > maxRowsPerStatement
    ? undefined
    : request.updatedKey?.(links.keyColumn);
}

/** A setting may take its value from a query or a function. */
function usesNoData({ setup, sql, access }: Exchange['request']): boolean {
  const computes =
    access?.readsMore === true || [access?.reads, sql?.calls].some((names) => names?.[0]);
  return setup === true || sql?.isPrivate === true || (sql?.control !== undefined && !computes);
}

function readModeOf({ effect, meetsUncommitted }: Exchange['request']): Mode {
  if (effect === 'write') return 'lock';
  return meetsUncommitted === true ? 'share' : 'read';
}

/** Whether a write may change or delete a value to which a foreign key refers. */
function mayChangeKeys({ name, columns, onlyAdds }: WrittenObject, schema: SchemaLinks): boolean {
  const referred = schema.tables.get(name)?.referredColumns ?? new Set();
  if (columns === undefined) return onlyAdds !== true;
  return referred.has('*') || columns.some((column) => referred.has(column));
}

/** Adds what views, triggers and foreign keys reach. */
function withLinks(
  use: Use,
  schema: SchemaLinks,
  changesKeys = true,
  seen = new Set<string>(),
): readonly Use[] {
  const [name, mode] = use;
  const links = schema.tables.get(name);
  if (links === undefined) return unknown;
  if (links.readsMore) return isRead(use) ? [[everything, 'read']] : unknown;
  if (mode !== 'publish' || seen.has(name)) return [use];
  if (links.writesMore) return unknown;
  seen.add(name);
  const children = [...(changesKeys ? links.children : [])].flatMap(([child, cascades]) =>
    cascades ? withLinks([child, 'publish'], schema, true, seen) : [[child, 'share'] as const],
  );
  return [use, ...[...links.parents].map((parent): Use => [parent, 'share']), ...children];
}
