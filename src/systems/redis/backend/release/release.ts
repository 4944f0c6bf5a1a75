/**
 * Executes a release: checks the role, rereads the lock, sends one script on the checked
 * connection, and reports the result. The script is never resent after a lost reply.
 */
import { fencedEntryTypes } from '../../conventions/fenced-layout.ts';
import { FencepostError, InternalError, Interrupted } from '../../../../base/domain/errors.ts';
import type { LockSnapshot } from '../../../../locks/model/lock.ts';
import { known, unknown } from '../../../../base/domain/known.ts';
import type { Endpoint } from '../../../../base/domain/target.ts';
import type { ReleaseOptions, ReleaseResult } from '../../../../locks/model/release.ts';
import { bytesToText, stringToText } from '../../../../base/domain/text.ts';
import { neverAborted } from '../../../../base/domain/waiting.ts';
import { textToBuffer } from '../../../../base/platform/text-buffer.ts';
import {
  refusedRelease,
  alreadyGone,
  holderChanged,
  leaseChanged,
  noRequestSent,
} from '../../../../locks/release-results.ts';
import type { Command, RedisConnection, RequestOptions, Sender } from '../../client/connection.ts';
import { redirection, unreadable } from '../../client/errors.ts';
import { grantBytes } from './grant.ts';
import { readIdentity, type StoredRecord } from './identity.ts';
import { impossible, noFloor, planFor, type RecordRelease } from './preview.ts';
import { readField } from '../field-locks.ts';
import { RecordReader } from '../reader.ts';
import type { RedisConventions } from '../../conventions/recognize.ts';
import { asArray, asBuffer, asNumber } from '../../client/replies.ts';
import { atomicReleaseCommand } from './release-command.ts';
import { readServerFacts } from '../server-view.ts';
import { withSiblings } from '../siblings.ts';
import { requireGrantRead } from '../unread.ts';
import type { RedisRecord } from '../../conventions/types.ts';
import { infoNumber, readInfo } from '../../client/info.ts';
import { answered, isCommandUnavailable } from '../../client/support.ts';
import { needsTransaction, releaseWithoutScript } from '../scriptless/release.ts';
import { saveRecord, withUndo } from './undo.ts';
import { counterChange, hasNewLease } from '../../../../locks/model/grant-marks.ts';
import { markConditions, marksOf } from './marks.ts';
import { parseToken } from '../../conventions/parts.ts';

export interface ReleaseContext {
  /** The server that stores the lock and receives the write. */
  readonly connection: RedisConnection;
  readonly conventions: RedisConventions;
  /** Reads auxiliary keys that may be on other nodes. Defaults to `connection`. */
  readonly reading?: Reading;
  /** On a Cluster, returns the connection for an ASK redirect. */
  readonly ahead?: (to: Endpoint) => RedisConnection;
}

interface Reading {
  readonly sender: Sender;
  readonly reader: RecordReader;
}

/** @throws {TargetError} when the server cannot be reached: nothing was sent */
export async function releaseLock(
  context: ReleaseContext,
  seen: LockSnapshot,
  how: ReleaseOptions,
  signal: AbortSignal,
): Promise<ReleaseResult> {
  const { connection, conventions } = context;
  const no = impossible(conventions, seen, how);
  if (no !== undefined) return refusedRelease(no.reason, no.remedy);
  if (seen.identity === undefined) throw misrouted('a record without identity');
  const stored = readIdentity(seen.identity.record, conventions);
  if (stored.database !== connection.database) throw misrouted('a snapshot of another database');
  const session = await connection.session(signal);
  const otherSide = await roleProblem(session, stored, signal);
  if (otherSide !== undefined) return otherSide;
  const now = await poll(readingOf(context, session), stored, signal);
  const before = compare(stored, now) ?? compareMarks(stored, now, how);
  if (before !== undefined) return before;
  const plan = planFor(stored, now);
  if (how.fenceFloor !== undefined) {
    const { reason, remedy } = noFloor(plan.release);
    return refusedRelease(reason, remedy);
  }
  const saved = how.hold === undefined ? await saveRecord(session, plan, signal) : undefined;
  if (signal.aborted) throw new Interrupted();
  try {
    return withUndo(await write(context, session, plan, how), plan, saved);
  } catch (error) {
    return await afterError(context, stored, error);
  }
}

/** Uses the script, or an equivalent if the server rejects EVAL without running it. */
async function write(
  context: ReleaseContext,
  session: Sender,
  plan: RecordRelease,
  how: ReleaseOptions,
): Promise<ReleaseResult> {
  const conclude = async (reply: unknown, by: Sender): Promise<ReleaseResult> => {
    if (reply instanceof Error) throw reply;
    const result = await interpret(context, plan.stored, asArray(reply, 'the release script'));
    if (result.outcome !== 'released') return result;
    const replicas = await confirmations(by);
    return replicas === undefined ? result : { ...result, replicas };
  };
  const request = { signal: neverAborted(), doing: 'write', timeoutMs: how.timeoutMs } as const;
  const conditions = markConditions(plan.stored, how.sameLease === true);
  const command = atomicReleaseCommand(plan, how, conditions);
  const sent = await sendOnce(context, session, command, request);
  if ('outcome' in sent) return sent;
  const { reply, by } = sent;
  if (!isCommandUnavailable(reply)) return conclude(reply, by);
  const mustWatch = await needsTransaction(context.connection, plan, how, request.signal);
  const rules = { hold: how.hold, conditions, mustWatch };
  return context.connection.withDedicatedSession(
    request.signal,
    async (dedicated) =>
      (await roleProblem(dedicated, plan.stored, request.signal)) ??
      conclude(await releaseWithoutScript(dedicated, plan, rules, request), dedicated),
  );
}

/**
 * Sends the write. Only an ASK reply, which means that nothing was executed, causes a resend to the
 * node that has the key.
 */
async function sendOnce(
  { ahead }: ReleaseContext,
  session: Sender,
  command: Command,
  how: RequestOptions,
): Promise<{ readonly reply: unknown; readonly by: Sender } | ReleaseResult> {
  let by = session;
  let [reply] = await by.sendAll([command], how);
  const there = redirection(reply);
  if (ahead !== undefined && there?.kind === 'ask') {
    by = await ahead(there.to).session(how.signal);
    // The stored run ID is that of the node that redirected.
    const otherSide = await roleProblem(by, { runId: undefined }, how.signal);
    if (otherSide !== undefined) return otherSide;
    [, reply] = await by.sendAll([['ASKING'], command], how);
  }
  return { reply, by };
}

const confirmedWithinMs = 500;

/**
 * Counts the replicas that confirmed the release, using WAIT on the connection that wrote it. A
 * replica that did not confirm can still be promoted. Undefined if there are no replicas.
 */
async function confirmations(
  by: Sender,
): Promise<(ReleaseResult & { outcome: 'released' })['replicas']> {
  const how = { signal: neverAborted() };
  try {
    const replicas = infoNumber(await readInfo(by, 'replication', how), 'connected_slaves');
    if (replicas.kind === 'unknown') return replicas;
    const of = replicas.value;
    if (of === 0) return undefined;
    const [reply] = await by.sendAll([['WAIT', of, confirmedWithinMs]], how);
    return answered(reply, 'WAIT', (count) => ({ confirmed: asNumber(count, 'WAIT'), of }));
  } catch (error) {
    // The release itself has succeeded.
    if (!(error instanceof FencepostError)) throw error;
    return unknown(error.message, error.remedy);
  }
}

/** Checks the role and run ID just before a write, on the connection that will carry it. */
export async function roleProblem(
  session: Sender,
  stored: Pick<StoredRecord, 'runId'>,
  signal: AbortSignal,
): Promise<ReleaseResult | undefined> {
  const facts = await readServerFacts(session, { signal });
  if (facts.role.kind === 'known' && facts.role.value === 'replica') {
    return refusedRelease(
      'the server has become a replica: nothing was sent to it',
      'run the command again on the primary',
    );
  }
  const runId = facts.runId.kind === 'known' ? facts.runId.value : undefined;
  if (stored.runId !== undefined && runId !== undefined && stored.runId !== runId) {
    return refusedRelease(
      'the server was restarted or replaced after the lock was inspected',
      'run the command again',
    );
  }
  return undefined;
}

function readingOf({ reading, connection }: ReleaseContext, sender: Sender = connection): Reading {
  return reading ?? { sender, reader: new RecordReader(sender) };
}

/** Rereads the record and its siblings, because the head of a queue may have changed. */
async function poll(
  { sender, reader }: Reading,
  stored: StoredRecord,
  signal: AbortSignal,
): Promise<RedisRecord> {
  const { key, field } = stored.record;
  const { convention } = stored;
  if (field !== undefined) return readField(sender, key, field, { signal });
  const page = await reader.keys([key], { signal });
  const [record] = page.records;
  if (record === undefined) throw unreadable(key);
  const [complete] = await withSiblings(sender, reader, [{ record, convention }], { signal });
  return requireGrantRead(complete ?? record, convention);
}

/** Returns undefined if the grant is unchanged. */
function compare(stored: StoredRecord, now: RedisRecord): ReleaseResult | undefined {
  const { convention, holder } = stored;
  const grant = grantBytes(now, convention, holder);
  // Unless holders have separate parts, an existing record without the grant has changed hands.
  const partRemoved = convention.grantOf !== undefined && convention.types.includes(now.type);
  if (grant === undefined && (now.type === 'none' || partRemoved))
    return alreadyGone(noRequestSent);
  if (grant === grantBytes(stored.record, convention, holder)) return undefined;
  return holderChanged(describe(stored, now), noRequestSent);
}

function compareMarks(
  stored: StoredRecord,
  now: RedisRecord,
  { sameLease }: ReleaseOptions,
): ReleaseResult | undefined {
  const marks = marksOf({ ...stored, record: now }, Date.now());
  const counter = counterChange(stored.marks, marks);
  if (counter !== undefined) return holderChanged(counter, noRequestSent);
  const isOther = sameLease === true && hasNewLease(stored.marks, marks);
  return isOther ? leaseChanged(noRequestSent) : undefined;
}

function describe(stored: StoredRecord, now: RedisRecord): string {
  const before = content(stored.record);
  return now.type === 'none' ? `${before} → gone since` : `${before} → ${content(now)}`;
}

function content(record: RedisRecord): string {
  if (record.value !== undefined) return record.value;
  if (record.fields === undefined) return `a ${record.type}`;
  if (record.fields.size > 10) return `a hash of ${record.tooBig ?? record.fields.size} fields`;
  return [...record.fields].map(([name, value]) => `${name}=${value}`).join(' ');
}

async function interpret(
  context: ReleaseContext,
  stored: StoredRecord,
  answer: readonly unknown[],
): Promise<ReleaseResult> {
  const words = answer.map((one) => String(one));
  const [outcome, second = '', third = '', fourth = ''] = words;
  const reply = stringToText(words.join(' '));
  if (outcome === 'gone' || outcome === 'changed')
    return notDeleted(context, stored, outcome, reply);
  if (outcome === 'other-lease') return leaseChanged(reply);
  if (outcome === 'other-token') return holderChanged('its fencing token has changed', reply);
  if (outcome === 'refused') {
    return { ...refusedRelease(stringToText(second)), reply, fenceRaisedTo: parseToken(third) };
  }
  if (outcome !== 'released') throw misrouted(`the answer ${reply}`);
  const woken = asNumber(answer[2], 'the release script');
  return {
    outcome: 'released',
    woken:
      woken < 0
        ? unknown(`Redis refused the notification to waiters: ${stringToText(fourth)}`)
        : known(woken),
    reply,
    fenceRaisedTo: parseToken(second),
  };
}

async function notDeleted(
  context: ReleaseContext,
  stored: StoredRecord,
  outcome: 'gone' | 'changed',
  reply: string,
): Promise<ReleaseResult> {
  const gone = alreadyGone(reply);
  if (outcome === 'gone' && stored.convention.grantOf === undefined) return gone;
  // The script stops at the first missing entry. The holder may have others.
  const now = await poll(readingOf(context), stored, neverAborted());
  if (outcome === 'gone' && compare(stored, now)?.outcome === 'already-gone') return gone;
  return holderChanged(describe(stored, now), reply);
}

/** Handles a failed write. If it may have been applied, rereads the lock to find the outcome. */
async function afterError(
  context: ReleaseContext,
  stored: StoredRecord,
  error: unknown,
): Promise<ReleaseResult> {
  if (!(error instanceof FencepostError)) throw error;
  if (context.ahead !== undefined && redirection(error) !== undefined) {
    return refusedRelease(
      "the lock's hash slot has moved to another cluster node; nothing was deleted",
      'run the command again',
    );
  }
  if (error.definite) {
    return refusedRelease(error.message, error.remedy, error.message);
  }
  const base = { outcome: 'unknown', reply: error.message, fenceRaisedTo: undefined } as const;
  try {
    const now = await poll(readingOf(context), stored, neverAborted());
    const ours = await ownEntry(readingOf(context).sender, stored, now);
    if (ours) {
      return {
        outcome: 'released',
        woken: unknown(
          'the lock was released, but the reply with the number of notified waiters was lost',
        ),
        reply: `${error.message}; the lock's history confirms the forced release`,
        fenceRaisedTo: undefined,
      };
    }
    return { ...base, reason: `the reply was lost; ${lostReason(stored, now)}` };
  } catch (second) {
    const why = second instanceof Error ? second.message : 'the follow-up read failed';
    return { ...base, reason: `the reply was lost, and the lock could not be read again: ${why}` };
  }
}

function lostReason(stored: StoredRecord, now: RedisRecord): string {
  const same = compare(stored, now);
  if (same === undefined) {
    return 'the record still exists, but the release request may still reach the server: check again shortly';
  }
  return same.outcome === 'already-gone'
    ? 'the record is gone, but it is unknown whether this release deleted it'
    : `the lock has a new grant (${describe(stored, now)}); this release may or may not have ended the old one`;
}

/** Whether the history stream has a forced release of exactly this grant. */
async function ownEntry(sender: Sender, stored: StoredRecord, now: RedisRecord): Promise<boolean> {
  const { release } = planFor(stored, stored.record);
  const { history } = release;
  if (history === undefined || compare(stored, now) === undefined) return false;
  const reply = await sender.send(['XREVRANGE', textToBuffer(history.key), '+', '-', 'COUNT', 20], {
    signal: neverAborted(),
  });
  const wanted = history.released.flat().flatMap((word) => ('text' in word ? [word.text] : []));
  return asArray(reply, 'XREVRANGE').some((entry) => {
    const flat = asArray(asArray(entry, 'XREVRANGE')[1], 'XREVRANGE');
    const texts = flat.map((one) => bytesToText(asBuffer(one, 'XREVRANGE')));
    return (
      texts.includes(stringToText(fencedEntryTypes.forceRelease)) &&
      wanted.every((word) => texts.includes(word))
    );
  });
}

export function misrouted(what: string): InternalError {
  return new InternalError(`the release of a Redis lock was given ${what}`, { code: 'internal' });
}
