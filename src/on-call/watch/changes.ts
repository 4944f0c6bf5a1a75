/**
 * Computes the changes between two polls of a target. A hold between them is reported as missed if
 * it left a trace: a reported write, or a step of the counter.
 */
import { ttlReading } from '../../locks/model/renewal.ts';
import type { FencingToken } from '../../locks/model/fence.ts';
import type { Waiter, Waiters } from '../../locks/model/holder.ts';
import { valueOf } from '../../base/domain/known.ts';
import { remember } from '../../base/domain/remember.ts';
import type { ConventionId, LockSnapshot, LockState } from '../../locks/model/lock.ts';
import type { Text } from '../../base/domain/text.ts';
import {
  fenceAnomalies,
  tokenOf,
  lastFence,
  withInferredToken,
  type FenceNews,
} from './fence-track.ts';
import {
  acrossGap,
  firstReading,
  nextReading,
  type LeaseNews,
  type LeaseUpdate,
} from './lease-track.ts';
import { goneNews, grantNews, holdersOf, taken, type GrantNews } from './grant-track.ts';
import { skippedTokens, withMissed, type MissedNews } from './missed-holders.ts';
import {
  copyMemory,
  lockKey,
  type MutableMemory,
  type Memory,
  type Observation,
  type Track,
} from './observation.ts';
import { compacted } from './compacted.ts';

export type LockNews =
  /** Present at the first poll, or a new lock without a holder. */
  | {
      readonly kind: 'seen';
      readonly state: LockState;
      readonly owners: readonly Text[];
      readonly fence: FencingToken | undefined;
    }
  | GrantNews
  | MissedNews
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
const rememberedVacated = 2000;
/** A lock that is free for less than this between two owners counts as handed over. */
const handOverMs = 1000;

/** Returns a poll's changes in lock order, and the state for the next comparison. */
export function comparePolls(
  memory: Memory,
  poll: Observation,
): { readonly changes: readonly Change[]; readonly memory: Memory } {
  const next = copyMemory(memory);
  return { changes: applyPoll(next, poll), memory: next };
}

/** Updates `memory` and returns the changes. A partial poll costs only as much as its locks. */
export function applyPoll(memory: MutableMemory, poll: Observation): readonly Change[] {
  const changes: Change[] = [...gapOf(poll)];
  const { target, endedMs: atMs, at } = poll;
  const afterGap = poll.gap !== undefined;
  const report = (lock: Text, convention: ConventionId, news: readonly LockNews[]): void => {
    for (const one of news) changes.push({ target, atMs, at, lock, convention, afterGap, ...one });
  };
  const missing = new Set(poll.complete ? memory.tracks.keys() : poll.gone);
  for (const read of poll.locks) {
    const key = lockKey(read);
    const before = memory.tracks.get(key);
    const lock = withInferredToken(read, memory, poll);
    const { track, news } =
      before === undefined ? firstSight(lock, poll, memory) : nextSight(before, lock, poll);
    memory.tracks.set(key, track);
    memory.gone.delete(key);
    missing.delete(key);
    report(lock.ref.name, lock.recognition.convention, news);
  }
  for (const key of missing) {
    const track = memory.tracks.get(key);
    if (track === undefined) continue;
    const { ref, recognition } = track.snapshot;
    report(ref.name, recognition.convention, vacate(memory, track, poll));
  }
  for (const name of poll.vanished ?? []) {
    const writes = poll.writes?.get(name)?.count;
    report(name, forgetOwner(memory, name), [{ kind: 'missed', writes }]);
  }
  memory.begun = true;
  memory.tracks = compacted(memory.tracks, missing.size);
  return changes;
}

/** Another holder has followed the last known one. Returns the convention of the lock. */
function forgetOwner({ vacated }: MutableMemory, name: Text): ConventionId {
  const last = vacated.get(name);
  if (last !== undefined) vacated.set(name, { ...last, owner: undefined });
  return last?.convention ?? 'unknown';
}

function vacate(memory: MutableMemory, track: Track, poll: Observation): readonly LockNews[] {
  const { snapshot, fence, handOvers } = track;
  const key = lockKey(snapshot);
  const news = withMissed(goneNews(track, poll), snapshot, poll, undefined);
  const last = news.at(-1);
  const vacated = {
    convention: snapshot.recognition.convention,
    owner: last?.kind === 'freed' ? last.oldOwner : undefined,
    atMs: poll.endedMs,
    handOvers,
  };
  memory.tracks.delete(key);
  remember(memory.vacated, snapshot.ref.name, vacated, rememberedVacated);
  if (fence !== undefined) remember(memory.gone, key, fence, rememberedGone);
  return news;
}

/** Whether the lock passed to another owner, directly or after a moment without a holder. */
export function isHandOver(news: LockNews): boolean {
  return news.kind === 'handed-over' || (news.kind === 'taken' && news.oldOwner !== undefined);
}

function envelope(poll: Observation): ChangeBase {
  return { target: poll.target, atMs: poll.endedMs, at: poll.at };
}

function gapOf(poll: Observation): readonly GapChange[] {
  if (poll.gap === undefined) return [];
  const lostMs = poll.endedMs - poll.gap.sinceMs;
  return [{ ...envelope(poll), kind: 'gap', lostMs, reason: poll.gap.reason }];
}

interface Sight {
  readonly track: Track;
  readonly news: readonly LockNews[];
}

function firstSight(
  lock: LockSnapshot,
  poll: Observation,
  { begun, gone, vacated }: Memory,
): Sight {
  const last = gone.get(lockKey(lock));
  const previous = vacated.get(lock.ref.name);
  const owners = holdersOf(lock).map((holder) => holder.owner);
  const fence = tokenOf(lock);
  const isRecent = previous !== undefined && poll.endedMs - previous.atMs < handOverMs;
  const oldOwner = isRecent && previous.owner !== owners[0] ? previous.owner : undefined;
  const grants = holdersOf(lock).map((holder) => taken(lock, holder, oldOwner));
  const grant: readonly LockNews[] =
    begun && owners.length > 0
      ? withMissed(grants, lock, poll, skippedTokens(last, lock))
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
    handOvers: (previous?.handOvers ?? 0) + grant.filter(isHandOver).length,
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
  const skipped = skippedTokens(before.fence, lock);
  const grants = withMissed(grantNews(before, lock, poll), lock, poll, skipped);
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
    handOvers: before.handOvers + grants.filter(isHandOver).length,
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
  const read = ttlReading(lock.lease, { fromMs: poll.startedMs, toMs: poll.endedMs });
  if (read === undefined) return { track: undefined, news: [] };
  const grantedMs = valueOf(lock.lease.grantedMs);
  const reading = { ...read, grantedMs, epoch: read.epoch ?? lock.server.endpoint };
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
