/**
 * Tracks a lease's renewals, their usual interval, and whether one is overdue. Uses deadlines (poll
 * time plus TTL): a renewal moves the deadline by the time since the previous renewal, regardless
 * of the poll interval.
 */
import { deadlineMove, tighterReading, type TtlReading } from '../../locks/model/renewal.ts';

export interface PolledTtl extends TtlReading {
  /** The granted lease length, if the server reports it. */
  readonly grantedMs: number | undefined;
}

export interface LeaseTrack {
  /** The poll since the last renewal that bounds the deadline best. */
  readonly baseline: TtlReading;
  /** The longest TTL seen or granted, which approximates the lease length. */
  readonly fullMs: number;
  /** Lowest time to live seen since the last renewal. */
  readonly lowMs: number;
  /** Lowest ever seen before a renewal of this grant; undefined before the first renewal. */
  readonly lowestBeforeRenewalMs: number | undefined;
  /** Times between the last renewals, newest last, at most four. */
  readonly everyMs: readonly number[];
  /** Renewals seen since the first reading or the last failed poll. */
  readonly renewals: number;
  /** Each warning is reported once until the next renewal. */
  readonly saidMissed: boolean;
  readonly saidNearEnd: boolean;
}

export type LeaseNews =
  | {
      readonly kind: 'renewed';
      readonly ttlMs: number;
      /** Lowest time to live that was seen before this renewal. */
      readonly lowestTtlMs: number;
      /** The time since the previous renewal, if one was seen. */
      readonly everyMs: number | undefined;
    }
  | {
      readonly kind: 'renewal-missed';
      readonly ttlMs: number;
      readonly sinceMs: number;
      /** The longest recent renewal interval. */
      readonly everyMs: number;
    }
  | { readonly kind: 'ttl-near-end'; readonly ttlMs: number; readonly fullMs: number };

/** The state after a reading, and what the reading showed. */
export interface LeaseUpdate<Track = LeaseTrack> {
  readonly track: Track;
  readonly news: readonly LeaseNews[];
}

/** Starts tracking a lease. Reports immediately if it is already near expiry. */
export function firstReading(reading: PolledTtl): LeaseUpdate {
  const track: LeaseTrack = {
    baseline: reading,
    fullMs: Math.max(reading.ttlMs, reading.grantedMs ?? 0),
    lowMs: reading.ttlMs,
    lowestBeforeRenewalMs: undefined,
    everyMs: [],
    renewals: 0,
    saidMissed: false,
    saidNearEnd: false,
  };
  return warned(track, reading);
}

/** Processes another reading of the same grant. */
export function nextReading(before: LeaseTrack, reading: PolledTtl): LeaseUpdate {
  const { baseline } = before;
  const move = deadlineMove(baseline, reading);
  const fullMs = Math.max(before.fullMs, reading.ttlMs, reading.grantedMs ?? 0);
  // A lease that was shortened has a new length. Redisson does this to a reentered write lock.
  if (move.kind === 'reset' || -move.maxMs > fullMs * shortenedShare) return firstReading(reading);
  if (move.kind !== 'renewed') {
    const lowMs = Math.min(before.lowMs, reading.ttlMs);
    const tighter = tighterReading(baseline, reading);
    return warned({ ...before, baseline: tighter, fullMs, lowMs }, reading);
  }
  const lowestTtlMs = before.lowMs;
  // The first renewal gives no interval, because the initial lease may have had another length.
  const everyMs =
    before.renewals === 0
      ? undefined
      : reading.toMs + reading.ttlMs - baseline.toMs - baseline.ttlMs;
  const track: LeaseTrack = {
    baseline: reading,
    fullMs,
    lowMs: reading.ttlMs,
    lowestBeforeRenewalMs: Math.min(before.lowestBeforeRenewalMs ?? Infinity, lowestTtlMs),
    everyMs: everyMs === undefined ? before.everyMs : [...before.everyMs.slice(-3), everyMs],
    renewals: before.renewals + 1,
    saidMissed: false,
    saidNearEnd: false,
  };
  const after = warned(track, reading);
  return {
    track: after.track,
    news: [{ kind: 'renewed', ttlMs: reading.ttlMs, lowestTtlMs, everyMs }, ...after.news],
  };
}

/** Resets the renewal intervals after a failed poll. The next reading may span several renewals. */
export function acrossGap(track: LeaseTrack): LeaseTrack {
  return { ...track, everyMs: [], renewals: 0, saidMissed: false };
}

/** A holder needs the last third of its lease to detect failed renewals. */
export const nearEndShare = 1 / 3;

/** A slow poll cannot explain a deadline that moves back by this share of the lease. */
const shortenedShare = 1 / 4;

/** Renewals this much later than usual are missed, not merely late. */
const overdueFactor = 1.5;
const cadenceNeeds = 2;

function warned(track: LeaseTrack, reading: PolledTtl): LeaseUpdate {
  const { ttlMs } = reading;
  const news: LeaseNews[] = [];
  const everyMs = Math.max(...track.everyMs);
  const sinceMs = track.fullMs - ttlMs;
  const missed =
    track.everyMs.length >= cadenceNeeds &&
    sinceMs > everyMs * overdueFactor + pollErrorMs(reading);
  if (missed && !track.saidMissed) news.push({ kind: 'renewal-missed', ttlMs, sinceMs, everyMs });
  const nearEnd = ttlMs < track.fullMs * nearEndShare;
  if (nearEnd && !track.saidNearEnd) {
    news.push({ kind: 'ttl-near-end', ttlMs, fullMs: track.fullMs });
  }
  if (news.length === 0) return { track, news };
  return {
    track: {
      ...track,
      saidMissed: track.saidMissed || missed,
      saidNearEnd: track.saidNearEnd || nearEnd,
    },
    news,
  };
}

const networkMs = 50;

/** By how much a poll may misjudge the time since a renewal. */
function pollErrorMs({ fromMs, toMs, resolutionMs = 0 }: TtlReading): number {
  return toMs - fromMs + networkMs + resolutionMs;
}
