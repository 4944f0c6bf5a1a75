/** A session that others wait for is a holder, whatever kind of lock it has. Its lock is `blocker:ID`. */
import { amount } from '../../../base/domain/amount.ts';
import { formatDuration } from '../../../base/domain/duration.ts';
import { expectedError } from '../../../base/domain/errors.ts';
import { partial, valueOf } from '../../../base/domain/known.ts';
import { isElection, warning, withNotes } from '../../../locks/model/diagnosis.ts';
import type { ChainLink } from '../../../locks/model/holder.ts';
import type { LockNote, LockSnapshot } from '../../../locks/model/lock.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { sleep } from '../../../base/domain/waiting.ts';
import { Rejected } from '../client/connection.ts';
import { blockerConvention } from '../conventions/built-in.ts';
import type { SqlContext } from './context.ts';
import { preparedId, preparedTransaction, type SessionClaim, type Wait } from './dialect.ts';
import { recognitionOf } from './row-snapshot.ts';
import { describeSession, ownerOf, type SessionLock } from './session-snapshot.ts';
import { longIdleMs, longWaitMs, WaitGraph } from './wait-graph.ts';

const diagnosisDelayMs = 400;
const maxDiagnoses = 3;
const concurrentIndex = /\bconcurrently\b/i;
const backupSigns =
  /\b(?:pg_dump(?:all)?|pgbackrest|mysqldump|mariadb-dump|mydumper|(?:maria|xtra)backup|sql_no_cache|with read lock|global read lock)\b/i;

export function blockerName(id: string): Text {
  return stringToText(`blocker:${id}`);
}

/** The session ID in the name of a blocker. */
export function blockerIdIn(name: Text): string | undefined {
  return /^blocker:([1-9]\d{0,14}|prepared)$/.exec(name)?.[1];
}

/** @param id a session to include, even if nobody waits for it */
export async function readWaitGraph(context: SqlContext, id?: string): Promise<WaitGraph> {
  const sessionId = id === preparedId ? undefined : id;
  return new WaitGraph(await context.dialect.readWaits(context, sessionId));
}

/** The roots, except those whose waiters are all in the queues of the named locks. */
export function unnamedRoots(graph: WaitGraph, named: readonly SessionLock[]): readonly string[] {
  const byName = new Map<string | undefined, SessionLock>(
    named.map((lock) => [lock.ref.name, lock]),
  );
  const isNamed = (id: string, { name, table }: Wait): boolean =>
    byName.has(name) ||
    byName.get(table)?.claims.some((claim) => claim.granted && ownerOf(claim) === id) === true;
  return graph.roots().filter((id) => graph.waitsOn(id).some((wait) => !isNamed(id, wait)));
}

/**
 * Undefined unless the session blocks others, waits or has an open transaction. Waiters with a lock
 * timeout come and go, so their absence does not end the hold.
 */
export function blockerLock(graph: WaitGraph, id: string): SessionLock | undefined {
  const [, ...blocked] = graph.tree(id);
  const session = id === preparedId ? preparedTransaction : graph.sessions.get(id);
  if (session === undefined) return undefined;
  const { condition = 'FALSE', transaction } = 'id' in session ? session : {};
  if (blocked.length === 0 && transaction === undefined && !graph.waits.has(id)) return undefined;
  const base = { name: blockerName(id), shared: false, condition };
  const waiting = blocked.flatMap((link): SessionClaim[] => {
    const waiter = graph.sessions.get(link.session);
    return waiter === undefined ? [] : [{ ...base, granted: false, session: waiter }];
  });
  return {
    ref: { name: base.name },
    recognition: recognitionOf(blockerConvention),
    claims: [{ ...base, granted: true, session }, ...waiting],
    waitersGap: blocked.length === 0 ? graph.gap : undefined,
    isMigration: false,
    transaction,
  };
}

/** The cause of a lock timeout can still be there after its waiter has given up. */
export function idleTransactionHints({ sessions }: WaitGraph): readonly string[] {
  return [...sessions.values()]
    .filter(({ transaction, idleMs = 0 }) => transaction !== undefined && idleMs >= longIdleMs)
    .sort((a, b) => (b.idleMs ?? 0) - (a.idleMs ?? 0))
    .slice(0, 3)
    .map(
      ({ id, idleMs = 0 }) =>
        `Session ${id} has been idle in a transaction for ${formatDuration(idleMs)}, and may hold row or table locks. See \`fencepost show ${blockerName(id)}\`.`,
    );
}

/** Adds what the wait graph shows: whom the holder waits for, or else whom it blocks. */
export function withChain(lock: LockSnapshot, graph: WaitGraph): LockSnapshot {
  const ids = (valueOf(lock.holders) ?? [])
    .filter(({ owner }) => (lock.ref.holder ?? owner) === owner)
    .map(({ owner }) => (owner === preparedTransaction.label ? preparedId : owner));
  const isBlocker = lock.recognition.convention === blockerConvention.id;
  const blocked = ids.find((id) => graph.waits.has(id));
  if (blocked !== undefined) return withBlockedHolder(lock, graph, blocked, isBlocker);
  const id = ids.find((one) => isBlocker || graph.waitsOn(one).length > 0);
  if (id === undefined) return lock;
  const waiter = isBlocker ? undefined : waiterBeforeOwnIndex(graph, id);
  return waiter === undefined
    ? withWaiters(lock, graph, id, isBlocker)
    : withBlockedIndex(lock, graph.tree(id), waiter);
}

/**
 * A concurrent index build waits for every running statement, including a request for the lock. If
 * the holder builds it over a second connection, the server cannot see that this is a deadlock.
 */
function waiterBeforeOwnIndex(graph: WaitGraph, holderId: string): string | undefined {
  const holder = graph.sessions.get(holderId);
  const isOwnIndex = ({ sessionId }: Wait): boolean => {
    const { host, details } = graph.sessions.get(sessionId) ?? {};
    const isSameClient = host === holder?.host && details?.['user'] === holder?.details['user'];
    return isSameClient && concurrentIndex.test(details?.['statement'] ?? '');
  };
  if (holder?.isExecuting !== false) return undefined;
  return graph
    .waitsOn(holderId)
    .find(({ name, sessionId }) => name !== undefined && graph.waitsOn(sessionId).some(isOwnIndex))
    ?.sessionId;
}

function withBlockedIndex(
  lock: LockSnapshot,
  chain: readonly ChainLink[],
  waiter: string,
): LockSnapshot {
  return withNotes({ ...lock, chain, blockedBy: blockerName(waiter) }, [
    warning(
      'holder-blocked',
      `the holder seems to build an index over a second connection, and the index waits for session ${waiter}, which waits for this lock`,
    ),
    warning('schema-changing', "a session from the holder's host is building an index"),
  ]);
}

function withWaiters(
  lock: LockSnapshot,
  graph: WaitGraph,
  id: string,
  isBlocker: boolean,
): LockSnapshot {
  const chain = graph.tree(id);
  const { idleMs } = graph.sessions.get(id) ?? {};
  const waits = graph.waitsOn(id);
  const own = waits.filter(({ name, table }) => isBlocker || (name ?? table) === lock.ref.name);
  // A prepared transaction has its own note, because no session can be ended.
  const isStuck =
    own.length > 0 && isLong(own[0], idleMs) && !isElection(lock) && id !== preparedId;
  const others = waits.filter((wait) => !own.includes(wait));
  return withNotes(
    {
      ...lock,
      chain,
      ...(idleMs !== undefined && {
        heldForMs: partial(idleMs, 'the session has been idle for this long'),
      }),
    },
    [
      isStuck ? warning('blocker', migrationTitle(lock) + blockingText(chain, own)) : undefined,
      others.length > 0 ? holderBlocksNote(lock, chain, others) : undefined,
      backupNote(chain, isStuck),
      dataLossNote(graph, id),
    ],
  );
}

/** Waiters with a short lock timeout never wait for long, but an idle holder still blocks them. */
function isLong(wait: Wait | undefined, idleMs = 0): boolean {
  return Math.max(wait?.waitedMs ?? 0, idleMs) >= longWaitMs;
}

/** Whether the root of a chain shows the signs of a backup program. */
function isBackup([root, first]: readonly ChainLink[]): boolean {
  return backupSigns.test([root?.application, root?.statement, first?.waitsFor].join(' '));
}

/** The statement that waits for a backup is usually what blocks everyone else, and it can be repeated. */
function backupNote(chain: readonly ChainLink[], isStuck: boolean): LockNote | undefined {
  if (!isBackup(chain)) return undefined;
  const queued = chain.find(({ depth }, at) => depth === 1 && chain[at + 1]?.depth === 2);
  const advice =
    queued === undefined
      ? ''
      : `; to let the sessions behind it continue, end the statement that waits for the backup; see fencepost show ${blockerName(queued.session)}`;
  const text = `the holder seems to be a backup, and blocks ${amount(chain.length - 1, 'session')}${advice}`;
  return { code: 'backup-blocks', severity: isStuck ? 'warn' : 'info', text };
}

/** The server runs a waiting statement even if its client was killed. */
function dataLossNote(graph: WaitGraph, id: string): LockNote | undefined {
  const risky = graph
    .tree(id)
    .filter(({ session, depth }) => depth > 0 && mayLoseData(graph, session));
  // The last in the queue comes first, because ending an earlier one could let it run.
  const last = risky.at(-1);
  if (last === undefined) return undefined;
  const statement = last.statement?.slice(0, 120) ?? 'a statement that this account cannot see';
  const others = risky.length > 1 ? ` (and ${amount(risky.length - 1, 'other session')})` : '';
  const text = `session ${last.session}${others} waits to run ${statement}, which may lose data, and can run even if its client has stopped; to cancel it, see fencepost show ${blockerName(last.session)}`;
  return { code: 'waiter-may-lose-data', severity: 'info', text };
}

function mayLoseData({ sessions, waits }: WaitGraph, id: string): boolean {
  const { losesNothing, isExecuting } = sessions.get(id) ?? {};
  // A hidden statement that waits for a session lock is taken to be the request for it.
  return !(isExecuting === undefined ? waits.get(id)?.name !== undefined : losesNothing);
}

function migrationTitle({ notes, recognition }: LockSnapshot): string {
  return notes.some(({ code }) => code === 'migration-lock') ? `${recognition.title}: ` : '';
}

function blockingText([root, ...blocked]: readonly ChainLink[], [wait]: readonly Wait[]): string {
  const state = root?.state === undefined ? '' : `; the holder's state is ${root.state}`;
  const time = wait?.waitedMs === undefined ? '' : ` for ${formatDuration(wait.waitedMs)}`;
  return stringToText(
    `blocks ${amount(blocked.length, 'session')}${time} on ${wait?.awaited ?? 'a lock'}${state}`,
  );
}

function holderBlocksNote(
  { recognition }: LockSnapshot,
  [, first]: readonly ChainLink[],
  others: readonly Wait[],
): LockNote {
  const isOwnIndex =
    recognition.title.startsWith('Flyway') && concurrentIndex.test(first?.statement ?? '');
  const advice = isOwnIndex
    ? '; Flyway waits for its own lock session: set flyway.postgresql.transactional.lock=false'
    : '';
  const named = others.slice(0, 3).map(({ sessionId }) => sessionId);
  const text = `the holder blocks session ${named.join(', ')}${others.length > named.length ? ', …' : ''} on ${stringToText(others[0]?.awaited ?? '')}${advice}`;
  return { code: 'holder-blocks', severity: isOwnIndex ? 'warn' : 'info', text };
}

function withBlockedHolder(
  lock: LockSnapshot,
  graph: WaitGraph,
  id: string,
  isBlocker: boolean,
): LockSnapshot {
  const path = graph.pathTo(id);
  const root = path[0]?.session ?? id;
  const hasRoot = root !== id && !graph.isInCycle(root);
  const isBetterToEnd =
    isBlocker && (mayLoseData(graph, id) || waiterBeforeOwnIndex(graph, root) === id);
  const offersRoot = hasRoot && !isBackup(path) && !isBetterToEnd;
  return withNotes(
    {
      ...lock,
      chain: isBlocker && !hasRoot ? graph.tree(id) : path,
      ...(offersRoot && { blockedBy: blockerName(root) }),
    },
    [blockedNote(lock, graph, id, root), dataLossNote(graph, id)],
  );
}

function blockedNote(lock: LockSnapshot, graph: WaitGraph, id: string, root: string): LockNote {
  const wait = graph.waits.get(id);
  const waits = `the holder waits for ${stringToText(wait?.awaited ?? '')}`;
  // The other notes of a migration would advise ending it.
  const matters = isLong(wait) || lock.notes.some(({ code }) => code === 'migration-lock');
  const severity = matters ? 'warn' : 'info';
  if (graph.isInCycle(root)) {
    // Cycles of named locks are found among the listed locks.
    const isBlocker = lock.recognition.convention === blockerConvention.id;
    const code = isBlocker && matters ? 'wait-cycle' : 'holder-blocked';
    return { code, severity, text: `${waits}, in a cycle with session ${root}` };
  }
  const blocker = root === id ? 'an unknown session' : `session ${root}`;
  return { code: 'holder-blocked', severity, text: `${waits}, behind ${blocker}` };
}

/** If our own statements time out, names the session that they waited for. A second connection reads it. */
export async function namingBlocker<T>(context: SqlContext, work: Promise<T>): Promise<T> {
  const done = new AbortController();
  const connection = context.connection.another();
  let root: string | undefined;
  let description = '';
  const observe = async (): Promise<void> => {
    for (let attempt = 0; attempt < maxDiagnoses && root === undefined; attempt += 1) {
      await sleep(diagnosisDelayMs, done.signal);
      const graph = await readWaitGraph({ ...context, connection, signal: done.signal });
      const [first, second] = graph.pathTo(context.database.sessionId);
      root = second && first?.session;
      const session = graph.sessions.get(root ?? '');
      description = session === undefined ? preparedTransaction.label : describeSession(session);
    }
  };
  const observed = observe().catch(expectedError);
  try {
    return await work;
  } catch (error) {
    if (!(error instanceof Rejected) || error.kind !== 'timeout' || root === undefined) throw error;
    const hint = `let its transaction finish, or end it; see \`fencepost show ${blockerName(root)}\``;
    throw new Rejected(`blocked by ${description}`, error.kind, error.serverCode, hint);
  } finally {
    done.abort();
    connection.close();
    await observed;
  }
}
