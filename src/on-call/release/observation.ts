/** Decides for how long a release watches the lease, and watches it. */
import { formatDuration } from '../../base/domain/duration.ts';
import { expectedError } from '../../base/domain/errors.ts';
import { mapKnown, valueOf } from '../../base/domain/known.ts';
import type { ObservationWindow, RenewalSample } from '../../locks/model/lease.ts';
import { watchedLease } from '../../locks/model/lock-now.ts';
import type { LockDetail, LockSnapshot } from '../../locks/model/lock.ts';
import type { Backend } from '../../locks/backend.ts';
import { anyRenewalFractions } from '../../locks/conventions/renewal.ts';
import type { Sightings } from '../sightings/sightings.ts';
import { riseOf } from '../../locks/model/counter.ts';
import { countChanged, changed, grantWords, type GrantRequest } from './expected-grant.ts';
import type { ReleaseRequest } from './guard.ts';
import { renewalRefusesForMs } from './guards/owner.ts';
import { gone, inspectAgain, requirePrimary } from './presence.ts';

export interface ObservationRequest extends GrantRequest, Pick<ReleaseRequest, 'holderStopped'> {
  /** How long to observe the lease. `auto` skips observation if overrides make it unnecessary. */
  readonly observe: ObservationWindow | 'off';
  /** What earlier commands saw. */
  readonly sightings?: Sightings;
  /** The caller prompts the operator, and meanwhile waits for a renewal with `finishWatch`. */
  readonly watchesWhileAsking?: boolean;
}

interface ObservedGrant {
  readonly read: LockDetail;
  readonly request: ObservationRequest;
}

export type OnProgress = (elapsedMs: number, totalMs: number) => void;

/** A release waits for a renewal that is due within this time. */
const maxDueInMs = 45_000;
/** The most by which a running client is expected to be late. */
const maxDelayMs = 2000;

/**
 * For how much longer to watch, until the holder has renewed by the schedule of its library. Of
 * several libraries, the latest one counts that is not too far off. Zero if there is none.
 * An unknown library counts as all of them.
 * If the server does not store the lease, it is at least the TTL plus the silence.
 * That gives the latest possible renewal, because a longer lease is due sooner.
 * @param silentMs for how long the lease has been seen not to be renewed
 */
export function untilRenewalMs(lock: LockSnapshot, silentMs: number): number {
  const lease = watchedLease(lock);
  const windowMs = (leaseMs: number, dueInMs: number): number =>
    dueInMs > maxDueInMs ? 0 : Math.max(0, Math.ceil(dueInMs + Math.min(maxDelayMs, leaseMs / 10)));
  const { renewalFractions = anyRenewalFractions } = lock;
  const latestMs = (leaseMs: number, leftMs: number): number =>
    Math.max(
      0,
      ...renewalFractions.map((one) => windowMs(leaseMs, Math.round(leftMs - (1 - one) * leaseMs))),
    );
  if (lease.kind === 'session') {
    const timeoutMs = valueOf(lease.timeoutMs) ?? 0;
    return latestMs(timeoutMs, timeoutMs - silentMs);
  }
  if (lease.kind !== 'ttl' || lease.ttlMs <= 0) return 0;
  return latestMs(Math.max(valueOf(lease.grantedMs) ?? 0, lease.ttlMs + silentMs), lease.ttlMs);
}

/** For `show`, which does not wait so long: a period that includes a renewal, whenever it begins. */
export function longerWatchMs(
  lock: LockSnapshot,
  sample: RenewalSample | undefined,
): number | undefined {
  if (sample?.outcome !== 'not-renewed') return undefined;
  const dueMs = untilRenewalMs(lock, sample.windowMs);
  return dueMs > maxDelayMs ? sample.windowMs + dueMs : undefined;
}

/** If the operator says that a holder has stopped since its last renewal, the next one must stay out. */
function statedStopMs({ read, request }: ObservedGrant): number {
  return request.holderStopped === undefined ? 0 : renewalRefusesForMs(read);
}

function requiredMs(grant: ObservedGrant, silentMs: number): number {
  const { read, request } = grant;
  const dueMs = request.watchesWhileAsking === true ? 0 : untilRenewalMs(read, silentMs);
  return Math.max(dueMs, statedStopMs(grant));
}

export function windowOf(grant: ObservedGrant): ObservationWindow {
  const { observe: given } = grant.request;
  if (given !== 'auto') return given === 'off' ? 0 : given;
  const atLeastMs = requiredMs(grant, 0);
  return atLeastMs > 0 ? { atLeastMs } : 'auto';
}

/**
 * Continues the observation of an earlier command, if there was one.
 * @throws {LockChanged} the grant ended during the observation
 */
export async function observe(
  backend: Backend,
  grant: ObservedGrant,
  signal: AbortSignal,
  onProgress?: OnProgress,
): Promise<RenewalSample> {
  const { read, request } = grant;
  const canContinue = request.observe === 'auto' && statedStopMs(grant) === 0;
  const earlier = canContinue ? request.sightings?.continuedSample(read) : undefined;
  if (earlier === undefined) return watch(backend, grant, windowOf(grant), signal, onProgress);
  const atMostMs = requiredMs(grant, earlier.windowMs);
  return atMostMs === 0
    ? earlier
    : joined(earlier, await watch(backend, grant, { atMostMs }, signal, onProgress));
}

/** Two consecutive observations as one. */
export function joined(earlier: RenewalSample, later: RenewalSample): RenewalSample {
  if (later.outcome !== 'not-renewed' || later.lastRenewal !== undefined) return later;
  const windowMs = earlier.windowMs + later.windowMs;
  return {
    ...later,
    windowMs,
    neededMs: mapKnown(later.neededMs, (ms) => ms + earlier.windowMs),
    note: `no renewal in ${formatDuration(windowMs)}`,
  };
}

/** @throws {LockChanged} the grant ended during the observation */
export async function watch(
  backend: Backend,
  { read: detail, request }: ObservedGrant,
  window: ObservationWindow,
  signal: AbortSignal,
  onProgress?: OnProgress,
): Promise<RenewalSample> {
  const sample = await backend.sample(detail, window, signal, onProgress);
  if (sample.outcome === 'gone') {
    requirePrimary(request.ref, detail.server);
    throw gone(backend, request, detail);
  }
  if (sample.outcome === 'changed-hands') {
    const now = await inspectAgain(backend, detail, signal).catch(expectedError);
    const rise = now instanceof Error ? undefined : riseOf(detail, now);
    if (rise !== undefined) throw countChanged(request, rise.text);
    const isNamed = !(now instanceof Error) && now?.identity !== undefined;
    const successor = isNamed ? grantWords(now) : 'another holder';
    throw changed(request, `${grantWords(detail)} → ${successor}: ${sample.note}`);
  }
  return sample;
}
