/**
 * Executes a release: rereads the lock, then sends one transaction. It deletes the key (or replaces
 * it, for a hold) only if the create revision, mod revision and lease are unchanged. The
 * transaction is never resent after a lost reply.
 */
import type { ITxnRequest, ITxnResponse } from 'etcd3';
import { FencepostError, Interrupted, expectedError } from '../../../base/domain/errors.ts';
import { unknown } from '../../../base/domain/known.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { ReleaseOptions, ReleaseResult } from '../../../locks/model/release.ts';
import { neverAborted } from '../../../base/domain/waiting.ts';
import { textToBuffer } from '../../../base/platform/text-buffer.ts';
import {
  refusedRelease,
  unknownRelease,
  alreadyGone,
  holderChanged,
} from '../../../locks/release-results.ts';
import type { EtcdConnection } from '../client/connection.ts';
import { leaseHex } from '../conventions/queue.ts';
import { endSession } from './end-session.ts';
import { planFloor, type FloorStep } from './fence-floor.ts';
import { isGrant, readIdentity, type StoredGrant } from './identity.ts';
import { impossible } from './preview.ts';
import { toKey, grantCall } from '../client/reads.ts';
import { readKey } from './range.ts';
import type { EtcdContext } from './context.ts';
import type { EtcdKey } from '../conventions/types.ts';
import { endLease } from '../lock-reader.ts';
import { savedKeyOf } from './undo.ts';

/** @throws {TargetError} when the cluster cannot be read: nothing was sent */
export async function releaseLock(
  { connection, conventions }: EtcdContext,
  seen: LockSnapshot,
  how: ReleaseOptions,
  signal: AbortSignal,
): Promise<ReleaseResult> {
  const no = impossible(conventions, seen, how);
  if (no !== undefined) return refusedRelease(no.reason, no.remedy);
  if (seen.identity === undefined) return refusedRelease('there is no key to release');
  const grant = readIdentity(seen.identity.record);
  const early = await recheckGrant(connection, grant, signal);
  if (early !== undefined) return early;
  const floor = how.fenceFloor && (await planFloor(connection, grant, how.fenceFloor, signal));
  if (floor !== undefined && 'can' in floor) return refusedRelease(floor.reason, floor.remedy);
  if (signal.aborted) throw new Interrupted();
  const step: Step = { grant, floor, timeoutMs: how.timeoutMs };
  if (how.hold !== undefined) return replace(connection, step, how.hold);
  const result = await transact(connection, step, deletion(grant));
  if (!('revision' in result)) return result;
  const released: ReleaseResult = {
    outcome: 'released',
    woken: unknown('etcd notifies waiters itself, and does not report how many'),
    reply: `transaction succeeded at revision ${result.revision}${floorWords(step)}`,
    fenceRaisedTo: floor?.raisedTo,
    undo: savedKeyOf(grant, result.reply),
  };
  return how.endSession === true
    ? endSession(connection, {
        grant,
        released,
        revision: result.revision,
        timeoutMs: how.timeoutMs,
      })
    : released;
}

/** Returns undefined if the grant and the cluster are unchanged. */
async function recheckGrant(
  connection: EtcdConnection,
  grant: StoredGrant,
  signal: AbortSignal,
): Promise<ReleaseResult | undefined> {
  const { clusterId, key } = await readKey(connection, grant.key, signal);
  if (clusterId === grant.clusterId) return compare(grant, key, 'nothing was sent');
  return refusedRelease(
    `the cluster ID is now ${clusterId}, but the plan was made for ${grant.clusterId}`,
    'run the command again',
  );
}

type Success = NonNullable<ITxnRequest['success']>;

/** The parameters of one release. */
interface Step {
  readonly grant: StoredGrant;
  readonly floor: FloorStep | undefined;
  readonly timeoutMs: number;
}

function floorWords({ floor }: Step): string {
  return floor === undefined ? '' : `; ${floor.words}`;
}

function deletion(grant: StoredGrant): Success {
  return [{ request_delete_range: { key: textToBuffer(grant.key), prev_kv: grant.lease === 0n } }];
}

/** Sends the transaction once. Returns its revision if it was applied. */
async function transact(
  connection: EtcdConnection,
  step: Step,
  success: Success,
): Promise<ReleaseResult | { readonly revision: bigint; readonly reply: ITxnResponse }> {
  const { timeoutMs } = step;
  let reply: ITxnResponse;
  try {
    reply = await connection.write(
      (api, options) => api.kv.txn(toRequest(step, success), options),
      {
        signal: neverAborted(),
        timeoutMs,
      },
    );
  } catch (error) {
    return afterError(connection, step.grant, error);
  }
  return reply.succeeded
    ? { revision: BigInt(reply.header.revision), reply }
    : notApplied(step, reply);
}

function toRequest({ grant, floor }: Step, success: Success): ITxnRequest {
  const key = textToBuffer(grant.key);
  return {
    compare: [
      { key, target: 'Create', result: 'Equal', create_revision: String(grant.createRevision) },
      { key, target: 'Mod', result: 'Equal', mod_revision: String(grant.modRevision) },
      { key, target: 'Lease', result: 'Equal', lease: String(grant.lease) },
      ...(floor?.compare ?? []),
    ],
    success: [...success, ...(floor?.success ?? [])],
    failure: [{ request_range: { key } }],
  };
}

/** Explains a failed comparison: the key or the floor has changed. */
function notApplied({ grant, floor }: Step, { header, responses }: ITxnResponse): ReleaseResult {
  const words = `the transaction found the key changed, and deleted nothing at revision ${header.revision}`;
  const [now] = responses[0]?.response_range.kvs ?? [];
  const changed = compare(grant, now && toKey(now), words);
  if (changed !== undefined) return changed;
  if (floor?.raisedTo === undefined)
    return unknownRelease("the server's reply is inconsistent", words);
  const moved = `another client changed the minimum fencing token in ${floor.record} during the release`;
  return refusedRelease(moved, 'run the command again', words);
}

/** Overwrites the owner's key with the operator's hold, which keeps the create revision. */
async function replace(
  connection: EtcdConnection,
  step: Step,
  hold: NonNullable<ReleaseOptions['hold']>,
): Promise<ReleaseResult> {
  const { grant, timeoutMs } = step;
  const how = { signal: neverAborted(), timeoutMs };
  const granted = await connection.write(grantCall(hold.ttlMs), how).catch(expectedError);
  if (granted instanceof FencepostError) {
    // If the lease was granted anyway, it has no keys and will expire.
    return refusedRelease(`cannot create a lease for --hold: ${granted.message}`, granted.hint);
  }
  const { lease } = granted;
  const value = textToBuffer(hold.owner);
  const put: Success = [
    { request_put: { key: textToBuffer(grant.key), value, lease: String(lease) } },
  ];
  const result = await transact(connection, step, put);
  const held = 'revision' in result || (await holdsKey(connection, grant, result, lease));
  if (held) {
    return {
      outcome: 'released',
      woken: unknown('waiters are not notified, because --hold took over the lock'),
      reply: `held under lease ${leaseHex(lease)}${'revision' in result ? ` since revision ${result.revision}` : ', seen after the reply was lost'}${floorWords(step)}`,
      fenceRaisedTo: step.floor?.raisedTo,
    };
  }
  // If this fails, the lease has no keys and will expire.
  if (result.outcome !== 'unknown') await endLease(connection, lease, timeoutMs);
  return result;
}

/** After a lost reply: a key on the operator's own new lease proves that the transaction succeeded. */
async function holdsKey(
  connection: EtcdConnection,
  grant: StoredGrant,
  result: ReleaseResult,
  lease: bigint,
): Promise<boolean> {
  if (result.outcome !== 'unknown') return false;
  try {
    return (await readKey(connection, grant.key, neverAborted())).key?.lease === lease;
  } catch (error) {
    // The outcome stays unknown, and already has a reason.
    if (error instanceof FencepostError) return false;
    throw error;
  }
}

/** Returns undefined if the grant is unchanged. */
function compare(
  grant: StoredGrant,
  now: EtcdKey | undefined,
  reply: string,
): ReleaseResult | undefined {
  if (now === undefined) return alreadyGone(reply);
  if (isGrant(grant, now)) return undefined;
  return holderChanged(`${describe(grant)} → ${describe(now)}`, reply);
}

function describe(
  key: Pick<EtcdKey, 'createRevision' | 'modRevision' | 'lease'> & { readonly value?: string },
): string {
  const value = key.value === undefined || key.value === '' ? '' : `${key.value}, `;
  const lease = key.lease === 0n ? 'no lease' : `lease ${leaseHex(key.lease)}`;
  return `${value}created ${key.createRevision}, changed ${key.modRevision}, ${lease}`;
}

/** Handles a failed write. If it may have been applied, describes the key from a quorum read. */
async function afterError(
  connection: EtcdConnection,
  grant: StoredGrant,
  error: unknown,
): Promise<ReleaseResult> {
  if (!(error instanceof FencepostError)) throw error;
  if (error.definite) return refusedRelease(error.message, error.hint, error.message);
  try {
    const now = await readKey(connection, grant.key, neverAborted());
    return unknownRelease(`the reply was lost; ${lostReason(grant, now.key)}`, error.message);
  } catch (second) {
    const why = second instanceof Error ? second.message : 'the follow-up read failed';
    return unknownRelease(
      `the reply was lost, and the key could not be read again: ${why}`,
      error.message,
    );
  }
}

function lostReason(grant: StoredGrant, now: EtcdKey | undefined): string {
  if (now === undefined)
    return 'the key is gone, but it is unknown whether this release deleted it';
  return isGrant(grant, now)
    ? 'the key still exists, but the release request may still reach the server: check again shortly'
    : `the lock has a new grant (${describe(now)}); this release may or may not have ended the old one`;
}
