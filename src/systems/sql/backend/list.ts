/** Lists the session locks, and then each lease table. */
import { UsageError } from '../../../base/domain/errors.ts';
import { globMatcher, isWholeName } from '../../../base/domain/glob.ts';
import { valueOf } from '../../../base/domain/known.ts';
import { markMaybeData, type LockSnapshot } from '../../../locks/model/lock.ts';
import { tablesOf } from '../../../locks/model/row.ts';
import { nearestName } from '../../../base/domain/nearest.ts';
import type { Text } from '../../../base/domain/text.ts';
import { sleep } from '../../../base/domain/waiting.ts';
import type { ListTally, LockQuery } from '../../../locks/backend.ts';
import { ahead } from '../../../locks/streams.ts';
import { orUnknown, Rejected } from '../client/connection.ts';
import { blockerConvention, sessionLockId } from '../conventions/built-in.ts';
import {
  blockerLock,
  idleTransactionHints,
  namingBlocker,
  readWaitGraph,
  unnamedRoots,
  withChain,
} from './blockers.ts';
import { claimPages } from './claims/find.ts';
import { asUndescribed } from './claims/guessed-convention.ts';
import { isDescribed, readUndescribed, searchClaims } from './claims/search.ts';
import { readShapes, shapeNamed } from './claims/shapes.ts';
import { sessionLocks, type SqlContext } from './context.ts';
import type { Claims, Gap } from './dialect.ts';
import { migrationLocks } from './migration-snapshot.ts';
import { rowSnapshot } from './row-snapshot.ts';
import { migrationRows, rowPages } from './rows.ts';
import { sessionSnapshot, type SessionLock } from './session-snapshot.ts';
import { everyTable, type LeaseTable } from './tables.ts';
import { uncommittedLock } from './uncommitted.ts';
import type { WaitGraph } from './wait-graph.ts';

const maxPageRows = 1000;

type Pages = AsyncGenerator<readonly LockSnapshot[]>;

export async function* listPages(
  open: () => Promise<SqlContext>,
  query: LockQuery,
  tally: ListTally,
): Pages {
  const context = await open();
  const { pattern, all } = query;
  const matches = pattern === undefined ? () => true : globMatcher([pattern], 'exact');
  tally.server = context.server;
  for await (const page of query.table === undefined
    ? allPages(context, query, tally)
    : oneTablePages(context, query.table, query, tally)) {
    const named = page.filter((lock) =>
      namesOf(lock).some((name) => name === pattern || matches(name)),
    );
    const listed = named.filter(({ state, notes }) => all || state !== 'free' || notes.length > 0);
    tally.read += page.length;
    tally.others += named.length - listed.length;
    yield listed;
  }
  if (query.withClaims !== undefined && (query.table ?? query.conventions) === undefined)
    await searchOtherTables(context, query, query.isSought ?? matches, tally);
}

/** The name of a migration table selects each of its locks. */
function namesOf({ ref: { name }, rowKey }: LockSnapshot): readonly Text[] {
  const isRowName = rowKey !== undefined && name.endsWith(`:${rowKey}`);
  return isRowName ? [name, name.slice(0, -rowKey.length - 1) as Text] : [name];
}

async function searchOtherTables(
  context: SqlContext,
  { withClaims, pattern }: LockQuery,
  matches: (name: Text) => boolean,
  tally: ListTally,
): Promise<void> {
  const tables = await orUnknown(readUndescribed(context));
  if (tables.kind === 'unknown') {
    addGap(tally, {
      reason: `the tables could not be searched for claims: ${tables.reason}`,
      remedy: 'name one with --table',
    });
    return;
  }
  tally.undescribedTables = tables.value.flatMap(
    (roles) => asUndescribed(context.dialect.system, roles) ?? [],
  );
  if (!context.readsClaims) return;
  if (withClaims === true) tally.claims = await searchClaims(context, tables.value, matches, tally);
  if (pattern === undefined && tally.undescribedTables.length + tablesOf(tally.claims).length === 0)
    (tally.hints ??= []).push('To search one table more thoroughly, add --table TABLE.');
}

/** @throws {UsageError} `no-such-table` */
async function* oneTablePages(
  context: SqlContext,
  name: Text,
  query: LockQuery,
  tally: ListTally,
): Pages {
  const shape = await shapeNamed(context, name);
  if (shape === undefined) {
    const near = nearestName(
      name,
      (await readShapes(context)).map((one) => one.name),
    );
    throw new UsageError(`--table: this account sees no table "${name}"`, {
      code: 'no-such-table',
      hint:
        near === undefined
          ? 'check the database in the URL; outside the default schema, write SCHEMA.TABLE'
          : `did you mean "${near}"?`,
    });
  }
  for (const table of everyTable(context.catalogue).filter(({ sql }) => sql === shape.sql))
    yield* tablePages(context, table, query, tally);
  if (context.readsClaims && !isDescribed(context, shape)) yield* claimPages(context, shape, tally);
}

function addGap(tally: ListTally, { reason, remedy }: Gap): void {
  (tally.outOfReach ??= []).push(`${reason}; ${remedy}`);
}

async function* allPages(context: SqlContext, query: LockQuery, tally: ListTally): Pages {
  const { catalogue } = context;
  const isWanted = (id: string): boolean => query.conventions?.includes(id) ?? true;
  for (const gap of catalogue.gaps) addGap(tally, gap);
  yield await sessionPage(context, query, tally, isWanted).catch((error: unknown) => {
    if (!(error instanceof Rejected) || error.kind !== 'denied') throw error;
    const reason = `session locks and blockers could not be read: ${error.message}`;
    addGap(tally, { reason, remedy: 'grant SELECT on it; lock tables are still listed' });
    return [];
  });
  for (const table of everyTable(catalogue).filter(({ convention }) => isWanted(convention.id))) {
    try {
      const pages = catalogue.lookalikes.includes(table)
        ? lookalikePages(context, table, query, tally)
        : tablePages(context, table, query, tally);
      const first = await namingBlocker(context, pages.next());
      if (first.done !== true) yield first.value;
      yield* pages;
    } catch (error) {
      if (!(error instanceof Rejected)) throw error;
      const reason = `table ${table.name} could not be read: ${error.message}`;
      if (error.kind === 'denied') addGap(tally, { reason, remedy: context.dialect.readRemedy });
      else tally.holes.push(`${reason}; ${error.remedy ?? ''}`);
    }
  }
}

/** The blockers, and then the session locks. */
async function sessionPage(
  context: SqlContext,
  { pattern }: LockQuery,
  tally: ListTally,
  isWanted: (id: string) => boolean,
): Promise<readonly LockSnapshot[]> {
  const readsSessions = context.readsSessions && isWanted(sessionLockId);
  const readsBlockers = context.readsBlockers && isWanted(blockerConvention.id);
  if (!readsSessions && !readsBlockers) return [];
  const name = pattern !== undefined && isWholeName(pattern) ? pattern : undefined;
  const claims: Claims = readsSessions
    ? await context.dialect.sessions.read(context, name)
    : { claims: [] };
  const graph = await readWaitGraph(context);
  if (claims.locksGap !== undefined) addGap(tally, claims.locksGap);
  tally.hints = [...(claims.hints ?? [])];
  const named = sessionLocks(context, claims);
  const migrations = await awaitedMigrations(context, graph, isWanted);
  const blockers = readsBlockers ? blockersOf(graph, [...named, ...migrations], tally) : [];
  return [...blockers, ...named].map((lock) =>
    withChain(sessionSnapshot(lock, context, graph), graph),
  );
}

/** These are listed with their tables, and so their holders are not also listed as blockers. */
async function awaitedMigrations(
  context: SqlContext,
  { waits }: WaitGraph,
  isWanted: (id: string) => boolean,
): Promise<readonly SessionLock[]> {
  const awaited = new Set([...waits.values()].map(({ table }) => table));
  const locks: SessionLock[] = [];
  for (const table of context.catalogue.tables) {
    if (!awaited.has(table.name) || !isWanted(table.convention.id)) continue;
    const { lock } = valueOf(await orUnknown(uncommittedLock(context, table))) ?? {};
    if (lock !== undefined) locks.push(lock);
  }
  return locks;
}

function blockersOf(
  graph: WaitGraph,
  named: readonly SessionLock[],
  tally: ListTally,
): readonly SessionLock[] {
  if (graph.gap !== undefined) addGap(tally, graph.gap);
  tally.hints?.push(...idleTransactionHints(graph));
  return unnamedRoots(graph, named).flatMap((id) => blockerLock(graph, id) ?? []);
}

/** Such a table can have millions of rows, so only `--all` reads it. */
async function* lookalikePages(
  context: SqlContext,
  table: LeaseTable,
  query: LockQuery,
  tally: ListTally,
): Pages {
  if (!query.all) {
    (tally.unreadTables ??= []).push(table.name);
    return;
  }
  for await (const page of tablePages(context, table, query, tally)) yield page.map(markMaybeData);
}

async function* tablePages(
  context: SqlContext,
  table: LeaseTable,
  { ratePerSecond = Infinity, isSought }: LockQuery,
  tally: ListTally,
): Pages {
  const uncommitted = await uncommittedLock(context, table);
  if (uncommitted !== undefined) {
    const { lock, graph } = uncommitted;
    yield [withChain(sessionSnapshot(lock, context, graph), graph)];
    return;
  }
  const texts = isSought === undefined ? [] : table.texts;
  if (table.description.migration === true) {
    yield migrationLocks(table, await migrationRows(context, table, texts), context);
    return;
  }
  const pageRows = Math.min(maxPageRows, Math.ceil(ratePerSecond));
  let hasDuplicates = false;
  for await (const rows of ahead(rowPages(context, table, pageRows, texts))) {
    const page = rows.map((row) => rowSnapshot(table, row, context));
    hasDuplicates ||= page.some(({ ref }, index) => ref.name === page[index + 1]?.ref.name);
    yield page;
    await sleep((rows.length * 1000) / ratePerSecond, context.signal);
  }
  if (hasDuplicates)
    addGap(tally, {
      reason: `several rows of ${table.name} have the same name`,
      remedy: 'in the conventions file, use the primary key columns as the lock name',
    });
}
