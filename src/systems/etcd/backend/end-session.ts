/**
 * Revokes the owner's lease after a release. A revocation cannot be conditional, so the session may
 * attach another lock after the last read. A watch from the release revision shows which keys were
 * deleted, and whether any was newer than the release.
 */
import { FencepostError } from '../../../base/domain/errors.ts';
import { known, unknown, type Known } from '../../../base/domain/known.ts';
import type { EndedSession, ReleaseResult } from '../../../locks/model/release.ts';
import { bytesToText, type Text } from '../../../base/domain/text.ts';
import { neverAborted } from '../../../base/domain/waiting.ts';
import type { EtcdConnection } from '../client/connection.ts';
import { openWatch, readUntil, type KeyEvent, type Watch } from '../client/watch.ts';
import { leaseHex } from '../conventions/queue.ts';
import type { StoredGrant } from './identity.ts';
import { everyKey, type KeyRange, queueRange } from '../client/key-range.ts';
import { endLease } from '../lock-reader.ts';
import { readKey } from './range.ts';

export interface ReleasedGrant {
  readonly grant: StoredGrant;
  readonly released: ReleaseResult;
  /** The revision of the release transaction. */
  readonly revision: bigint;
  readonly timeoutMs: number;
}

interface Fallen {
  readonly key: Text;
  /**
   * Whether the key was created after the release, so the operator never saw it. Undefined if
   * unknown.
   */
  readonly newer: boolean | undefined;
}

/**
 * @returns `released`, `foreign-removed`, or `unknown` if the keys deleted with the lease could not
 * all be determined. Each includes the state of the session.
 */
export async function endSession(
  connection: EtcdConnection,
  of: ReleasedGrant,
): Promise<ReleaseResult> {
  const { released } = of;
  const { reply, fenceRaisedTo } = released;
  const watching = await watchAfter(connection, of);
  if (watching === undefined) {
    const text =
      'the lease was not revoked, because this account cannot list the other keys that revoking it would delete';
    return { ...released, session: { ended: known(false), text } };
  }
  const { watch, gap } = watching;
  const revoked = await revoke(connection, of);
  const { ended } = revoked;
  try {
    const fallen = await readFallen(connection, watch, of);
    const fell = fallen.length === 0 ? 'nothing else' : fallen.map(({ key }) => key).join(', ');
    const session = { ended, text: `${revoked.words}; this also deleted ${fell}` };
    const removed = fallen.filter((one) => one.newer === true).map(({ key }) => key);
    if (removed.length > 0)
      return { reply, fenceRaisedTo, outcome: 'foreign-removed', removed, session };
    const untold = fallen.filter((one) => one.newer === undefined).map(({ key }) => key);
    const gaps = [
      ...(gap === undefined ? [] : [gap]),
      ...(untold.length === 0 ? [] : [`the lease of ${untold.join(', ')} is unknown`]),
    ];
    return gaps.length === 0
      ? { ...released, session }
      : unsure(released, session, gaps.join('; '));
  } catch (error) {
    if (!(error instanceof FencepostError)) throw error;
    const session = { ended, text: revoked.words };
    return unsure(
      released,
      session,
      `the keys deleted with the lease could not be read: ${error.message}`,
    );
  } finally {
    watch.close();
  }
}

function unsure(released: ReleaseResult, session: EndedSession, gap: string): ReleaseResult {
  const reason = `the lock was released, but ${gap}`;
  const { reply, fenceRaisedTo } = released;
  return { reply, fenceRaisedTo, outcome: 'unknown', reason, session };
}

async function readFallen(
  connection: EtcdConnection,
  watch: Watch,
  of: ReleasedGrant,
): Promise<readonly Fallen[]> {
  const { revision } = await readKey(connection, of.grant.key, neverAborted());
  const fallen: Fallen[] = [];
  await readUntil(watch, revision, (events) => {
    fallen.push(...events.flatMap((event) => toFallen(event, of)));
  });
  return fallen;
}

/** Watches all keys if permitted. Otherwise watches the lock's prefix and reports the gap. */
async function watchAfter(
  connection: EtcdConnection,
  of: ReleasedGrant,
): Promise<{ readonly watch: Watch; readonly gap: string | undefined } | undefined> {
  const all = await tryWatch(connection, everyKey, of);
  if (all !== undefined) return { watch: all, gap: undefined };
  const beside = queueRange(of.grant.name);
  const some = await tryWatch(connection, beside, of);
  return some && { watch: some, gap: `only keys under ${of.grant.name}/ could be watched` };
}

async function tryWatch(
  connection: EtcdConnection,
  range: KeyRange,
  { revision, timeoutMs }: ReleasedGrant,
): Promise<Watch | undefined> {
  const request = { ...range, startRevision: revision + 1n, previous: true };
  const watch = await openWatch(connection, request, neverAborted());
  try {
    // The watch must be confirmed before anything is revoked.
    if ((await watch.next(timeoutMs))?.kind === 'created') return watch;
  } catch (error) {
    if (!(error instanceof FencepostError)) throw error;
    // The caller tries a narrower watch, or skips the revocation.
  }
  watch.close();
  return undefined;
}

async function revoke(
  connection: EtcdConnection,
  { grant, timeoutMs }: ReleasedGrant,
): Promise<{ readonly ended: Known<boolean>; readonly words: string }> {
  const name = `lease ${leaseHex(grant.lease)}`;
  const error = await endLease(connection, grant.lease, timeoutMs);
  if (error === undefined) return { ended: known(true), words: `${name} was revoked` };
  if (error.code === 'lease-not-found') {
    return { ended: known(true), words: `${name} had already ended` };
  }
  return error.definite
    ? { ended: known(false), words: `${name} was not revoked: ${error.message}` }
    : {
        ended: unknown('the reply was lost'),
        words: `whether ${name} was revoked is unknown: ${error.message}`,
      };
}

/** If the previous value was compacted, a delete event does not include the lease. */
function toFallen(event: KeyEvent, { grant, revision }: ReleasedGrant): readonly Fallen[] {
  const { prev_kv: before } = event;
  if (event.type !== 'Delete') return [];
  const key = bytesToText(event.kv.key);
  if (before === null) return [{ key, newer: undefined }];
  if (BigInt(before.lease) !== grant.lease) return [];
  return [{ key, newer: BigInt(before.create_revision) > revision }];
}
