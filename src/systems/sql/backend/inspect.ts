/** Finds one lock by name, among the session locks and in every lease table. */
import { PermissionError, UsageError } from '../../../base/domain/errors.ts';
import { known, unknown, valueOf } from '../../../base/domain/known.ts';
import type {
  LockDetail,
  LockRef,
  LockSnapshot,
  OwnerEvidence,
} from '../../../locks/model/lock.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { withNamedHolder } from '../../../locks/named-holder.ts';
import { orUnknown } from '../client/connection.ts';
import { blockerConvention, sessionLockId } from '../conventions/built-in.ts';
import { blockerIdIn, blockerLock, namingBlocker, readWaitGraph, withChain } from './blockers.ts';
import { readRowView, withRowView } from './claims/row-view.ts';
import { showsOwnStatement, sessionLocks, type SqlContext } from './context.ts';
import type { Claims, Gap, DatabaseSession } from './dialect.ts';
import { GrantIdentity } from './grant.ts';
import { migrationEvidence } from './migration-activity.ts';
import { heldRowLocks, migrationLocks } from './migration-snapshot.ts';
import { rowSnapshot } from './row-snapshot.ts';
import { isNameOf, migrationRows, rowsNamed } from './rows.ts';
import { describeSession, sessionSnapshot, type SessionLock } from './session-snapshot.ts';
import { everyTable, type LeaseTable } from './tables.ts';
import { uncommittedLock } from './uncommitted.ts';
import type { WaitGraph } from './wait-graph.ts';

const sessionsKey = stringToText('(sessions)');
const blockersKey = stringToText('(blockers)');

export async function inspectLock(
  context: SqlContext,
  ref: LockRef,
): Promise<LockDetail | undefined> {
  const id = blockerIdIn(ref.name);
  if (
    id !== undefined &&
    context.readsBlockers &&
    isWanted(ref, blockerConvention.id, blockersKey)
  ) {
    // The tables are not read, because this session may have locked them.
    const blocker = await inspectBlocker(context, id, ref);
    if (blocker !== undefined || (ref.key ?? ref.convention) !== undefined) return blocker;
  }
  return inspectNamed(context, ref);
}

function isWanted({ convention, key }: LockRef, id: string, ownKey: string): boolean {
  return (convention ?? id) === id && (key ?? ownKey) === ownKey;
}

async function inspectNamed(context: SqlContext, ref: LockRef): Promise<LockDetail | undefined> {
  const tables = everyTable(context.catalogue).filter(({ convention, name }) =>
    isWanted(ref, convention.id, name),
  );
  const found: LockDetail[] = [];
  const isPinned = ref.key !== undefined || ref.convention === sessionLockId;
  const gaps = isPinned ? [] : [...context.catalogue.gaps];
  if (context.readsSessions && isWanted(ref, sessionLockId, sessionsKey)) {
    const read = await orUnknown(inspectSessions(context, ref));
    if (read.kind === 'unknown') gaps.push({ reason: read.reason, remedy: read.remedy ?? '' });
    else found.push(...read.value);
  }
  for (const table of tables) {
    const read = await orUnknown(namingBlocker(context, inspectTable(context, table, ref)));
    if (read.kind === 'unknown') gaps.push({ reason: read.reason, remedy: read.remedy ?? '' });
    else
      found.push(...(await Promise.all(read.value.map((lock) => withRow(context, table, lock)))));
  }
  const [gap] = gaps;
  // A free row does not show that an unreadable table has no lock of the same name.
  if (found.some(({ state }) => state !== 'free') || gap === undefined)
    return chooseOne(found, ref);
  throw undetermined(ref, gap);
}

/** An account with privileges on only some columns gets the lock without its row. */
async function withRow(
  context: SqlContext,
  table: LeaseTable,
  lock: LockDetail,
): Promise<LockDetail> {
  const grant = GrantIdentity.of(lock);
  if (grant === undefined || 'session' in grant) return lock;
  const view = valueOf(await orUnknown(readRowView(context, table, grant.row)));
  return view === undefined ? lock : withRowView(lock, view, context.database.clockMs);
}

function undetermined({ name }: LockRef, gap: Gap): PermissionError {
  return new PermissionError(`cannot determine whether "${name}" is held: ${gap.reason}`, {
    code: 'target-refused',
    hint: gap.remedy,
    definite: true,
  });
}

function chooseOne(
  found: readonly LockDetail[],
  { name, convention }: LockRef,
): LockDetail | undefined {
  const held = found.filter(({ state }) => state !== 'free');
  if (held.length > 1) {
    const ids = [...new Set(held.map(({ recognition }) => recognition.convention))];
    throw new UsageError(`"${name}" names more than one lock`, {
      code: 'ambiguous-name',
      hint:
        ids.length > 1
          ? `add --convention ${ids.join(' or --convention ')}`
          : 'in the conventions file, use the primary key columns as the lock name',
    });
  }
  const lock = held[0] ?? found[0];
  if (lock === undefined || convention === undefined) return lock;
  return {
    ...lock,
    ref: { ...lock.ref, convention },
    recognition: { ...lock.recognition, forced: true },
  };
}

function unknownLiveness(source: string, reason: string): OwnerEvidence {
  return { name: 'owner-connection', source, points: 'none', finding: unknown(reason) };
}

/** It does not prove that the owner has stopped: a process can reconnect and continue. */
function restartEvidence({ notes }: LockSnapshot): readonly OwnerEvidence[] {
  return notes
    .filter(({ code }) => code === 'before-restart')
    .map(({ text }) => ({
      name: 'server-start',
      source: 'server',
      points: 'none',
      finding: known(text),
    }));
}

async function inspectTable(
  context: SqlContext,
  table: LeaseTable,
  ref: LockRef,
): Promise<readonly LockDetail[]> {
  const key = table.name;
  if (table.description.migration === true) {
    const lock = await inspectMigration(context, table, ref);
    return lock === undefined ? [] : [{ ...lock, key }];
  }
  const rows = await rowsNamed(context, table, ref.name);
  return rows
    .map((row) => rowSnapshot(table, row, context))
    .map((lock) => ({
      ...withNamedHolder(lock, ref.holder),
      key,
      evidence: [
        ...restartEvidence(lock),
        unknownLiveness(
          table.name,
          'a row is not tied to a connection, so the database cannot show whether its owner is running',
        ),
      ],
      facts: { table: table.name },
    }));
}

async function inspectMigration(
  context: SqlContext,
  table: LeaseTable,
  ref: LockRef,
): Promise<LockDetail | undefined> {
  const namesTable = isNameOf(table, ref.name);
  if (!namesTable && !ref.name.startsWith(`${table.name}:`)) return undefined;
  const uncommitted = namesTable ? await uncommittedLock(context, table) : undefined;
  if (uncommitted !== undefined) {
    const all = await context.dialect.sessions.read(context);
    return sessionDetail(context, uncommitted.lock, { all, graph: uncommitted.graph }, ref);
  }
  const rows = await migrationRows(context, table);
  const lock = namesTable
    ? onlyLock(migrationLocks(table, rows, context), ref)
    : heldRowLocks(table, rows, context).find((one) => one.ref.name === ref.name);
  if (lock === undefined) return undefined;
  const { evidence, notes } =
    lock.state === 'free' ? { evidence: [], notes: [] } : await migrationEvidence(context, lock);
  return {
    ...withNamedHolder(lock, ref.holder),
    notes: [...notes, ...lock.notes],
    evidence: [...restartEvidence(lock), ...evidence],
    facts: { table: table.name },
  };
}

const maxNamedRows = 5;

/** @throws {UsageError} `ambiguous-name` */
function onlyLock(locks: readonly LockSnapshot[], { name }: LockRef): LockSnapshot | undefined {
  if (locks.length < 2) return locks[0];
  const names = locks.slice(0, maxNamedRows).map(({ ref }) => ref.name);
  throw new UsageError(`"${name}" has ${locks.length} locked rows, and each is a lock`, {
    code: 'ambiguous-name',
    hint: `name one of them: ${names.join(', ')}${locks.length > names.length ? ' …' : ''}`,
  });
}

async function inspectSessions(context: SqlContext, ref: LockRef): Promise<readonly LockDetail[]> {
  const { sessions } = context.dialect;
  const name = sessions.normalize(ref.name, context.database);
  const all = await sessions.read(context, name);
  const lock = sessionLocks(context, all).find((one) => one.ref.name === name);
  if (lock === undefined) return [];
  const graph = await readWaitGraph(context);
  return [{ ...sessionDetail(context, lock, { all, graph }, ref), key: sessionsKey }];
}

async function inspectBlocker(
  context: SqlContext,
  id: string,
  ref: LockRef,
): Promise<LockDetail | undefined> {
  const graph = await readWaitGraph(context, id);
  const lock = blockerLock(graph, id);
  // If waits were read, sessions are visible, and so a missing one has ended.
  const mayExist = graph.waits.size === 0 || graph.sessions.has(id);
  if (lock === undefined && graph.gap !== undefined && mayExist) throw undetermined(ref, graph.gap);
  if (lock === undefined) return undefined;
  const all = await context.dialect.sessions.read(context);
  return { ...sessionDetail(context, lock, { all, graph }, ref), key: blockersKey };
}

function sessionDetail(
  context: SqlContext,
  lock: SessionLock,
  { all, graph }: { readonly all: Claims; readonly graph: WaitGraph },
  { holder }: LockRef,
): LockDetail {
  const snapshot = sessionSnapshot(
    { ...lock, ref: { ...lock.ref, ...(holder && { holder }) } },
    context,
    graph,
    all,
  );
  const sessions = lock.claims.flatMap(({ granted, session }) =>
    granted && 'id' in session && (holder ?? session.id) === session.id ? [session] : [],
  );
  const details = sessions.length === 1 ? Object.entries(sessions[0]?.details ?? {}) : [];
  return {
    ...withChain(snapshot, graph),
    evidence: [
      ...sessions.map((session) => holderEvidence(context, session)),
      unknownLiveness(
        'server',
        'an open session does not show that its client is working: the client may be stopped, behind a pooler, or gone while its last statement runs',
      ),
    ],
    facts: Object.fromEntries(
      details.flatMap(([name, value]) => (value === null ? [] : [[name, stringToText(value)]])),
    ),
  };
}

function holderEvidence(
  { database, dialect }: SqlContext,
  session: DatabaseSession,
): OwnerEvidence {
  const base = { name: 'holder', source: 'server', points: 'none' } as const;
  if (session.isExecuting === undefined) {
    const reason = `this account cannot see whether session ${session.id} is executing a statement`;
    return { ...base, finding: unknown(reason, dialect.activityRemedy) };
  }
  return session.isExecuting && !showsOwnStatement(session, database)
    ? {
        ...base,
        points: 'likely-alive',
        finding: known(`a statement is executing in ${describeSession(session)}`),
      }
    : { ...base, finding: known(describeSession(session)) };
}
