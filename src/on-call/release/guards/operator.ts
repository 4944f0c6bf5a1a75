/** Guards for operator input and the release log. */
import { formatDuration } from '../../../base/domain/duration.ts';
import { valueOf } from '../../../base/domain/known.ts';
import type { LockDetail } from '../../../locks/model/lock.ts';
import type { ReleasePreview } from '../../../locks/model/release.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { ActionInput, Guard, GuardInput, ReleaseRequest } from '../guard.ts';
import { floorAfter } from '../notify.ts';
import { isReason } from '../reason.ts';

/** The window in which `not-again` and `not-many` count releases. */
export const quietMs = 10 * 60_000;
/** This many releases in the window suggest a wider problem. */
const many = 5;

/** Cannot verify that the resource actually rejects older tokens. */
export function fenceRaised({ detail, preview, request }: GuardInput): Guard {
  const base = { name: 'fence', level: 'soft' } as const;
  if (request.fenceFloor !== undefined) return floorWritten(request.fenceFloor, detail, preview);
  if (preview.raisesFence !== undefined) {
    const { from, to, record } = preview.raisesFence;
    return {
      ...base,
      state: 'ok',
      text: `${record} is raised from ${from.toString()} to ${to.toString()}; the resource must reject smaller tokens`,
    };
  }
  return { ...base, state: 'warn', text: nothingRaised(detail, request) };
}

function nothingRaised({ fence }: LockDetail, { notify }: ReleaseRequest): string {
  if (fence.kind === 'none') {
    return 'no fencing token: a paused holder can still write';
  }
  const until = 'a paused holder can write until the resource sees a higher fencing token';
  return notify === undefined ? `${until} (send one with --notify COMMAND)` : until;
}

/** Checks that `--notify` can send the resource a fence floor. */
export function resourceReported({ detail, preview, request }: GuardInput): Guard | undefined {
  if (request.notify === undefined) return undefined;
  const base = { name: 'notify', level: 'hard' } as const;
  const floor = floorAfter(detail, preview);
  if (floor === undefined) {
    const why =
      detail.fence.kind === 'unknown'
        ? 'the fencing token is unknown'
        : 'this lock has no fencing token';
    return {
      ...base,
      state: 'refused',
      text: `${why}: --notify cannot tell the protected resource which tokens to reject`,
      remedy: 'remove --notify',
    };
  }
  if (detail.mode !== 'exclusive' && (valueOf(detail.holders) ?? []).length > 1) {
    return {
      ...base,
      state: 'refused',
      text: 'the lock is shared: raising the minimum fencing token would also block the other holders',
      remedy: 'remove --notify',
    };
  }
  return {
    ...base,
    state: 'ok',
    text: `the --notify command first receives the new minimum fencing token, ${floor.toString()}; if it fails, nothing is deleted`,
  };
}

/** A requested floor must be written atomically with the delete, or the release is refused. */
function floorWritten(key: Text, { ref }: LockDetail, preview: ReleasePreview): Guard {
  const base = { name: 'fence', level: 'hard' } as const;
  if (key === ref.name || key.startsWith(`${ref.name}/`)) {
    return {
      ...base,
      state: 'refused',
      text: `${key}, the key for the minimum fencing token, is under the lock’s own path, so clients would treat it as a waiter`,
      remedy: "choose a key outside the lock's path",
    };
  }
  const floor = preview.fenceFloor;
  if (floor === undefined) {
    return {
      ...base,
      state: 'refused',
      text: `this target does not support writing a minimum fencing token to ${key}`,
      remedy:
        'remove --fence-floor or the context’s fenceKeys, and raise the minimum token in the protected resource yourself',
    };
  }
  if (!floor.can) {
    const { reason: text, remedy } = floor;
    return { ...base, state: 'refused', text, ...(remedy === undefined ? {} : { remedy }) };
  }
  return {
    ...base,
    state: 'ok',
    text: `the minimum fencing token in ${floor.record} will be ${floor.atLeast.toString()} or more; the resource must reject smaller tokens`,
  };
}

export function ownerRequested({ request, preview }: GuardInput): Guard {
  const base = { name: 'owner-asked', level: 'info' } as const;
  if (request.endSession || preview.endsSession === true) {
    return { ...base, state: 'ok', text: 'the holder can detect that its session has ended' };
  }
  return {
    ...base,
    state: 'warn',
    text: 'a release does not notify or stop the holder',
  };
}

/** Ending a session is never implied, even if it is the only way to release the lock. */
export function sessionConsent({ request, preview }: GuardInput): Guard | undefined {
  if (request.endSession || preview.endsSession !== true) return undefined;
  return {
    name: 'end-session',
    level: 'hard',
    state: 'refused',
    consent: true,
    text: 'this lock can only be released by ending its session, which rolls back its transaction',
    remedy: 'add --end-session',
  };
}

/** Ending a session cannot be conditional, so it also releases a lock acquired in the meantime. */
export function sessionEnds({ request, preview }: GuardInput): Guard | undefined {
  const guard = {
    name: 'session-may-hold-newer-grant',
    level: 'soft',
    state: 'refused',
    text: 'ending the session also releases any lock that it acquires after the last check',
  } as const;
  const remedy = 'confirm that the holder is not acquiring other locks';
  if (preview.endsSession === true) return { ...guard, remedy, unverifiable: true };
  return request.endSession
    ? { ...guard, remedy: `remove --end-session, or ${remedy}` }
    : undefined;
}

export function notAgain({ lastReleaseAgoMs }: GuardInput): Guard {
  const base = { name: 'not-again', level: 'soft' } as const;
  return lastReleaseAgoMs !== undefined && lastReleaseAgoMs < quietMs
    ? {
        ...base,
        state: 'refused',
        text: `this lock was already released with fencepost ${formatDuration(lastReleaseAgoMs)} ago`,
        remedy: 'find out why it is stuck again before you release it again',
      }
    : { ...base, state: 'ok', text: 'no release of this lock was logged in the last 10 minutes' };
}

/** A series of releases suggests an outage with a common cause. */
export function notMany({ recentReleases }: GuardInput): Guard {
  const base = { name: 'not-many', level: 'soft' } as const;
  return recentReleases >= many
    ? {
        ...base,
        state: 'refused',
        text: `${recentReleases} locks on this server were released from this machine in the last 10 minutes`,
        remedy:
          'look for a common cause; to release many locks, use `ls --save FILE` and `release --from FILE`',
      }
    : {
        ...base,
        state: 'ok',
        text: `fewer than ${many} locks on this server were released from this machine in the last 10 minutes`,
      };
}

/** Outside production, a reason is optional but still recorded. */
export function reasonGiven({ request }: ActionInput): Guard | undefined {
  const { production, reason } = request;
  if (production === undefined) return undefined;
  const base = { name: 'reason-given', level: 'hard' } as const;
  return isReason(reason ?? '')
    ? { ...base, state: 'ok', text: 'a reason is given, and will be recorded' }
    : {
        ...base,
        state: 'refused',
        consent: true,
        text: `${production} is production: a reason must be given`,
        remedy: 'add --reason with a ticket or an explanation',
      };
}

export function nameConfirmed({ request, detail }: ActionInput): Guard {
  const base = { name: 'name-confirmed', level: 'hard' } as const;
  const { name } = detail.ref;
  if (request.confirm !== undefined) {
    return request.confirm === name
      ? { ...base, state: 'ok', text: 'name confirmed' }
      : {
          ...base,
          state: 'refused',
          text: `--confirm is "${request.confirm}", but the lock name is "${name}"`,
          remedy: 'pass the exact lock name to --confirm',
        };
  }
  if (request.interactive)
    return { ...base, state: 'ok', text: 'you will be asked to type the lock name to confirm' };
  const remedy = 'add --confirm with the exact name';
  // Only execution requires confirmation, not planning.
  return request.execute
    ? {
        ...base,
        state: 'refused',
        consent: true,
        text: 'the lock name must be confirmed, but there is no terminal for a prompt',
        remedy,
      }
    : { ...base, state: 'warn', text: 'without a terminal, --execute requires --confirm', remedy };
}

export function auditWritable({ auditProblem }: ActionInput): Guard {
  const base = { name: 'audit-record', level: 'hard' } as const;
  return auditProblem === undefined
    ? { ...base, state: 'ok', text: 'the release log can be written' }
    : {
        ...base,
        state: 'refused',
        text: `the release log cannot be written: ${auditProblem}`,
        remedy: 'choose another file with --audit-log FILE',
      };
}
