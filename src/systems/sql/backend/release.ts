/** Releases one grant: a row by one conditional statement, a session lock by ending the session. */
import { FencepostError, Interrupted } from '../../../base/domain/errors.ts';
import { known, valueOf } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { Preflight, ReleaseResult } from '../../../locks/model/release.ts';
import { sleep, neverAborted } from '../../../base/domain/waiting.ts';
import {
  refusedRelease,
  alreadyGone,
  holderChanged,
  unknownRelease,
} from '../../../locks/release-results.ts';
import { orUnknown } from '../client/connection.ts';
import { blockerConvention } from '../conventions/built-in.ts';
import { namingBlocker } from './blockers.ts';
import type { RowChange } from './claims/row-change.ts';
import type { SqlContext } from './context.ts';
import { GrantIdentity, type RowGrant, type SessionGrant } from './grant.ts';
import { rowSnapshot } from './row-snapshot.ts';
import { hasKey } from './row-statements.ts';
import { readRows } from './rows.ts';
import { rereadSession } from './session-progress.ts';
import type { LeaseTable } from './tables.ts';
import { writeRowChange, type WrittenRow } from './undo.ts';

const pollIntervalMs = 50;

/** The outcome of a write that failed. */
function failed(error: unknown): ReleaseResult {
  if (!(error instanceof FencepostError) || error instanceof Interrupted) throw error;
  const { message, remedy, definite } = error;
  return definite
    ? refusedRelease(message, remedy, message)
    : unknownRelease(
        `the reply was lost, and the statement may have taken effect: ${message}`,
        'no reply',
      );
}

/** Reads that follow a write are not interrupted: the outcome must still be recorded. */
function uninterrupted(context: SqlContext): SqlContext {
  return { ...context, signal: neverAborted() };
}

/** Explains a statement that matched nothing, from a second read. */
function unmatched(seen: LockSnapshot, now: LockSnapshot | undefined): ReleaseResult {
  const reply = 'the condition matched nothing';
  if (now === undefined || now.state === 'free' || now.state === 'orphan-waiters')
    return alreadyGone(reply);
  if (now.identity?.expect === seen.identity?.expect) {
    return refusedRelease(
      'the lock is still held by the same owner, who may have renewed it or acquired it again',
      'check the owner, then plan the release again',
      reply,
    );
  }
  return holderChanged(`held by ${valueOf(now.holders)?.[0]?.owner ?? 'an unknown owner'}`, reply);
}

/** EXPLAIN checks the privileges of the real statement without running it. */
export async function preflightRow(
  { connection, signal }: SqlContext,
  statement: string,
): Promise<Preflight> {
  const plan = await orUnknown(connection.write(`EXPLAIN ${statement}`, signal));
  return plan.kind === 'known'
    ? { result: 'ok' }
    : { result: 'denied', reason: plan.reason, remedy: plan.remedy ?? '' };
}

export async function rereadRow(
  context: SqlContext,
  table: LeaseTable,
  { row }: Pick<RowGrant, 'row'>,
): Promise<LockSnapshot | undefined> {
  // Without a unique index, a free row can have the same name.
  const rows = await readRows(context, table, hasKey(table, row.key), 2);
  const locks = rows.map((one) => rowSnapshot(table, one, context));
  return locks.find(({ state }) => state !== 'free') ?? locks[0];
}

export interface RowRelease {
  readonly statement: string;
  readonly change: RowChange | undefined;
  readonly reread: (context: SqlContext) => Promise<LockSnapshot | undefined>;
}

export async function releaseRow(
  context: SqlContext,
  seen: LockSnapshot,
  { statement, change, reread }: RowRelease,
): Promise<ReleaseResult> {
  try {
    const write: Promise<WrittenRow> = change
      ? writeRowChange(context, change)
      : context.connection
          .write(statement, context.signal)
          .then(({ changedRows }) => ({ changedRows }));
    const { changedRows, ...written } = await namingBlocker(context, write);
    if (changedRows === 0) return unmatched(seen, await reread(uninterrupted(context)));
    const fenceRaisedTo = seen.fence.kind === 'token' ? seen.fence.token + 1n : undefined;
    return {
      outcome: 'released',
      reply: `${changedRows} row changed`,
      woken: known(0),
      fenceRaisedTo,
      ...written,
    };
  } catch (error) {
    return failed(error);
  }
}

export async function endSession(
  context: SqlContext,
  seen: LockSnapshot,
  grant: SessionGrant,
  timeoutMs: number,
): Promise<ReleaseResult> {
  const { sessions } = context.dialect;
  const { session, condition, generation } = grant;
  const after = uninterrupted(context);
  const reread = (): Promise<LockSnapshot | undefined> => rereadSession(after, seen, session);
  let lostReply: ReleaseResult | undefined;
  try {
    const allowed = await sessions.mayEnd(context, session);
    if (allowed.result === 'denied') return refusedRelease(allowed.reason, allowed.remedy);
    const changed = await changedTransaction(context, seen, grant, reread);
    if (changed !== undefined) return changed;
    if (!(await sessions.end(context, session, condition, generation)))
      return unmatched(seen, await reread());
  } catch (error) {
    lostReply = failed(error);
    if (lostReply.outcome === 'refused') return lostReply;
  }
  const reply = lostReply?.reply ?? `termination of session ${session.id} was requested`;
  const problem = await waitForEnd(reread, timeoutMs, after.signal);
  if (problem !== undefined) return unknownRelease(problem, reply);
  // Through a pooler, the statement can end the session that runs it. Then no reply is possible.
  if (lostReply !== undefined && session.id !== context.database.sessionId) {
    return unknownRelease(
      `the reply was lost; session ${session.id} no longer holds the lock, but it is unknown whether this release ended it`,
      reply,
    );
  }
  return {
    outcome: 'released',
    reply,
    woken: known(0),
    fenceRaisedTo: undefined,
    session: {
      ended: known(true),
      text: `session ${session.id} ended, with its transaction and its other locks`,
    },
  };
}

/** MySQL cannot check the transaction of a blocker in the statement that ends its session. */
async function changedTransaction(
  { dialect, signal }: SqlContext,
  seen: LockSnapshot,
  { condition }: SessionGrant,
  reread: () => Promise<LockSnapshot | undefined>,
): Promise<ReleaseResult | undefined> {
  if (seen.recognition.convention !== blockerConvention.id && condition !== 'TRUE')
    return undefined;
  await sleep(dialect.waitsCacheMs, signal);
  const now = await reread();
  return now?.identity?.expect === seen.identity?.expect ? undefined : unmatched(seen, now);
}

/** A session that was told to end keeps its locks until it has rolled back. */
async function waitForEnd(
  reread: () => Promise<LockSnapshot | undefined>,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<string | undefined> {
  const deadlineMs = performance.now() + timeoutMs;
  try {
    do {
      const now = await reread();
      const grant = now && GrantIdentity.of(now);
      if (grant === undefined || 'row' in grant) return undefined;
      await sleep(pollIntervalMs, signal);
    } while (performance.now() < deadlineMs);
  } catch (error) {
    if (!(error instanceof FencepostError)) throw error;
    return `the lock could not be read afterwards: ${error.message}`;
  }
  return 'the session still holds the lock: it may be rolling back, or its server process may be stopped';
}
