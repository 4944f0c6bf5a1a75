/** Finds one lock by name, among the session locks and in every lease table. */
import { PermissionError, UsageError } from '../../../domain/errors.ts';
import { known, unknown } from '../../../domain/known.ts';
import type { LockDetail, LockNote, LockRef, OwnerEvidence } from '../../../domain/lock/lock.ts';
import { stringToText } from '../../../domain/text.ts';
import { withNamedHolder } from '../../../locks/named-holder.ts';
import { orUnknown } from '../client/connection.ts';
import { sessionLockId } from '../conventions/built-in.ts';
import { sessionLocks, uncommittedLock, type SqlContext } from './context.ts';
import type { Claim, Claims, Session } from './dialect.ts';
import { migrationEvidence } from './migration-activity.ts';
import { migrationSnapshot, rowSnapshot } from './row-snapshot.ts';
import { isNameOf, migrationRows, rowsNamed } from './rows.ts';
import { describeSession, ownerOf, sessionSnapshot, type SessionLock } from './session-snapshot.ts';
import { everyTable, type LeaseTable } from './tables.ts';

const sessionsKey = stringToText('(sessions)');
const maxChainLength = 20;

export async function inspectLock(
  context: SqlContext,
  ref: LockRef,
): Promise<LockDetail | undefined> {
  const isWanted = (id: string, key: string): boolean =>
    (ref.convention ?? id) === id && (ref.key ?? key) === key;
  const tables = everyTable(context.catalogue).filter(({ convention, name }) =>
    isWanted(convention.id, name),
  );
  const found: LockDetail[] = [];
  const isPinned = ref.key !== undefined || ref.convention === sessionLockId;
  const gaps = isPinned ? [] : [...context.catalogue.gaps];
  if (context.readsSessions && isWanted(sessionLockId, sessionsKey))
    found.push(...(await inspectSessions(context, ref)));
  for (const table of tables) {
    const read = await orUnknown(inspectTable(context, table, ref));
    if (read.kind === 'unknown') gaps.push({ reason: read.reason, remedy: read.remedy ?? '' });
    else found.push(...read.value);
  }
  const [gap] = gaps;
  // A free row does not show that an unreadable table has no lock of the same name.
  if (found.some(({ state }) => state !== 'free') || gap === undefined)
    return chooseOne(found, ref);
  throw new PermissionError(`cannot determine whether "${ref.name}" is held: ${gap.reason}`, {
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
      definite: true,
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

async function inspectTable(
  context: SqlContext,
  table: LeaseTable,
  ref: LockRef,
): Promise<readonly LockDetail[]> {
  const key = table.name;
  if (table.description.migration === true) {
    const lock = isNameOf(table, ref.name)
      ? await inspectMigration(context, table, ref)
      : undefined;
    return lock === undefined ? [] : [{ ...lock, key }];
  }
  return (await rowsNamed(context, table, ref.name)).map((row) => ({
    ...withNamedHolder(rowSnapshot(table, row, context), ref.holder),
    key,
    evidence: [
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
  const uncommitted = await uncommittedLock(context, table);
  if (uncommitted !== undefined)
    return sessionDetail(context, uncommitted, await context.dialect.sessions.read(context), ref);
  const lock = migrationSnapshot(table, await migrationRows(context, table), context);
  if (lock === undefined) return undefined;
  const { evidence, notes } =
    lock.state === 'free' ? { evidence: [], notes: [] } : await migrationEvidence(context, lock);
  return {
    ...withNamedHolder(lock, ref.holder),
    notes: [...notes, ...lock.notes],
    evidence,
    facts: { table: table.name },
  };
}

async function inspectSessions(context: SqlContext, ref: LockRef): Promise<readonly LockDetail[]> {
  const { sessions } = context.dialect;
  const name = sessions.normalize(ref.name, context.database);
  const all = await sessions.read(context, name);
  const lock = sessionLocks(context, all).find((one) => one.ref.name === name);
  return lock === undefined
    ? []
    : [{ ...(await sessionDetail(context, lock, all, ref)), key: sessionsKey }];
}

async function sessionDetail(
  context: SqlContext,
  lock: SessionLock,
  all: Claims,
  { holder }: LockRef,
): Promise<LockDetail> {
  const snapshot = sessionSnapshot(
    { ...lock, ref: { ...lock.ref, ...(holder && { holder }) } },
    context,
    all,
  );
  const sessions = lock.claims.flatMap(({ granted, session }) =>
    granted && 'id' in session && (holder ?? session.id) === session.id ? [session] : [],
  );
  const details = sessions.length === 1 ? Object.entries(sessions[0]?.details ?? {}) : [];
  return {
    ...snapshot,
    notes: [
      ...snapshot.notes,
      ...(await blockingChain(
        context,
        sessions.map(({ id }) => id),
        all.claims,
      )),
    ],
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

function holderEvidence({ database, dialect }: SqlContext, session: Session): OwnerEvidence {
  const base = { name: 'holder', source: 'server', points: 'none' } as const;
  if (session.isExecuting === undefined) {
    const reason = `this account cannot see whether session ${session.id} is executing a statement`;
    return { ...base, finding: unknown(reason, dialect.activityRemedy) };
  }
  // Behind a pooler, the statement can be our own.
  return session.isExecuting && session.id !== database.sessionId
    ? {
        ...base,
        points: 'likely-alive',
        finding: known(`a statement is executing in ${describeSession(session)}`),
      }
    : { ...base, finding: known(describeSession(session)) };
}

/** Follows the sessions that the holders themselves wait for. */
async function blockingChain(
  context: SqlContext,
  holderIds: readonly string[],
  claims: readonly Claim[],
): Promise<readonly LockNote[]> {
  const pending = new Set(holderIds);
  const links: string[] = [];
  let visited = 0;
  for (const id of pending) {
    if (++visited > maxChainLength) break;
    const awaited = claims.find((claim) => !claim.granted && ownerOf(claim) === id)?.name;
    const blockers =
      awaited === undefined
        ? ((await context.dialect.sessions.otherBlockers?.(context, id)) ?? [])
        : claims.filter(({ granted, name }) => granted && name === awaited).map(ownerOf);
    if (blockers.length > 0)
      links.push(
        `session ${id} waits for ${awaited ?? 'a table or row lock'}, blocked by ${blockers.join(', ')}`,
      );
    for (const blocker of blockers.filter((one) => /^\d+$/.test(one))) pending.add(blocker);
  }
  return links.length === 0
    ? []
    : [{ code: 'holder-blocked', severity: 'warn', text: links.join('; ') }];
}
