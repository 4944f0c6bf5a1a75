/** Detects holders that came and went between two reads, from the counter or the reported writes. */
import type { LockSnapshot } from '../../locks/model/lock.ts';
import type { GrantNews } from './grant-track.ts';
import type { LastFence, Observation } from './observation.ts';

export interface MissedNews {
  readonly kind: 'missed';
  /** The number of writes that the server reported between the two reads. */
  readonly writes?: number | undefined;
  /** The number of tokens between the previous holder's and this one's. */
  readonly tokens?: bigint | undefined;
}

/** Undefined if the lock has no counter, or if it did not rise. */
export function skippedTokens(
  last: LastFence | undefined,
  { fence }: LockSnapshot,
): bigint | undefined {
  if (last === undefined || fence.kind !== 'token' || fence.source !== 'counter') return undefined;
  return fence.token > last.token ? fence.token - last.token - 1n : undefined;
}

/** One to acquire the lock and one to release it. */
const writesPerHold = 2;

function hasSpareWrites({ kind }: GrantNews, writes = 0): boolean {
  const explained = kind === 'taken' || kind === 'freed' ? 1 : writesPerHold;
  return writes >= explained + writesPerHold;
}

/** Adds `missed` to a change of holder if another holder fits in between. */
export function withMissed(
  news: readonly GrantNews[],
  lock: LockSnapshot,
  poll: Observation,
  tokens: bigint | undefined,
): readonly (GrantNews | MissedNews)[] {
  const [change] = news;
  if (change === undefined || news.length > 1 || lock.mode !== 'exclusive') return news;
  const writes = poll.writes?.get(lock.ref.name)?.count;
  const isMissed = tokens === undefined ? hasSpareWrites(change, writes) : tokens > 0n;
  if (!isMissed) return news;
  const missed: MissedNews = { kind: 'missed', writes, tokens };
  if (change.kind === 'freed') return [change, missed];
  // Between two polls, a handover is the net change. With tracking, it is a direct one.
  if (change.kind !== 'handed-over' || writes === undefined) return [missed, change];
  const { oldOwner, oldFence, ended, expired, owner, fence } = change;
  return [
    { kind: 'freed', oldOwner, oldFence, ended, expired },
    missed,
    { kind: 'taken', owner, fence, oldOwner },
  ];
}
