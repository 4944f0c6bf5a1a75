/** Plans a release without changing anything. */
import { toAbility } from '../../locks/ability.ts';
import type { Backend } from '../../locks/backend.ts';
import { blockingKeyNote } from '../../locks/model/effect.ts';
import { judgeLiveness, standingRenewal, type Liveness } from '../../locks/model/liveness.ts';
import type { LockJob } from '../../locks/model/job.ts';
import type { RenewalSample } from '../../locks/model/lease.ts';
import type { LockDetail, LockSnapshot, ServerView } from '../../locks/model/lock.ts';
import { lockNow } from '../../locks/model/lock-now.ts';
import type { ServerInfo } from '../../locks/model/server-info.ts';
import type { OwnerToken } from '../../locks/model/holder.ts';
import type {
  PreviewOptions,
  ReleaseOptions,
  ReleasePreview,
  Preflight,
} from '../../locks/model/release.ts';
import { withJobEvidence } from '../jobs/job-evidence.ts';
import { lookUpJobs } from '../jobs/look-up-jobs.ts';
import { observedEffects, permittedUndo, undoAbility } from './effects.ts';
import type { Guard, ReleaseRequest } from './guard.ts';
import { judgeGuards } from './guards/all.ts';
import { formatMismatch } from './guards/lock.ts';
import { quietMs } from './guards/operator.ts';
import { watchingHelps, renewalRefusesForMs } from './guards/owner.ts';
import { checkOverrides, standing, type Overrides } from './overrides.ts';
import { gone, inspectNamed, isAbsent, requirePrimary } from './presence.ts';
import { readMarkerAsLock } from './possible-lock.ts';
import { withPreflight } from './preflight.ts';
import { doubtAboutGrant, expectedMarks, requireExpected } from './expected-grant.ts';
import {
  joined,
  observe,
  untilRenewalMs,
  watch,
  type ObservationRequest,
  type OnProgress,
} from './observation.ts';
import type { RequestSample } from '../../locks/request-sampler.ts';
import { withSample } from './sampled-evidence.ts';
import { withLatestLease } from './latest-lease.ts';
import { sampleWithWaiters, type ObserveOption } from './waiters.ts';
import { expectValue } from '../../locks/model/grant-marks.ts';

export interface PlanRequest extends ReleaseRequest, ObservationRequest {
  /** The context's name. Undefined if the target was specified by URL. */
  readonly context: string | undefined;
  readonly overrides: Overrides;
  /** A person will read the plan, answer its questions, give a reason and confirm. */
  readonly dialogue?: boolean;
  /** Owner token of the operator's own record, with `holdMs`. */
  readonly holdOwner: OwnerToken;
  /** If a lease expires within this time, waiting is better than releasing. */
  readonly soonMs: number;
  /** Called if the lookup of the lock's job has to wait for its workers. */
  readonly onJobWait?: () => void;
  /** The value of `--sample`, and the function that takes that sample during the observation. */
  readonly sample?: number | 'off' | undefined;
  readonly takeSample?: (signal: AbortSignal) => Promise<RequestSample | undefined>;
}

/** Queries on the release log. Locks are identified by their names on the server. */
export interface ReleaseMemory {
  /** Why the log cannot be written, or undefined. */
  readonly problem: string | undefined;
  /** The time since this lock's last logged release, or undefined if there is none. */
  lastReleaseAgoMs(lock: string, clusterId: string | undefined): number | undefined;
  /** Counts the releases on one server that were logged in the last `ms` milliseconds. */
  releasesWithin(ms: number, clusterId: string | undefined): number;
}

/** What the plans of a release and of a cleanup have in common. */
export interface GuardedPlan {
  readonly request: PlanRequest;
  readonly display: string;
  readonly probe: ServerInfo;
  readonly detail: LockDetail;
  readonly guards: readonly Guard[];
  /** Guards that still refuse after overrides. The plan can be executed only if this is empty. */
  readonly refusedBy: readonly Guard[];
}

export interface ReleasePlan extends GuardedPlan {
  readonly sample: RenewalSample | undefined;
  readonly liveness: Liveness;
  readonly preview: ReleasePreview;
  /** The `--expect` value that binds a command to the grant of this plan. */
  readonly expectValue: string | undefined;
  /** Guards that the operator's statement or confirmation covers. */
  readonly unverified: readonly Guard[];
  /** Those of them that still need the answer that the holder has stopped. */
  readonly unanswered: readonly Guard[];
  /** The monotonic time that `detail` describes. */
  readonly evaluatedAtMs: number;
  /** With `watchesWhileAsking`: for how long `finishWatch` must still watch. */
  readonly watchLeftMs: number;
  readonly reading: GrantReading;
}

/** A grant as it was read before the observation. */
export interface GrantReading extends Pick<ReleasePlan, 'request' | 'probe' | 'preview'> {
  readonly read: LockDetail;
  readonly readAtMs: number;
  readonly preflight: Preflight;
  /** Why this may be a later grant than the one in `--expect`. */
  readonly grantDoubt: string | undefined;
  /** False if the release would be refused whatever an observation shows. */
  readonly possible: boolean;
  /** The background job that owns the lock. It is looked up during the observation. */
  readonly job?: LockJob | undefined;
}

/**
 * Reads the lock, observes its lease and evaluates the guards.
 * @throws {LockChanged} `already-gone` if the lock is not held, or `changed-hands` if the grant
 * does not match `expect`
 * @throws {UsageError} for an invalid override
 */
export async function planRelease(
  backend: Backend,
  request: PlanRequest,
  memory: ReleaseMemory,
  signal: AbortSignal,
  onProgress?: OnProgress,
): Promise<ReleasePlan> {
  const grant = await readGrant(backend, request, await backend.probe(signal), signal);
  const isObserved = needsObservation(grant, memory);
  const observed = sampleWithWaiters(
    backend,
    grant.read,
    isObserved ? waiterPeriodOf(request) : 'off',
    signal,
    async () => (isObserved ? observe(backend, grant, signal, onProgress) : undefined),
  );
  const ended = new AbortController();
  const [{ sample, waiters }, [job], requests] = await Promise.all([
    observed,
    lookUpJobs(backend, [grant.read], signal, { onWait: request.onJobWait }),
    request.takeSample?.(AbortSignal.any([signal, ended.signal])),
  ]).finally(() => {
    ended.abort();
  });
  const reading = { ...grant, job, read: withSample({ ...grant.read, waiters }, requests) };
  const latest = await withLatestLease(backend, grant.read, sample, signal);
  // The guards must see the renewal, even if the grant has ended since.
  const judged = latest?.outcome === 'renewed' ? latest : sample;
  return remembered(evaluatePlan(backend, reading, judged, memory));
}

/** A script that executes does not read the plan, so it does not wait for clients that poll. */
function waiterPeriodOf({ execute, interactive, observe: window }: PlanRequest): ObserveOption {
  if (execute && !interactive) return 'off';
  return typeof window === 'object' ? 'auto' : window;
}

/**
 * Watches for the rest of the time until a renewal is due, and evaluates the guards again.
 * @throws {LockChanged} the grant ended during the observation
 */
export async function finishWatch(
  backend: Backend,
  plan: ReleasePlan,
  memory: ReleaseMemory,
  signal: AbortSignal,
  onProgress?: OnProgress,
): Promise<ReleasePlan> {
  const { reading, sample, watchLeftMs: atMostMs } = plan;
  if (sample === undefined || atMostMs === 0) return plan;
  const rest = await watch(backend, reading, { atMostMs }, signal, onProgress);
  const finished = evaluatePlan(backend, reading, joined(sample, rest), memory);
  return remembered({ ...finished, watchLeftMs: 0 });
}

/** The next command then knows of the renewal, or need not watch for it again. */
async function remembered(plan: ReleasePlan): Promise<ReleasePlan> {
  const { request, detail, sample } = plan;
  const isWatched = sample?.outcome === 'not-renewed' && request.observe === 'auto';
  // The renewal may be known only from a deadline that has moved since the previous command.
  if (isWatched || sample?.outcome === 'renewed' || standingRenewal(detail, sample) !== undefined) {
    request.sightings?.noteWatch(detail, sample);
    await request.sightings?.save();
  }
  return plan;
}

/** @throws {LockChanged} `already-gone` or `changed-hands` */
export async function readGrant(
  backend: Backend,
  request: PlanRequest,
  probe: ServerInfo,
  signal: AbortSignal,
): Promise<GrantReading> {
  const inspected = await inspectGrant(backend, request, probe.server, signal);
  const read = request.sightings?.recall(inspected) ?? inspected;
  const readAtMs = performance.now();
  const grantDoubt = await doubtAboutGrant(request, read);
  const { options, preview } = plannedRelease(backend, read, releaseOptions(request, 0));
  const supported = probe.writable.can && preview.possible.can;
  const preflight: Preflight = supported
    ? await backend.preflight(read, options, signal)
    : { result: 'ok' };
  const possible = supported && preflight.result !== 'denied';
  // An account that may only read still gets the whole plan.
  const serverEffects = supported ? await backend.effects?.(read, options, signal) : undefined;
  const effects = [...(preview.effects ?? []), ...(serverEffects ?? [])];
  const planned = { ...preview, effects };
  return { request, probe, read, readAtMs, preview: planned, preflight, possible, grantDoubt };
}

/** Plans the only release that exists. The `end-session` guard still requires the flag. */
export function plannedRelease(
  backend: Backend,
  lock: LockSnapshot,
  requested: PreviewOptions,
): { readonly options: PreviewOptions; readonly preview: ReleasePreview } {
  const asRequested = backend.preview(lock, requested);
  const mismatch = formatMismatch(lock);
  if (mismatch !== undefined) {
    // The record is data, so the plan must not print its values.
    const nothing = { deletes: [], wakes: [], warnings: [], possible: toAbility(mismatch) };
    return { options: requested, preview: { ...asRequested, ...nothing } };
  }
  if (asRequested.endsSession !== true) return { options: requested, preview: asRequested };
  const options = { ...requested, endSession: true };
  return { options, preview: backend.preview(lock, options) };
}

export function needsObservation(
  { request, read, possible }: GrantReading,
  { problem }: ReleaseMemory,
): boolean {
  const { observe: forMs, overrides, soonMs } = request;
  if (!possible || problem !== undefined || forMs === 'off') return false;
  return forMs !== 'auto' || watchingHelps({ detail: read, soonMs }, overrides);
}

/** @throws {UsageError} an override of a guard that is hard for this lock */
export function evaluatePlan(
  backend: Backend,
  reading: GrantReading,
  sample: RenewalSample | undefined,
  memory: ReleaseMemory,
): ReleasePlan {
  const { request, probe, read, readAtMs, preview: predicted, preflight, grantDoubt } = reading;
  const held = backend.preview(read, {
    ...releaseOptions(request, 0),
    hold: { owner: request.holdOwner, ttlMs: 1 },
  });
  const evaluatedAtMs = performance.now();
  const detail = withJobEvidence(lockNow(read, sample, readAtMs, evaluatedAtMs), reading.job);
  const liveness = judgeLiveness(detail, sample);
  const effects = [...(predicted.effects ?? []), ...observedEffects(detail, predicted, sample)];
  const preview = { ...predicted, effects };
  // Without an observation, a second command would be refused for the next renewal too.
  const isRenewing =
    sample === undefined
      ? grantDoubt !== undefined
      : sample.outcome === 'renewed' || renewalRefusesForMs(detail, sample) > 0;
  const value = detail.identity && expectValue(detail.identity, isRenewing);
  const judged = judgeGuards({
    expectValue: value,
    grantDoubt,
    probe,
    detail,
    sample,
    job: reading.job,
    preview,
    holdPossible: held.possible.can && probe.capabilities.hold.can,
    request,
    soonMs: request.soonMs,
    lastReleaseAgoMs: memory.lastReleaseAgoMs(detail.ref.name, clusterIdOf(probe)),
    recentReleases: memory.releasesWithin(quietMs, clusterIdOf(probe)),
    auditProblem: memory.problem,
  });
  const guards = withPreflight(judged, preflight);
  checkOverrides(request.overrides, guards);
  return {
    request,
    display: backend.display,
    probe,
    detail,
    sample,
    liveness,
    expectValue: value,
    preview: {
      ...preview,
      atomicity: preflight.atomicity ?? preview.atomicity,
      undo: permittedUndo(undoAbility(backend, request, preview, detail), preflight),
    },
    guards,
    ...settle(standing(guards, request.overrides), request),
    evaluatedAtMs,
    watchLeftMs: watchLeftMs(request, detail, sample),
    reading,
  };
}

function watchLeftMs(
  { watchesWhileAsking, observe: window, overrides }: PlanRequest,
  detail: LockDetail,
  sample: RenewalSample | undefined,
): number {
  if (watchesWhileAsking !== true || window !== 'auto' || overrides.has('no-renewal')) return 0;
  // A claimed row that did not change has no sample of its lease.
  const isSilent =
    sample?.outcome === 'not-renewed' ||
    (sample?.outcome === 'not-applicable' && detail.lease.kind === 'ttl');
  return isSilent ? untilRenewalMs(detail, sample.windowMs) : 0;
}

/** Separates the blocking guards that the operator can answer for from those that refuse. */
function settle(
  blocking: readonly Guard[],
  { dialogue = false, holderStopped, overrides }: PlanRequest,
): Pick<ReleasePlan, 'refusedBy' | 'unverified' | 'unanswered'> {
  const isStated = holderStopped !== undefined;
  const unverified = blocking.filter(({ settledBy, unverifiable }) =>
    settledBy === undefined ? dialogue && unverifiable === true : dialogue || isStated,
  );
  // The override of one guard about the holder also answers for the evidence that the other lacks.
  const isVouchedFor = overrides.has('no-renewal') || overrides.has('owner-connection');
  const needsAnswer = ({ settledBy, unverifiable }: Guard): boolean =>
    settledBy !== undefined && !isStated && !(isVouchedFor && unverifiable === true);
  return {
    refusedBy: blocking.filter((guard) => !unverified.includes(guard)),
    unverified,
    unanswered: unverified.filter(needsAnswer),
  };
}

/**
 * @throws {LockChanged} `already-gone` or `changed-hands`
 * @throws {AbsentOnReplica}
 */
export async function inspectGrant(
  backend: Backend,
  request: PlanRequest,
  server: ServerView,
  signal: AbortSignal,
): Promise<LockDetail> {
  const named = await inspectNamed(backend, request.ref, signal);
  const detail =
    named && request.dialogue === true ? await readMarkerAsLock(backend, named, signal) : named;
  // "Already gone" would suggest that clients can continue. The plan explains why they cannot.
  if (
    detail?.state === 'orphan-waiters' &&
    detail.notes.some(({ code }) => code === blockingKeyNote)
  )
    return detail;
  if (detail === undefined || isAbsent(detail, request.ref.holder)) {
    requirePrimary(request.ref, detail?.server ?? server);
    const located =
      detail === undefined ? await backend.locate?.(request.ref.name, signal) : undefined;
    throw gone(backend, request, detail, located);
  }
  requireExpected(request, detail);
  return detail;
}

/** Converts the operator's request to backend options. */
export function releaseOptions(request: PlanRequest, timeoutMs: number): ReleaseOptions {
  const { holdMs, holdOwner, endSession, fenceFloor, overrides } = request;
  return {
    timeoutMs,
    endSession,
    edit: request.edit,
    sameLease: !overrides.has('no-renewal') || expectedMarks(request)?.lease !== undefined,
    ...(overrides.has('account-may-release') && { acceptsIncomplete: true }),
    ...(fenceFloor === undefined ? {} : { fenceFloor }),
    ...(holdMs === undefined ? {} : { hold: { owner: holdOwner, ttlMs: holdMs } }),
  };
}

export function clusterIdOf(probe: ServerInfo): string | undefined {
  return probe.clusterId.kind === 'unknown' ? undefined : probe.clusterId.value;
}
