/** Orders the locks that cannot be decided, the likeliest to be stuck first. The order decides nothing. Pure. */
import { groupBy } from '../../base/domain/group-by.ts';
import { valueOf } from '../../base/domain/known.ts';
import {
  compareHold,
  isDisconnected,
  isElection,
  queueSymptoms,
  symptomsOf,
  waiterCount,
} from '../../locks/model/diagnosis.ts';
import { isWanted } from '../../locks/model/demand.ts';
import { demandOf, isPolled } from '../../locks/model/holder.ts';
import { waiterMayRenew } from '../../locks/model/liveness.ts';
import { ttlMsOf } from '../../locks/model/lock-now.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import { isContested, renewingClients, retryingClients } from '../../locks/model/requests.ts';
import { timesOf } from '../../locks/model/times.ts';
import { isJobDoubtful, isJobLive } from '../../locks/model/job.ts';
import { namesWork } from '../../locks/conventions/lock-names.ts';
import { doubtOf } from '../../locks/markers.ts';
import { statedAgeMs } from './age.ts';
import { explanationOf, isRenewed } from './explanation.ts';
import { looksOld } from './verdict.ts';
import type { Subject } from './observe.ts';

/** For comparison, a lock that is ten times as old as another gets two more points. */
const points = {
  unusualHold: 10,
  missedRenewal: 5,
  symptom: 3,
  doubtfulJob: 3,
  waiters: 2,
  doubtfulWaiters: -1,
  signOfData: -2,
  election: -3,
  renewed: -2,
  liveJob: -6,
  usualHold: -4,
  moved: -20,
} as const;

/** A session ends within about this time after its client. */
const usualSessionMs = 30_000;
/** A longer lease or hold adds nothing. */
const dayMs = 86_400_000;
/** Every lock that outlasts the observation is about this old, even if no bound shows it. */
const minAgeMs = 4000;
/** Data is idle for much longer than any lock, so the age of a doubtful record counts only up to here. */
const maxDoubtfulAgeMs = 30_000;

/** A lock of a higher tier stands above every lock of a lower one, whatever its suspicion. */
export function tierOf(subject: Subject): number {
  const { lock } = subject;
  if (explanationOf(subject) !== undefined) return -1;
  if (hasEnded(subject) || isElection(lock) || isJobLive(subject.job)) return 0;
  return isUnusualHold(lock) ? 2 : tierOfDemand(subject);
}

function tierOfDemand(subject: Subject): number {
  const { lock } = subject;
  const isUsual = compareHold(lock) === 'usual';
  if (isContested(lock) && !isUsual) return isRenewed(subject) ? 1 : 2;
  if (isJobDoubtful(subject.job)) return 1;
  // A hung holder can renew too, and whether a short observation sees a renewal is chance.
  const mayBlock = !isRenewed(subject) || waiterCount(lock) > 1;
  return hasOwnDemand(lock) && mayBlock && !isUsual ? 1 : 0;
}

/** Clients that ask for a key are evidence that it is a lock. A setting is read too, but holds no token. */
export function tierOfMarker({ lock, marker }: Subject): number {
  if (isDisconnected(lock)) return 2;
  if (isContested(lock)) return renewingClients(lock.requests).length > 0 ? 1 : 2;
  return hasOwnDemand(lock) && (marker?.holds === 'owner' || namesWork(lock.ref.name)) ? 1 : 0;
}

/** A sign that fits other locks equally well would raise them all. */
export function hasOwnDemand(lock: LockSnapshot): boolean {
  return isWanted(lock) && (demandOf(lock.waiters)?.isAmbiguous !== true || waiterMayRenew(lock));
}

function hasEnded({ hasMoved, seemsMoved }: Subject): boolean {
  return hasMoved === true || seemsMoved === true;
}

function isUnusualHold(lock: LockSnapshot): boolean {
  return compareHold(lock) === 'unusual' && !isElection(lock);
}

/** By convention: the TTLs of the other locks of the listing. */
type PeerTtls = ReadonlyMap<string, readonly number[]>;

const noPeers: PeerTtls = new Map();

export function peerTtlsOf(peers: readonly Subject[]): PeerTtls {
  const groups = groupBy(peers, ({ lock }) => lock.recognition.convention);
  return new Map([...groups].map(([id, own]) => [id, own.map(({ lock }) => ttlMsOf(lock) ?? 0)]));
}

export function suspicionOf(subject: Subject, peers = noPeers): number {
  const { lock } = subject;
  const signs: Readonly<Record<keyof typeof points, boolean>> = {
    unusualHold: isUnusualHold(lock),
    missedRenewal: hasMissedRenewal(subject),
    symptom: symptomsOf(lock).some((code) => !queueSymptoms.includes(code)),
    doubtfulJob: isJobDoubtful(subject.job),
    waiters: isWanted(lock),
    doubtfulWaiters: !hasOwnDemand(lock) && isWanted(lock),
    signOfData:
      lock.recognition.confidence === 'low' && !hasOwnDemand(lock) && subject.job === undefined,
    election: isElection(lock),
    renewed: isRenewed(subject),
    liveJob: isJobLive(subject.job),
    usualHold: compareHold(lock) === 'usual',
    moved: hasEnded(subject),
  };
  const leaseMs = likelyLeaseMs(lock, peers);
  const ageMs = Math.max(knownAgeMs(lock), (leaseMs - (ttlMsOf(lock) ?? leaseMs)) / 4);
  const names = Object.keys(points) as (keyof typeof points)[];
  return names.reduce(
    (sum, name) => sum + (signs[name] ? points[name] : 0),
    queuePoints(lock) +
      magnitude(leaseMs) +
      2 * magnitude(signs.signOfData ? Math.min(ageMs, maxDoubtfulAgeMs) : ageMs),
  );
}

/** A longer queue adds less than a missed renewal. */
const maxCountedWaiters = 16;

/** Each doubling counts, so that a long queue outweighs a renewal that was seen by chance. */
function queuePoints(lock: LockSnapshot): number {
  const listed = demandOf(lock.waiters)?.count ?? waiterCount(lock);
  const count = Math.max(listed, isContested(lock) ? retryingClients(lock.requests).length : 0);
  return 1.5 * Math.log2(Math.min(Math.max(count, 1), maxCountedWaiters));
}

/** Few markers are locks, so each likelier one is a further sign that this one is data. */
export function suspicionOfMarkers(markers: readonly Subject[]): ReadonlyMap<Subject, number> {
  return new Map(
    markers
      .map((subject) => ({ subject, score: markerPoints(subject) }))
      .sort((a, b) => b.score - a.score)
      .map(({ subject, score }, position) => [subject, score + points.signOfData * position]),
  );
}

/** A setting is read as often as a lock is asked for, so requests only restore the age. */
function markerPoints({ lock, marker }: Subject): number {
  const ageMs = Math.min(knownAgeMs(lock), maxDoubtfulAgeMs);
  const asLock = points.symptom + magnitude(ttlMsOf(lock) ?? dayMs) + 2 * magnitude(ageMs);
  return asLock + points.signOfData * (marker === undefined ? 0 : doubtOf(marker));
}

/** 0 for no time, 1 for about ten seconds, 5 for a day. */
function magnitude(ms: number): number {
  return Math.log10(1 + Math.min(ms, dayMs) / 1000);
}

function knownAgeMs(lock: LockSnapshot): number {
  const { held = {}, sinceRenewal = {}, longestWait = {} } = timesOf(lock);
  const lowerBounds = [held, sinceRenewal, longestWait].map(({ likelyMs = 0, minMs = 0 }) =>
    Math.max(likelyMs, minMs),
  );
  // Waiters that poll keep resetting the idle time, so it says nothing about the age.
  const floorMs = isPolled(lock.waiters) ? maxDoubtfulAgeMs : minAgeMs;
  const statedMs = looksOld(lock) ? statedAgeMs(lock) : 0;
  return Math.max(floorMs, statedMs, ...lowerBounds, (held.maxMs ?? 0) / 2);
}

/** Redis does not store the lease. A similar lock with more time left suggests how long it was. */
function likelyLeaseMs(lock: LockSnapshot, peers: PeerTtls): number {
  const { lease, recognition } = lock;
  if (lease.kind !== 'ttl') return lease.kind === 'never' ? dayMs : usualSessionMs;
  const ttlMs = Math.max(0, ttlMsOf(lock) ?? 0);
  const ownMs = ttlMs + ((lock.bounds?.sinceRenewal ?? lock.bounds?.held)?.minMs ?? 0);
  const similarMs = peers.get(recognition.convention)?.filter((ms) => ms < 2 * ttlMs) ?? [];
  return valueOf(lease.grantedMs) ?? Math.max(ownMs, ...similarMs);
}

/** Most clients that renew do so after a third of the lease. */
function hasMissedRenewal({ lock, detail }: Subject): boolean {
  const leaseMs = storedLeaseMs(detail ?? lock) ?? Infinity;
  const intervalMs = lock.recorded?.grant?.renewals?.intervals?.longestMs ?? leaseMs / 3;
  return (timesOf(lock).sinceRenewal?.minMs ?? 0) > intervalMs + 1000;
}

function storedLeaseMs({ lease }: LockSnapshot): number | undefined {
  if (lease.kind === 'ttl') return valueOf(lease.grantedMs);
  return lease.kind === 'session' ? valueOf(lease.timeoutMs) : undefined;
}
