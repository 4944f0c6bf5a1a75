/** Previews a release from the snapshot, without querying the server. */
import { known, unknown, valueOf, type Known } from '../../../../base/domain/known.ts';
import {
  repairNoteOf,
  type LockIdentity,
  type LockSnapshot,
} from '../../../../locks/model/lock.ts';
import type { Waiter } from '../../../../locks/model/holder.ts';
import type {
  FloorPreview,
  PreviewOptions,
  ReleasePreview,
} from '../../../../locks/model/release.ts';
import type { Ability } from '../../../../locks/model/server-info.ts';
import { parseText, type Text } from '../../../../base/domain/text.ts';
import { type Obstacle, unrecognizedFormat } from '../../../../locks/ability.ts';
import { releasePreview } from '../../../../locks/release-preview.ts';
import { hasRunOut, parseToken } from '../../conventions/parts.ts';
import { mayReappear } from '../../conventions/string-lock.ts';
import { maskSecrets } from '../../../../locks/owner-secrets.ts';
import { grantOf } from './grant.ts';
import { slotOf } from '../../client/hash-slot.ts';
import { readIdentity, type StoredRecord } from './identity.ts';
import type { RedisConventions } from '../../conventions/recognize.ts';
import { writtenKeys } from './written-keys.ts';
import type { RedisGrant, RedisRecord, RedisRelease } from '../../conventions/types.ts';
import { mayBeMultilock } from '../../conventions/redisson.ts';

/** A convention's release plan for a record. */
export interface RecordRelease {
  readonly stored: StoredRecord;
  readonly grant: RedisGrant | undefined;
  readonly release: RedisRelease;
  /** Highest fencing token that the record and its counter show. */
  readonly floor: bigint | undefined;
}

export function planFor(stored: StoredRecord, record: RedisRecord): RecordRelease {
  const { convention } = stored;
  const decoded = convention.decode(record);
  const release = convention.release(record, decoded, stored.holder);
  return {
    stored: { ...stored, record },
    grant: grantOf(record, convention, stored.holder),
    release,
    floor:
      release.fenceKey === undefined
        ? undefined
        : highestToken(record, release.fenceKey, decoded.fence),
  };
}

function highestToken(record: RedisRecord, fenceKey: Text, fence: LockSnapshot['fence']): bigint {
  const seen = parseToken(record.siblings.get(fenceKey)?.value) ?? 0n;
  return fence.kind === 'token' && fence.token > seen ? fence.token : seen;
}

/** Returns the reason if a release is impossible. */
export function impossible(
  conventions: RedisConventions,
  seen: LockSnapshot,
  how: PreviewOptions,
): Obstacle | undefined {
  const note = repairNoteOf(seen);
  if (note !== undefined)
    return { reason: note.text, remedy: `${note.repair.how}: ${note.repair.command}` };
  return seen.identity === undefined
    ? nothingToRelease(seen)
    : obstacleToGrant(conventions, seen, seen.identity, how);
}

function obstacleToGrant(
  conventions: RedisConventions,
  seen: LockSnapshot,
  identity: LockIdentity,
  how: PreviewOptions,
): Obstacle | undefined {
  const { role, replicaOf } = seen.server;
  if (role.kind === 'known' && role.value === 'replica') {
    const primary = replicaOf?.primary ?? 'its primary';
    return {
      reason: `this is a replica of ${primary}: its data may be out of date, and it refuses writes`,
      remedy: `use the primary: redis://${primary}`,
    };
  }
  const stored = readIdentity(identity.record, conventions);
  const plan = planFor(stored, stored.record);
  const { release } = plan;
  if (release.forbidden !== undefined) return { reason: release.forbidden };
  const apart = seen.server.slot === undefined ? undefined : slotsApart(plan);
  if (apart !== undefined) return apart;
  if (how.hold !== undefined && release.hold.as === 'nothing')
    return { reason: release.hold.reason };
  if (how.endSession === true) {
    return { reason: 'Redis locks have no session to end' };
  }
  return undefined;
}

/** On a Cluster the script writes keys of one slot only. */
function slotsApart({ grant, stored, release }: RecordRelease): Obstacle | undefined {
  const { key } = grant ?? stored.record;
  const apart = writtenKeys(key, release).filter((other) => slotOf(other) !== slotOf(key));
  return apart.length === 0
    ? undefined
    : {
        reason: `${apart.join(', ')} is in another hash slot, so it cannot be updated atomically with the lock`,
        remedy: 'use one hash tag for the lock, its counter and its queue, as in {name}:fence',
      };
}

function nothingToRelease(seen: LockSnapshot): Obstacle {
  if (seen.state === 'free' || seen.state === 'orphan-waiters') {
    return { reason: 'the lock is free: there is no record to release' };
  }
  if (seen.holders.kind !== 'known' && seen.recognition.convention !== 'none') {
    return { reason: `cannot check that the holder is unchanged: ${seen.holders.reason}` };
  }
  const owners = [...new Set((valueOf(seen.holders) ?? []).map(({ owner }) => owner))];
  if (owners.length > 1) {
    const more = owners.length > 10 ? ' (`fencepost show` lists all holders)' : '';
    const problem =
      seen.state === 'split' ? 'owners have copies of the lock' : 'holders share the lock';
    return {
      reason: `${owners.length} ${problem}, but only one can be released at a time`,
      remedy: `choose one: --holder ${owners.slice(0, 10).join(' or ')}${more}`,
    };
  }
  return seen.recognition.convention === 'none'
    ? unrecognizedFormat
    : {
        reason: `the record has no holder when read with the convention ${seen.recognition.convention}`,
      };
}

/** Every release of their convention has these warnings. */
const routine: readonly string[] = [mayReappear, mayBeMultilock];

export function previewRelease(
  conventions: RedisConventions,
  seen: LockSnapshot,
  how: PreviewOptions,
): ReleasePreview {
  const obstacle = impossible(conventions, seen, how);
  const atomicity = 'one script checks that the grant is unchanged and releases it';
  if (seen.identity === undefined)
    return releasePreview(obstacle, { next: known('nobody'), atomicity });
  const stored = readIdentity(seen.identity.record, conventions);
  const plan = planFor(stored, stored.record);
  const { release, floor } = plan;
  const rivals = rivalWarnings(conventions, seen, plan);
  return releasePreview(obstacle, {
    deletes: deletesOf(plan),
    undo: recordUndoAbility(plan),
    wakes: how.hold === undefined ? wakesOf(plan, seen) : [],
    next: how.hold === undefined ? nextHolder(seen) : known('nobody'),
    raisesFence:
      release.fenceKey === undefined || floor === undefined
        ? undefined
        : { from: floor, to: floor + 1n, record: release.fenceKey },
    ...(how.fenceFloor === undefined ? {} : { fenceFloor: noFloor(release) }),
    atomicity,
    warnings: [
      ...release.warnings,
      ...seen.notes.filter(({ code }) => code === 'unsubscribed-waiter').map(({ text }) => text),
      ...rivals,
    ],
    routineWarnings: [...release.warnings.filter((one) => routine.includes(one)), ...rivals],
  });
}

/**
 * Redis has no fence floor: a release raises the counter itself, or there are no fencing tokens.
 */
export function noFloor({ fenceKey }: RedisRelease): FloorPreview & { readonly can: false } {
  return {
    can: false,
    reason:
      fenceKey === undefined
        ? 'this convention has no fencing tokens, so a minimum fencing token cannot be set'
        : `the release already increments the lock's fencing counter, ${fenceKey}, atomically`,
    remedy: 'remove --fence-floor',
  };
}

/** Warns if the lock may belong to another library, whose waiters would not be notified. */
function rivalWarnings(
  conventions: RedisConventions,
  { recognition }: LockSnapshot,
  { stored: { record }, release: { publishInCase = [] } }: RecordRelease,
): readonly string[] {
  return recognition.candidates.flatMap((id) => {
    const rival = conventions.byId(id);
    const { publish, push } = rival.release(record, rival.decode(record));
    if (publish.length + push.length === 0) return [];
    const isTried =
      push.length === 0 &&
      publish.every(({ channel }) => publishInCase.some((one) => one.channel === channel));
    return [
      isTried
        ? `in case this is a ${rival.title}, the release tries to notify its waiters; add --convention ${id} to require that`
        : `if this lock is actually a ${rival.title}, add --convention ${id} so that its waiters are notified`,
    ];
  });
}

/** The key, or one holder's part of it, followed by its auxiliary keys. */
function deletesOf({ grant, stored, release }: RecordRelease): ReleasePreview['deletes'] {
  if (grant === undefined) return [];
  const { key, part } = grant;
  const whose = stored.holder ?? part?.remove.join(' ');
  return [
    {
      record: part === undefined ? key : parseText(`${maskSecrets(whose ?? '')} in ${key}`),
      condition: conditionOf(grant),
    },
    ...release.alsoDelete.map((record) => ({ record, condition: 'together with the lock' })),
    ...(release.tidy ?? [])
      .filter(({ command }) => command === 'DELIF')
      .map(({ key: record, argument }) => ({
        record,
        condition: `its value is still ${argument}`,
      })),
  ];
}

function conditionOf({ type, want, exact, part }: RedisGrant): string {
  if (type === 'string') return `its value is still ${want.join('')}`;
  if (type !== 'hash') return 'it is still a member';
  const pairs = want.flatMap((name, at) => (at % 2 === 0 ? [`${name}=${want[at + 1] ?? ''}`] : []));
  const which = part === undefined ? 'its fields are still' : 'these fields still exist:';
  return parseText(`${which} ${exact ? 'exactly ' : ''}${pairs.join(' ')}`);
}

/** Everything that is sent besides the deletion, in order. */
function wakesOf({ release }: RecordRelease, seen: LockSnapshot): readonly string[] {
  const { tidy = [], publish, push, queue } = release;
  const sharded = ', and by SPUBLISH';
  return [
    ...tidy
      .filter(({ command }) => command !== 'DELIF')
      .map(({ command, key, argument, when }) => {
        const words =
          command === 'OUTLIVE'
            ? `PEXPIRE ${key} to the longest lease of the remaining holders, or DEL if all have expired`
            : `${command} ${key} ${argument}`;
        return when === undefined ? words : `${words} ${whenWords[when]}`;
      }),
    ...publish.map(({ channel, message, ...one }) => {
      const word = typeof message === 'string' ? message : 'the new count';
      const when = one.when === undefined ? '' : ` ${whenWords[one.when]}`;
      return `PUBLISH ${channel} ${word}${one.sharded === true ? sharded : ''}${when}`;
    }),
    ...push.map(({ key, value }) => `LPUSH ${key} ${value}`),
    ...(queue === undefined ? [] : queueWakes(queue, seen)),
  ];
}

const whenWords = { emptied: '(if no holder remains)', remaining: '(if other holders remain)' };

function queueWakes(
  { channel, message }: NonNullable<RedisRelease['queue']>,
  { waiters }: LockSnapshot,
): readonly string[] {
  const head = waiters.kind === 'exact' ? firstAlive(waiters.list)?.owner : undefined;
  return head === undefined ? [] : [`PUBLISH ${channel}:${head} ${message}, and by SPUBLISH`];
}

function nextHolder({ waiters }: LockSnapshot): Known<Waiter | 'nobody'> {
  if (waiters.kind === 'unknown') return waiters;
  if (waiters.kind === 'count') {
    return unknown(
      waiters.count === 0
        ? 'no subscribed waiters; clients that poll are not visible'
        : `${waiters.count} waiting: the first to retry acquires the lock`,
    );
  }
  return known(firstAlive(waiters.list) ?? 'nobody');
}

/** Skips expired waiters, which the next contender removes. */
function firstAlive(queue: readonly Waiter[]): Waiter | undefined {
  return queue.find((one) => !hasRunOut(one.lease));
}

export function recordUndoAbility({ grant, release, stored: { record } }: RecordRelease): Ability {
  const { alsoDelete, tidy = [] } = release;
  // One entry in a library's index of locks can be put back.
  if (
    grant?.key !== record.key ||
    alsoDelete.length > 0 ||
    tidy.some(({ command }, at) => command !== 'ZREM' || at > 0)
  )
    return { can: false, reason: 'the release changes several keys of the library' };
  return isWholeRecord(grant, record)
    ? { can: true }
    : {
        can: false,
        reason: 'the release removes one entry of a key, and an undo restores only whole keys',
      };
}

function isWholeRecord(
  { part }: RedisGrant,
  { field, fields, value, ttlMs }: RedisRecord,
): boolean {
  if (field !== undefined) return ttlMs === undefined;
  return part === undefined ? (value ?? fields) !== undefined : part.remove.length === fields?.size;
}
