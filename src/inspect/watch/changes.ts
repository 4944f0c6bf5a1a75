/**
 * Computes the changes between two polls of a target, as a pure function. Changes that leave no
 * trace, such as an acquire and release between polls, are not reported.
 */
import type { FencingToken } from '../../domain/lock/fence.ts';
import type { Holder, Waiter, Waiters } from '../../domain/lock/holder.ts';
import { valueOf } from '../../domain/known.ts';
import { hasLapsed } from '../../domain/lock/lock-now.ts';
import type { ConventionId, LockSnapshot, LockState } from '../../domain/lock/lock.ts';
import type { Text } from '../../domain/text.ts';
import { fenceAnomalies, tokenOf, lastFence, type FenceNews } from './fence-track.ts';
import {
  acrossGap,
  firstReading,
  nextReading,
  type LeaseNews,
  type LeaseUpdate,
} from './lease-track.ts';
import {
  lockKey,
  type LastFence,
  type Memory,
  type Observation,
  type Track,
} from './observation.ts';

/**
 * How a hold ended, inferred from its remaining TTL. `before-its-lease`: released or deleted,
 * because it could not have expired. `lease-may-have-ended`: it may also have expired.
 */
export type Ended = 'before-its-lease' | 'lease-may-have-ended' | 'unknown';

export type LockNews =
  /** Present at the first poll, or a new lock without a holder. */
  | {
      readonly kind: 'seen';
      readonly state: LockState;
      readonly owners: readonly Text[];
      readonly fence: FencingToken | undefined;
    }
  | { readonly kind: 'taken'; readonly owner: Text; readonly fence: FencingToken | undefined }
  /** A new grant to the same owner. */
  | {
      readonly kind: 'retaken';
      readonly owner: Text;
      readonly fence: FencingToken | undefined;
      readonly oldFence: FencingToken | undefined;
    }
  | {
      readonly kind: 'handed-over';
      readonly oldOwner: Text;
      readonly oldFence: FencingToken | undefined;
      readonly owner: Text;
      readonly fence: FencingToken | undefined;
      readonly ended: Ended;
    }
  | {
      readonly kind: 'freed';
      readonly oldOwner: Text;
      readonly oldFence: FencingToken | undefined;
      readonly ended: Ended;
    }
  | { readonly kind: 'no-ttl'; readonly owners: readonly Text[] }
  /** Any other change of state, e.g. to orphan waiters or a split majority. */
  | { readonly kind: 'state'; readonly oldState: LockState; readonly state: LockState }
  | {
      readonly kind: 'queue-grew' | 'queue-shrank';
      readonly from: number;
      readonly to: number;
      /** Waiters that joined, and that left without acquiring. Empty if only a count is known. */
      readonly appeared: readonly Text[];
      readonly vanished: readonly Text[];
    }
  | LeaseNews
  | FenceNews;

interface ChangeBase {
  readonly target: string;
  /** The end of the poll, on the local monotonic and wall clocks. */
  readonly atMs: number;
  readonly at: string;
}

export type LockChange = ChangeBase & {
  readonly lock: Text;
  readonly convention: ConventionId;
  /** The previous poll failed, so this is the net change over the gap. */
  readonly afterGap: boolean;
} & LockNews;

/** A period in which the target was not observed. */
export type GapChange = ChangeBase & {
  readonly kind: 'gap';
  readonly lostMs: number;
  readonly reason: string;
};

export type Change = LockChange | GapChange;

export type ChangeKind = Change['kind'];

/** The maximum number of deleted locks whose last token is retained. */
const rememberedGone = 10_000;

/** Returns a poll's changes in lock order, and the state for the next comparison. */
export function comparePolls(
  memory: Memory,
  poll: Observation,
): { readonly changes: readonly Change[]; readonly memory: Memory } {
  const changes: Change[] = [...gapOf(poll)];
  const tracks = new Map<string, Track>();
  const tell = (lock: LockSnapshot, news: readonly LockNews[]): void => {
    for (const one of news) changes.push({ ...envelope(poll), ...about(lock, poll), ...one });
  };
  for (const lock of poll.locks) {
    const key = lockKey(lock);
    const before = memory.tracks.get(key);
    const { track, news } =
      before === undefined
        ? firstSight(lock, poll, memory.gone.get(key), memory.begun)
        : nextSight(before, lock, poll);
    tracks.set(key, track);
    tell(lock, news);
  }
  const gone = new Map(memory.gone);
  const missing = new Set(poll.gone);
  for (const key of tracks.keys()) gone.delete(key);
  for (const [key, track] of memory.tracks) {
    if (tracks.has(key)) continue;
    if (poll.complete || missing.has(key)) {
      tell(track.snapshot, goneNews(track, poll));
      if (track.fence !== undefined) gone.set(key, track.fence);
    } else tracks.set(key, track);
  }
  for (const key of gone.keys()) {
    if (gone.size <= rememberedGone) break;
    gone.delete(key);
  }
  return { changes, memory: { begun: true, tracks, gone } };
}

function envelope(poll: Observation): ChangeBase {
  return { target: poll.target, atMs: poll.endedMs, at: poll.at };
}

function about(
  lock: LockSnapshot,
  poll: Observation,
): Pick<LockChange, 'lock' | 'convention' | 'afterGap'> {
  return {
    lock: lock.ref.name,
    convention: lock.recognition.convention,
    afterGap: poll.gap !== undefined,
  };
}

function gapOf(poll: Observation): readonly GapChange[] {
  if (poll.gap === undefined) return [];
  const lostMs = poll.startedMs - poll.gap.sinceMs;
  return [{ ...envelope(poll), kind: 'gap', lostMs, reason: poll.gap.reason }];
}

interface Sight {
  readonly track: Track;
  readonly news: readonly LockNews[];
}

function firstSight(
  lock: LockSnapshot,
  poll: Observation,
  last: LastFence | undefined,
  begun: boolean,
): Sight {
  const owners = holdersOf(lock).map((holder) => holder.owner);
  const fence = tokenOf(lock);
  const grant: readonly LockNews[] =
    begun && owners.length > 0
      ? holdersOf(lock).map((holder) => taken(lock, holder))
      : [{ kind: 'seen', state: lock.state, owners, fence }];
  const lease = leaseOf(lock, poll, undefined);
  const track: Track = {
    snapshot: lock,
    startedMs: poll.startedMs,
    endedMs: poll.endedMs,
    heldSinceMs: poll.endedMs,
    sawGrant: begun,
    lease: lease.track,
    fence: lastFence(last, lock, poll),
    handOvers: 0,
  };
  const news = [
    ...grant,
    ...fenceAnomalies(last, lock, poll),
    ...(lock.state === 'no-ttl' ? [{ kind: 'no-ttl', owners } as const] : []),
    ...lease.news,
  ];
  return { track, news };
}

function nextSight(before: Track, lock: LockSnapshot, poll: Observation): Sight {
  const grants = grantNews(before, lock, poll);
  const another = grants.some(({ kind }) => kind !== 'freed');
  const sameHold = grants.length === 0;
  const past = poll.gap === undefined ? before.lease : before.lease && acrossGap(before.lease);
  const lease = leaseOf(lock, poll, sameHold ? past : undefined);
  const track: Track = {
    snapshot: lock,
    startedMs: poll.startedMs,
    endedMs: poll.endedMs,
    heldSinceMs: another ? poll.endedMs : before.heldSinceMs,
    sawGrant: before.sawGrant || another,
    lease: lease.track,
    fence: lastFence(before.fence, lock, poll),
    handOvers: before.handOvers + grants.filter(({ kind }) => kind === 'handed-over').length,
  };
  const news = [
    ...grants,
    ...fenceAnomalies(before.fence, lock, poll),
    ...stateNews(before.snapshot, lock),
    ...queueNews(before.snapshot, lock),
    ...lease.news,
  ];
  return { track, news };
}

/** Reports every holder of a deleted record as freed. */
function goneNews(track: Track, poll: Observation): readonly LockNews[] {
  return holdersOf(track.snapshot).map((one) =>
    freed(track.snapshot, one, endOf(track, one, poll)),
  );
}

function taken(lock: LockSnapshot, holder: Holder): LockNews {
  return { kind: 'taken', owner: holder.owner, fence: holderToken(lock, holder) };
}

function freed(lock: LockSnapshot, holder: Holder, ended: Ended): LockNews {
  return { kind: 'freed', oldOwner: holder.owner, oldFence: holderToken(lock, holder), ended };
}

/** A snapshot has only the first holder's token. */
function holderToken(lock: LockSnapshot, holder: Holder): FencingToken | undefined {
  return valueOf(lock.holders)?.[0] === holder ? tokenOf(lock) : undefined;
}

function grantNews(before: Track, lock: LockSnapshot, poll: Observation): readonly LockNews[] {
  const [was, is] = [before.snapshot.holders, lock.holders];
  if (was.kind === 'unknown' || is.kind === 'unknown') return [];
  const [old, now] = [holdersOf(before.snapshot), holdersOf(lock)];
  const [from, to] = [old[0], now[0]];
  if (isOnly(old, lock) && isOnly(now, lock) && from !== undefined && to !== undefined) {
    return successor(before, lock, poll, from, to);
  }
  const [had, has] = [new Set(old.map(holderKey)), new Set(now.map(holderKey))];
  // A holder missing from a partial list may still hold the lock.
  const left = is.kind === 'known' ? old.filter((one) => !has.has(holderKey(one))) : [];
  const came = was.kind === 'known' ? now.filter((one) => !had.has(holderKey(one))) : [];
  return [
    ...left.map((one) => freed(before.snapshot, one, endOf(before, one, poll))),
    ...came.map((one) => taken(lock, one)),
  ];
}

function successor(
  before: Track,
  lock: LockSnapshot,
  poll: Observation,
  from: Holder,
  to: Holder,
): readonly LockNews[] {
  const { owner } = to;
  const [oldFence, fence] = [tokenOf(before.snapshot), tokenOf(lock)];
  if (from.owner !== owner) {
    const ended = endOf(before, from, poll);
    return [{ kind: 'handed-over', oldOwner: from.owner, oldFence, owner, fence, ended }];
  }
  const tokens = oldFence !== undefined && fence !== undefined;
  const another = tokens ? oldFence !== fence : from.record !== to.record;
  return another ? [{ kind: 'retaken', owner, fence, oldFence }] : [];
}

/** Only an exclusive lock has successive grants. */
function isOnly(holders: readonly Holder[], lock: LockSnapshot): boolean {
  return holders.length === 1 && lock.mode === 'exclusive';
}

function holderKey(holder: Holder): string {
  return `${holder.owner}\n${holder.record ?? ''}`;
}

/** Omits holders whose lease has ended, and lists a writer that also reads only once. */
function holdersOf(lock: LockSnapshot): readonly Holder[] {
  const all = valueOf(lock.holders) ?? [];
  if (all.length < 2) return all;
  const keys = new Set<string>();
  return all.filter((one) => {
    if (hasLapsed(one.lease, lock) || keys.has(holderKey(one))) return false;
    keys.add(holderKey(one));
    return true;
  });
}

/** Allowance for error in a reported TTL, in addition to the time between polls. */
const slackMs = 1000;

function endOf(before: Track, holder: Holder, poll: Observation): Ended {
  const lease = holder.lease?.kind === 'ttl' ? holder.lease : before.snapshot.lease;
  if (lease.kind === 'never') return 'before-its-lease';
  if (lease.kind !== 'ttl') return 'unknown';
  const passedMs = poll.endedMs - before.startedMs;
  return lease.ttlMs > passedMs + slackMs ? 'before-its-lease' : 'lease-may-have-ended';
}

function leaseOf(
  lock: LockSnapshot,
  poll: Observation,
  before: Track['lease'],
): LeaseUpdate<Track['lease']> {
  // This poll did not read the lease, so keep the previous state.
  if (lock.lease.kind === 'unknown') return { track: before, news: [] };
  if (lock.lease.kind !== 'ttl' || holdersOf(lock).length === 0) {
    return { track: undefined, news: [] };
  }
  const { ttlMs, epoch = lock.server.endpoint } = lock.lease;
  const grantedMs = valueOf(lock.lease.grantedMs);
  // Only an etcd election raises a TTL above the granted length.
  if (lock.lease.epoch !== undefined && ttlMs > (grantedMs ?? ttlMs))
    return { track: undefined, news: [] };
  const reading = { startedMs: poll.startedMs, endedMs: poll.endedMs, ttlMs, grantedMs, epoch };
  return before === undefined ? firstReading(reading) : nextReading(before, reading);
}

function stateNews(before: LockSnapshot, lock: LockSnapshot): readonly LockNews[] {
  if (before.state === lock.state) return [];
  if (lock.state === 'no-ttl') {
    return [{ kind: 'no-ttl', owners: holdersOf(lock).map((holder) => holder.owner) }];
  }
  // Holder changes already cover these transitions.
  if (lock.state === 'free' || (before.state === 'free' && lock.state === 'held')) return [];
  return [{ kind: 'state', oldState: before.state, state: lock.state }];
}

function queueNews(before: LockSnapshot, lock: LockSnapshot): readonly LockNews[] {
  const [from, to] = [waiterCount(before.waiters), waiterCount(lock.waiters)];
  if (from === undefined || to === undefined || from === to) return [];
  const [old, now] = [waiterNames(before.waiters), waiterNames(lock.waiters)];
  const holders = new Set(
    holdersOf(lock).flatMap(({ owner, record }) =>
      record === undefined ? [owner] : [owner, record],
    ),
  );
  const appeared = [...now].filter((one) => !old.has(one));
  const vanished = [...old].filter((one) => !now.has(one) && !holders.has(one));
  return [{ kind: to > from ? 'queue-grew' : 'queue-shrank', from, to, appeared, vanished }];
}

/** Returns the number of waiters, or undefined if it is unknown. */
export function waiterCount(waiters: Waiters): number | undefined {
  if (waiters.kind === 'unknown') return undefined;
  return waiters.kind === 'exact' ? waiters.list.length : waiters.count;
}

function waiterNames(waiters: Waiters): ReadonlySet<Text> {
  if (waiters.kind !== 'exact') return new Set();
  return new Set(waiters.list.map(waiterName).filter((name) => name !== undefined));
}

/** Prefers the record, which is unique. An owner may wait more than once. */
function waiterName(waiter: Waiter): Text | undefined {
  return waiter.record ?? waiter.owner;
}
