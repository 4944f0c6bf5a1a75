/** Turns the changes of one lock key in one database into grants. */
import { known, partial, unknown, mapKnown, type Known } from '../../../base/domain/known.ts';
import type { Fence, FenceRecord } from '../../../locks/model/fence.ts';
import { maskSecrets } from '../../../locks/owner-secrets.ts';
import {
  outlasting,
  type GrantQueue,
  type LoggedGrant,
} from '../../../locks/server-log/grant-queue.ts';
import { isoTime, serverLogSource } from '../../../locks/server-log/server-log.ts';
import { fencedEntryTypes } from '../conventions/fenced-layout.ts';
import type { StoredKey } from './keyspace.ts';
import type { StoredHolder, LoggedLock } from './stored-holders.ts';

/** What the log says about the transaction that changed a key. */
export interface Moment {
  /** Epoch ms, rounded down to a second. */
  readonly annotatedMs: number | undefined;
  /** The keys are those of the last rewrite, so their grants are older. */
  readonly isSnapshot?: boolean;
  /** The entries that it added to the history stream of a fenced lock, with their exact times. */
  readonly entries?: ReadonlyMap<string, number | undefined>;
  /** The transaction removed the key by other means than a DEL, or wrote it before deleting it. */
  readonly rulesOutExpiry?: boolean;
}

interface Hold {
  readonly grant: LoggedGrant;
  expiresAtMs: number | undefined;
  /** The library may end it by a time that the log does not show. */
  readonly mayLapse: boolean;
}

/** An annotation is rounded down, and comes from a clock that the server reads only between commands. */
const annotationSlackMs = 2000;

export class KeyGrants {
  /** The last state of the key, and its holders. */
  present: { readonly stored: StoredKey; readonly lock: LoggedLock } | undefined;
  readonly #holds = new Map<string, Hold>();
  readonly #queue: GrantQueue;
  readonly #database: number;

  constructor(queue: GrantQueue, database: number) {
    this.#queue = queue;
    this.#database = database;
  }

  /** @param fenceOf is called if the change has exactly one new holder */
  update(lock: LoggedLock, stored: StoredKey, moment: Moment, fenceOf: () => Fence): void {
    const ids = new Set(lock.holders.map(({ id }) => id));
    const isOverwritten = stored.items === undefined && ids.size > 0;
    for (const [id, hold] of this.#holds) {
      if (ids.has(id)) continue;
      this.#end(id, hold, moment, isOverwritten ? { how: 'replaced' } : undefined);
    }
    const added = lock.holders.filter(({ id }) => !this.#holds.has(id));
    const fence: Fence = added.length === 1 ? fenceOf() : { kind: 'none' };
    for (const holder of added) {
      const grant = this.#grantOf(holder, fence, moment);
      const mayLapse = holder.expiresAtMs === undefined && hidesExpiry(stored, moment);
      this.#holds.set(holder.id, { grant, expiresAtMs: undefined, mayLapse });
      this.#queue.add(grant);
    }
    for (const { id, expiresAtMs } of lock.holders) {
      const hold = this.#holds.get(id);
      if (hold !== undefined) hold.expiresAtMs = expiresAtMs ?? stored.expiresAtMs;
    }
    this.present = { stored, lock };
  }

  /** The key was deleted. */
  endAll(moment: Moment): void {
    for (const [id, hold] of this.#holds) this.#end(id, hold, moment, undefined);
    this.present = undefined;
  }

  /** Closes the grants that outlast the log. */
  finish({ annotatedMs }: Moment, isLogWhole: boolean): void {
    for (const [id, hold] of this.#holds) {
      const ended = expiryBefore(annotatedMs, hold) ?? outlasting(isLogWhole, isoTime(annotatedMs));
      this.#close(id, hold, ended);
    }
  }

  #grantOf({ owner, mode }: StoredHolder, fence: Fence, moment: Moment): LoggedGrant {
    const exactMs = moment.entries?.get(fencedEntryTypes.grant);
    const grant: LoggedGrant = {
      fence,
      owner: mapKnown(owner, maskSecrets),
      grantedAt: exactMs === undefined ? annotatedGrant(moment) : known(isoTime(exactMs)),
      ended: { how: 'holding' },
      source: serverLogSource,
      database: this.#database,
    };
    if (mode !== undefined) grant.mode = mode;
    if (exactMs === undefined && moment.annotatedMs !== undefined) grant.hasRoundedTimes = true;
    return grant;
  }

  #end(id: string, hold: Hold, moment: Moment, given: { how: 'replaced' } | undefined): void {
    const { annotatedMs } = moment;
    const proven = statedEnd(moment) ?? expiryBefore(annotatedMs, hold);
    if (proven !== undefined) {
      this.#close(id, hold, proven);
      return;
    }
    const how =
      given?.how ??
      (mayHaveExpired(hold, moment) ? 'lease-ended-or-deleted' : 'released-or-deleted');
    if (annotatedMs !== undefined) hold.grant.hasRoundedTimes = true;
    this.#close(
      id,
      hold,
      annotatedMs === undefined ? { how } : { how, at: isoSecond(annotatedMs) },
    );
  }

  #close(id: string, { grant, expiresAtMs }: Hold, ended: FenceRecord['ended']): void {
    grant.ended = ended;
    if (expiresAtMs !== undefined) grant.leaseUntil = isoTime(expiresAtMs);
    this.#holds.delete(id);
  }
}

/** A score may be any kind of time, and the TTLs of fields are not read from a snapshot. */
function hidesExpiry({ type }: StoredKey, { isSnapshot }: Moment): boolean {
  return type === 'zset' || type === 'other' || (type === 'hash' && isSnapshot === true);
}

export function isoSecond(epochMs: number): string {
  return isoTime(epochMs).replace('.000Z', 'Z');
}

const untimed = unknown('the log has no timestamp here', 'set aof-timestamp-enabled yes');

function annotatedGrant({ annotatedMs, isSnapshot }: Moment): Known<string> {
  if (annotatedMs === undefined) return untimed;
  return isSnapshot === true
    ? partial(isoSecond(annotatedMs + 1000), 'the lock was already held when the log was rewritten')
    : known(isoSecond(annotatedMs));
}

function statedEnd({ entries }: Moment): FenceRecord['ended'] | undefined {
  const type = [fencedEntryTypes.release, fencedEntryTypes.forceRelease].find((one) =>
    entries?.has(one),
  );
  if (type === undefined) return undefined;
  const how = type === fencedEntryTypes.release ? 'released' : 'force-released';
  const at = isoTime(entries?.get(type));
  return at === undefined ? { how } : { how, at };
}

/** A server logs the DEL of an expired key when it notices it, which can be much later. */
function expiryBefore(
  annotatedMs: number | undefined,
  { expiresAtMs }: Hold,
): FenceRecord['ended'] | undefined {
  if (annotatedMs === undefined || expiresAtMs === undefined) return undefined;
  return expiresAtMs < annotatedMs ? { how: 'expired', at: isoTime(expiresAtMs) } : undefined;
}

/** A release and an expiry are the same DEL in the log. */
function mayHaveExpired({ expiresAtMs, mayLapse }: Hold, moment: Moment): boolean {
  if (mayLapse) return true;
  if (expiresAtMs === undefined || moment.rulesOutExpiry === true) return false;
  return (moment.annotatedMs ?? Infinity) + annotationSlackMs > expiresAtMs;
}
