/** Previews a release from the snapshot, without any requests. */
import type { Waiter } from '../../../locks/model/holder.ts';
import { known, unknown, valueOf, type Known } from '../../../base/domain/known.ts';
import { unrecognized, type LockSnapshot } from '../../../locks/model/lock.ts';
import type { Ability } from '../../../locks/model/server-info.ts';
import type {
  FloorPreview,
  PreviewOptions,
  ReleasedRecord,
  ReleasePreview,
} from '../../../locks/model/release.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import { type Obstacle, unrecognizedFormat } from '../../../locks/ability.ts';
import { firstWaiter, releasePreview } from '../../../locks/release-preview.ts';
import { readIdentity, type NodeIdentity } from './identity.ts';
import type { ZooKeeperConventions } from './recognize.ts';
import { siblingNoteOf } from './siblings.ts';
import { blockingKeyNote } from '../../../locks/model/effect.ts';
import { shellQuote } from '../../../base/platform/terminal/escape.ts';

/** A hold must replace the record atomically, but a new node joins the end of the queue. */
export const noHold = {
  can: false,
  reason:
    'ZooKeeper does not support --hold, because an ephemeral node cannot be transferred to another session',
  remedy: 'remove --hold; if no waiter may proceed, stop the waiters first',
} as const satisfies Ability;

export const noEndSession = {
  can: false,
  reason: 'fencepost cannot end the holder’s session without the session password',
  remedy: 'remove --end-session; stop the owner’s process to end its session',
} as const satisfies Ability;

/** The delete is a single request, so no other node can be written in the same step. */
export const noFloor = {
  can: false,
  reason: 'on ZooKeeper, the minimum fencing token cannot be raised atomically with the release',
  remedy: 'remove --fence-floor, and raise the minimum token in the protected resource yourself',
} as const satisfies FloorPreview;

/** Why the lock cannot be released, or undefined if it can. */
export function impossible(
  conventions: ZooKeeperConventions,
  seen: LockSnapshot,
  how: PreviewOptions,
): Obstacle | undefined {
  const blocked = seen.notes.find(({ code }) => code === blockingKeyNote);
  if (blocked !== undefined) {
    return {
      reason: `no contender holds the lock: ${blocked.text}`,
      remedy: 'move or delete that node or, if another library holds it, pass its --convention',
    };
  }
  if (seen.identity === undefined) {
    const isRecognized = seen.recognition.convention !== unrecognized;
    return isRecognized
      ? { reason: 'the lock is free: there is no node to release' }
      : unrecognizedFormat;
  }
  if (how.hold !== undefined) return noHold;
  if (how.endSession === true) return noEndSession;
  const grant = readIdentity(seen.identity);
  if (grant.role === 'waiter') {
    return {
      reason: 'this node is a waiter, not the holder',
      remedy: `inspect the lock itself: fencepost show ${shellQuote(seen.ref.name)}`,
    };
  }
  const { forbidden } = conventions.byId(grant.convention);
  return forbidden === undefined ? undefined : { reason: forbidden };
}

export function previewRelease(
  conventions: ZooKeeperConventions,
  seen: LockSnapshot,
  how: PreviewOptions,
): ReleasePreview {
  const grant = seen.identity && readIdentity(seen.identity);
  const convention = grant && conventions.byId(grant.convention);
  return releasePreview(impossible(conventions, seen, how), {
    deletes: grant === undefined ? [] : [releasedRecord(grant, convention?.freedBy)],
    ...handover(seen, grant),
    ...(how.fenceFloor === undefined ? {} : { fenceFloor: noFloor }),
    atomicity: atomicity(grant, convention?.freedBy),
    alsoFalls: how.endSession === true ? fallsWithSession(seen) : known([]),
    warnings: [...(convention?.warnings ?? []), ...warnings(seen, grant)],
    routineWarnings: grant === undefined ? [] : routineWarnings(grant),
  });
}

const uniqueStep =
  'the delete atomically checks the data version, and a name with a GUID is never reused';
const guardedStep =
  'one transaction deletes the node, and fails if its data version changed or its parent has a new child';
const freeingStep = 'the write compares the data version and confirms the czxid';

export const changeBeforeDelete =
  'a waiter that watches the node is notified of a data change, not of the deletion';

const reusableNameWarnings: readonly string[] = [
  'this node name can be reused, so a transaction cancels the release if the node was replaced; it uses up to 9 of the parent’s sequence numbers',
  `without READ and CREATE on the parent, or if siblings are created continuously, the release is refused; with an override of account-may-release, it writes the node first: ${changeBeforeDelete}; a new owner that takes the name at that moment keeps its node, but its data may be overwritten; the result reports this`,
];

function atomicity(grant: NodeIdentity | undefined, freedBy: Text | undefined): string {
  if (freedBy !== undefined) return freeingStep;
  return grant?.uniqueName === true ? uniqueStep : guardedStep;
}

function releasedRecord(grant: NodeIdentity, freedBy: Text | undefined): ReleasedRecord {
  const record = { record: stringToText(grant.path), condition: conditionOf(grant) };
  return freedBy === undefined ? record : { ...record, writes: freedBy };
}

function conditionOf(grant: NodeIdentity): string {
  const parts = [`its czxid is still ${grant.czxid}`];
  if (grant.parentCzxid !== undefined)
    parts.push(`its parent’s czxid is still ${grant.parentCzxid}`);
  if (grant.version !== undefined) parts.push(`its data version is still ${grant.version}`);
  return parts.join(', ');
}

function otherHolders(seen: LockSnapshot, grant: NodeIdentity | undefined): readonly Text[] {
  const holders = valueOf(seen.holders) ?? [];
  return holders.flatMap(({ record }) =>
    record === undefined || grant === undefined || stringToText(grant.path).endsWith(`/${record}`)
      ? []
      : [record],
  );
}

function handover(
  seen: LockSnapshot,
  grant: NodeIdentity | undefined,
): Pick<ReleasePreview, 'next' | 'effects'> {
  const text = siblingNoteOf(seen)?.text;
  if (text === undefined) return { next: nextHolder(seen, grant) };
  return {
    next: unknown(text),
    effects: [{ kind: 'still-blocked', object: seen.ref.name, text, isReversible: true }],
  };
}

function nextHolder(seen: LockSnapshot, grant: NodeIdentity | undefined): Known<Waiter | 'nobody'> {
  const others = otherHolders(seen, grant);
  if (others.length > 0 && seen.mode === 'shared') return known('nobody');
  return firstWaiter(seen.waiters);
}

/** The session's other ephemeral nodes. */
function fallsWithSession({ lease }: LockSnapshot): Known<readonly Text[]> {
  if (lease.kind !== 'session') return unknown('the znode belongs to no session');
  return (
    lease.shared ?? unknown('the session’s other znodes were not read; `fencepost show` lists them')
  );
}

function warnings(seen: LockSnapshot, grant: NodeIdentity | undefined): readonly string[] {
  if (grant === undefined) return [];
  const found = [...routineWarnings(grant)];
  const others = otherHolders(seen, grant);
  if (others.length > 0) {
    found.push(`other holders stay (${others.length}): ${others.slice(0, 3).join(', ')}`);
  }

  return [...found, ...strandedWarnings(seen)];
}

/** A waiter without a watch stays blocked after the release. */
function strandedWarnings({ waiters }: LockSnapshot): readonly string[] {
  if (waiters.kind !== 'exact') return [];
  const [first, ...others] = waiters.list.filter(
    ({ watches }) => watches !== undefined && valueOf(watches) === 'nothing',
  );
  if (first === undefined) return [];
  const more = others.length === 0 ? '' : `; other waiters without a watch: ${others.length}`;
  return [
    first.position === 1
      ? `the next waiter, ${first.record}, has no watch, so it will not be notified that it holds the lock${more}`
      : `${first.record} has no watch, so it will not be notified of its turn${more}`,
  ];
}

function routineWarnings(grant: NodeIdentity): readonly string[] {
  return [
    'the next holder gets a larger fencing token (czxid); the protected resource must reject the old one',
    grant.ephemeralOwner === 0n
      ? 'the holder is not notified, and its node has no session'
      : 'the holder is not notified: its session remains open, and the holder may keep working',
    ...(grant.uniqueName ? [] : reusableNameWarnings),
  ];
}
