/**
 * Plans the release of captured grants. A capture only selects them: each lock is read again and
 * has its own guards. Locks are read one at a time, before and after one shared observation period.
 */
import { formatDuration } from '../../base/domain/duration.ts';
import { LockChanged, PermissionError, UsageError } from '../../base/domain/errors.ts';
import type { RenewalSample } from '../../locks/model/lease.ts';
import {
  isOtherRecord,
  mayBeData,
  type LockRef,
  type LockSnapshot,
} from '../../locks/model/lock.ts';
import { minWindowMsOf } from '../../locks/model/renewal.ts';
import type { ServerInfo } from '../../locks/model/server-info.ts';
import type { Text } from '../../base/domain/text.ts';
import { sleep } from '../../base/domain/waiting.ts';
import type { Backend } from '../../locks/backend.ts';
import { usefulWindowMs, windowLengthMs } from '../../locks/lease-sampler.ts';
import { lookUpJobs } from '../jobs/look-up-jobs.ts';
import { compareReads } from './deadline.ts';
import {
  evaluatePlan,
  inspectGrant,
  needsObservation,
  readGrant,
  type GrantReading,
  type PlanRequest,
  type ReleaseMemory,
  type ReleasePlan,
} from './plan.ts';
import { AbsentOnReplica } from './presence.ts';
import { ttlMsOf } from '../../locks/model/lock-now.ts';
import { noSample } from '../../locks/model/liveness.ts';
import { expectValue } from '../../locks/model/grant-marks.ts';
import { observe, windowOf } from './observation.ts';

export interface SkippedLock {
  readonly lock: Text;
  readonly outcome: 'already-gone' | 'changed-hands' | 'refused';
  readonly reason: string;
}

export interface BulkPlan {
  readonly ready: readonly ReleasePlan[];
  readonly refused: readonly ReleasePlan[];
  /** Locks for which no plan could be made. */
  readonly skipped: readonly SkippedLock[];
  readonly observeMs: number;
}

interface BulkContext {
  readonly backend: Backend;
  readonly probe: ServerInfo;
  readonly memory: ReleaseMemory;
  readonly signal: AbortSignal;
  readonly requestFor: (name: Text) => PlanRequest;
  readonly onProgress: (text: string) => void;
}

interface Candidate {
  readonly captured: LockSnapshot;
  readonly grant: GrantReading;
  /** Undefined if the lock is not observed. */
  readonly windowMs: number | undefined;
}

export async function planBulkRelease(
  locks: readonly LockSnapshot[],
  context: BulkContext,
): Promise<BulkPlan> {
  const { backend, memory, signal, onProgress } = context;
  const skipped: SkippedLock[] = [];
  const candidates: Candidate[] = [];
  for (const [index, lock] of locks.entries()) {
    onProgress(`reading lock ${index + 1} of ${locks.length}…`);
    try {
      candidates.push(await readCandidate(lock, context));
    } catch (error) {
      skipped.push(toSkipped(lock, error));
    }
  }
  const observeMs = candidates.reduce((max, { windowMs = 0 }) => Math.max(max, windowMs), 0);
  if (observeMs > 0) onProgress(`observing the leases for ${formatDuration(observeMs)}…`);
  const reads = candidates.map(({ grant }) => grant.read);
  const onWait = (): void => {
    onProgress('looking for the jobs…');
  };
  const [jobs] = await Promise.all([
    lookUpJobs(backend, reads, signal, { onWait }),
    sleep(observeMs, signal),
  ]);
  const bulkMemory: ReleaseMemory = {
    problem: memory.problem,
    lastReleaseAgoMs: (lock, clusterId) => memory.lastReleaseAgoMs(lock, clusterId),
    // The operator confirms the number of locks, which replaces `not-many`.
    releasesWithin: () => 0,
  };
  const plans: ReleasePlan[] = [];
  for (const [at, one] of candidates.entries()) {
    try {
      const sample = one.windowMs === undefined ? undefined : await sampleAfter(one, context);
      plans.push(evaluatePlan(backend, { ...one.grant, job: jobs[at] }, sample, bulkMemory));
    } catch (error) {
      skipped.push(toSkipped(one.captured, error));
    }
  }
  const ready = plans.filter(({ refusedBy }) => refusedBy.length === 0);
  const refused = plans.filter(({ refusedBy }) => refusedBy.length > 0);
  return { ready, refused, skipped, observeMs };
}

/** Rethrows an error that is not specific to this lock. */
function toSkipped({ ref }: LockSnapshot, error: unknown): SkippedLock {
  if (error instanceof LockChanged) {
    const outcome = error.code === 'already-gone' ? 'already-gone' : 'changed-hands';
    return { lock: ref.name, outcome, reason: error.message };
  }
  const isRefusal =
    error instanceof UsageError ||
    error instanceof PermissionError ||
    error instanceof AbsentOnReplica;
  if (!isRefusal) throw error;
  return { lock: ref.name, outcome: 'refused', reason: error.message };
}

async function readCandidate(captured: LockSnapshot, context: BulkContext): Promise<Candidate> {
  const { backend, probe, memory, signal, requestFor } = context;
  const { identity, ref } = captured;
  if (identity === undefined || isOtherRecord(captured)) {
    throw new UsageError(
      'the capture file does not identify one holder to release; inspect the lock with `fencepost show`',
      { code: 'no-grant' },
    );
  }
  const base = requestFor(ref.name);
  const expect = expectValue(identity, base.overrides.has('no-renewal'));
  const request: PlanRequest = { ...base, ref: refOf(captured, base.ref), expect, isBulk: true };
  const grant = await readGrant(backend, request, probe, signal);
  if (!needsObservation(grant, memory)) return { captured, grant, windowMs: undefined };
  const ttlMs = ttlMsOf(grant.read);
  // A row or a session shows progress without a lease.
  const canChange =
    ttlMs !== undefined || grant.preview.row !== undefined || grant.preview.endsSession === true;
  if (!canChange && (await sampleOnce(grant, context)).outcome === 'not-applicable')
    return { captured, grant, windowMs: 0 };
  const windowMs = Math.max(
    minWindowMsOf(grant.read.lease),
    windowLengthMs(windowOf(grant), usefulWindowMs(ttlMs)),
  );
  return { captured, grant, windowMs };
}

/** `--convention` settles a doubt. It must not strip the other locks of their library's guards. */
function refOf(captured: LockSnapshot, given: LockRef): LockRef {
  const { recognition, ref } = captured;
  // A stored convention must not turn a doubtful match into one that the operator forced.
  if (recognition.confidence === 'low' || mayBeData(captured)) return given;
  const fits = [recognition.convention, ...recognition.candidates];
  return fits.some((id) => id === given.convention) ? { ...ref, ...given } : ref;
}

/** Without a TTL, the backend compares the heartbeat, if there is one, with that of the first read. */
function sampleOnce(grant: GrantReading, { backend, signal }: BulkContext): Promise<RenewalSample> {
  return observe(backend, { ...grant, request: { ...grant.request, observe: 0 } }, signal);
}

async function sampleAfter(
  { captured, grant }: Candidate,
  context: BulkContext,
): Promise<RenewalSample> {
  const { read, readAtMs, request, probe } = grant;
  if (ttlMsOf(read) === undefined) return sampleOnce(grant, context);
  const atMs = performance.now();
  const now = await inspectGrant(context.backend, request, probe.server, context.signal);
  const receivedAtMs = performance.now();
  const sinceCapture = compareReads(captured, readAtMs, now, atMs, receivedAtMs);
  if (sinceCapture?.outcome === 'renewed') {
    const note = 'the lease was renewed after the capture was saved';
    return { ...sinceCapture, lastRenewal: undefined, note };
  }
  return (
    compareReads(read, readAtMs, now, atMs, receivedAtMs) ??
    noSample('discarded', 'the TTL was reset or removed, or the server answered too slowly')
  );
}
