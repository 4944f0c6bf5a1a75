/** Previews a release from the snapshot, without querying the server. */
import { known, unknown, valueOf, type Known } from '../../../base/domain/known.ts';
import { blockingKeyNote } from '../../../locks/model/effect.ts';
import type { LockSnapshot } from '../../../locks/model/lock.ts';
import type { PreviewOptions, ReleasePreview } from '../../../locks/model/release.ts';
import type { Text } from '../../../base/domain/text.ts';
import { type Obstacle, unrecognizedFormat } from '../../../locks/ability.ts';
import { firstWaiter, releasePreview } from '../../../locks/release-preview.ts';
import { leaseHex } from '../conventions/queue.ts';
import { previewFloor } from './fence-floor.ts';
import { readIdentity, type StoredGrant } from './identity.ts';
import { keyBeforeWaitersNote } from './other-keys.ts';
import type { EtcdConventions } from './recognize.ts';

/** Returns the reason if a release is impossible. */
export function impossible(
  conventions: EtcdConventions,
  seen: LockSnapshot,
  how: PreviewOptions,
): Obstacle | undefined {
  if (seen.identity === undefined) return withoutHolder(seen);
  const grant = readIdentity(seen.identity.record);
  const { forbidden } = conventions.byId(grant.convention);
  if (forbidden !== undefined) return { reason: forbidden };
  if (how.endSession === true && grant.lease === 0n) {
    return { reason: 'the key has no lease, so there is no session to end' };
  }
  if (how.endSession === true && how.hold !== undefined) {
    return {
      reason: '--hold moves the key to a new lease, so it cannot be combined with --end-session',
      remedy: 'remove --hold or --end-session',
    };
  }
  return undefined;
}

function withoutHolder({ state, notes }: LockSnapshot): Obstacle {
  if (state !== 'free' && state !== 'orphan-waiters') return unrecognizedFormat;
  const blocked = notes.find(({ code }) => code === blockingKeyNote);
  if (blocked === undefined) return { reason: 'the lock is free: there is no key to release' };
  return {
    reason: `no client holds the lock: ${blocked.text}`,
    remedy: 'move that key out of the prefix or, if it belongs to another lock, release that lock',
  };
}

function handover(
  { ref, notes, waiters }: LockSnapshot,
  { hold }: PreviewOptions,
): Pick<ReleasePreview, 'next' | 'effects'> {
  if (hold !== undefined) return { next: known('nobody') };
  const text = notes.find(
    ({ code }) => code === keyBeforeWaitersNote || code === blockingKeyNote,
  )?.text;
  if (text === undefined) return { next: firstWaiter(waiters) };
  return {
    next: unknown(text),
    effects: [{ kind: 'still-blocked', object: ref.name, text, isReversible: true }],
  };
}

export function previewRelease(
  conventions: EtcdConventions,
  seen: LockSnapshot,
  how: PreviewOptions,
): ReleasePreview {
  const grant = seen.identity && readIdentity(seen.identity.record);
  return releasePreview(impossible(conventions, seen, how), {
    deletes: grant === undefined ? [] : [{ record: grant.key, condition: conditionOf(grant) }],
    undo: grant?.lease === 0n ? { can: true } : { can: false, reason: 'the key has a lease' },
    ...handover(seen, how),
    ...(grant &&
      how.fenceFloor !== undefined && { fenceFloor: previewFloor(grant, how.fenceFloor) }),
    atomicity:
      'one transaction releases the key only if its revisions and lease are unchanged; it is never retried',
    ...(grant && how.endSession === true && { afterwards: revocation(seen, grant) }),
    alsoFalls: how.endSession === true ? fallsWithLease(seen) : known([]),
    warnings: [...warnings(seen, grant, how), ...conventionWarnings(conventions, grant)],
    routineWarnings: how.hold === undefined ? warnings(seen, grant, how) : [],
  });
}

function conventionWarnings(conventions: EtcdConventions, grant?: StoredGrant): readonly string[] {
  return grant === undefined ? [] : (conventions.byId(grant.convention).warnings ?? []);
}

function conditionOf(grant: StoredGrant): string {
  const { createRevision: created, modRevision: changed } = grant;
  const since = changed === created ? 'unchanged since' : `last changed at ${changed}`;
  const lease = grant.lease === 0n ? 'without a lease' : `on lease ${leaseHex(grant.lease)}`;
  return `it is still the key created at revision ${created}, ${since}, ${lease}`;
}

/** The other keys on the lease. The transaction deletes the lock's own key. */
function fallsWithLease({ lease }: LockSnapshot): Known<readonly Text[]> {
  if (lease.kind !== 'ttl') return unknown('the keys of this lease could not be read');
  return (
    lease.shared ?? unknown('the lease’s other keys were not read; `fencepost show` lists them')
  );
}

function revocation(seen: LockSnapshot, grant: StoredGrant): string {
  const falls = valueOf(fallsWithLease(seen)) ?? [];
  const now = falls.length === 0 ? '' : `, at present ${falls.join(', ')}`;
  return `revoke lease ${leaseHex(grant.lease)} in a separate, unconditional step, which deletes all its keys${now}`;
}

function warnings(
  seen: LockSnapshot,
  grant: StoredGrant | undefined,
  how: PreviewOptions,
): readonly string[] {
  if (grant === undefined) return [];
  if (how.hold === undefined) return how.endSession === true ? [] : [untoldWarning(seen, grant)];
  return [
    `the fencing token stays ${grant.createRevision} during --hold, because the key keeps its create revision`,
    "--hold reuses the old holder's key, so an unlock by the old holder would end your hold",
    grant.lease === 0n
      ? unnotifiedWithoutLease
      : 'the holder is not notified: its lease remains valid, and the holder may keep working',
  ];
}

const unnotifiedWithoutLease = 'the holder is not notified, and has no lease to revoke';

/** Only revoking the lease notifies the holder, but that also deletes its other keys. */
function untoldWarning(seen: LockSnapshot, { lease }: StoredGrant): string {
  if (lease === 0n) return unnotifiedWithoutLease;
  const falls = fallsWithLease(seen);
  const price =
    falls.kind === 'unknown' || falls.value.length > 0 ? ', and deletes its other keys' : '';
  return `the holder is not notified: lease ${leaseHex(lease)} remains valid, and the holder may keep working; --end-session ends that lease${price}`;
}
