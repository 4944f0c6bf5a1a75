/** Observes several locks, on any number of targets, during one shared period. */
import pLimit from 'p-limit';
import { FencepostError } from '../../base/domain/errors.ts';
import { valueOf } from '../../base/domain/known.ts';
import {
  blocksOthers,
  compareHold,
  diagnoseHolder,
  isElection,
  warning,
  withNotes,
} from '../../locks/model/diagnosis.ts';
import { countOf, riseOf } from '../../locks/model/counter.ts';
import type { Waiters } from '../../locks/model/holder.ts';
import type { LockJob } from '../../locks/model/job.ts';
import type { RenewalSample } from '../../locks/model/lease.ts';
import type { LockDetail, LockNote, LockSnapshot } from '../../locks/model/lock.ts';
import { sleep } from '../../base/domain/waiting.ts';
import type { UndecidedCode } from '../reports/stuck.ts';
import type { Backend } from '../../locks/backend.ts';
import type { MarkerCandidate } from '../../locks/markers.ts';
import { lockNow, serverToken } from '../../locks/model/lock-now.ts';
import { narrowed, timesOf } from '../../locks/model/times.ts';
import { compareReads } from '../release/deadline.ts';
import { periodMsOf, type ObserveOption } from '../release/waiters.ts';

/** A listed lock. The observation updates it. */
export interface Subject {
  /** The index of its target. */
  readonly target: number;
  lock: LockSnapshot;
  /** The monotonic time that `lock` describes. */
  readAtMs: number;
  /** Why the holder is not known to be healthy. */
  undecided: UndecidedCode | undefined;
  detail?: LockDetail;
  job?: LockJob | undefined;
  isGone?: true;
  sample?: RenewalSample;
  /** The listed grant has ended. */
  hasMoved?: true;
  /** A cheaper read than an inspection no longer found the listed grant. */
  seemsMoved?: true;
  /** How its count has risen. The holder may or may not be the listed one. */
  rise?: string;
  /** Its age alone would make it suspect, so it is observed for signs of work. */
  readonly isOld?: boolean;
  isInCycle?: boolean;
  /** A word or `--owner` has selected it, so it is listed even without a symptom. */
  readonly isSought?: boolean;
  /** Set if the record is not recognized as a lock. It is ranked, but not observed. */
  readonly marker?: MarkerCandidate;
}

/** A longer lease is unlikely to be renewed within the default period. */
const maxAutoTtlMs = 60_000;
const inspectionsInFlight = 4;

export function hasObservableLease(
  { state, lease }: LockSnapshot,
  observe: ObserveOption,
): boolean {
  if (state !== 'held' || observe === 'off' || lease.kind === 'session') return false;
  return observe !== 'auto' || (lease.kind === 'ttl' && lease.ttlMs <= maxAutoTtlMs);
}

export class Observer {
  readonly #backends: readonly (Backend | undefined)[];
  readonly #observe: ObserveOption;
  readonly #signal: AbortSignal;
  readonly #limit = pLimit(inspectionsInFlight);

  constructor(
    backends: readonly (Backend | undefined)[],
    observe: ObserveOption,
    signal: AbortSignal,
  ) {
    this.#backends = backends;
    this.#observe = observe;
    this.#signal = signal;
  }

  async inspect(subjects: readonly Subject[]): Promise<void> {
    await this.#each(subjects, (subject, backend) => this.#inspect(subject, backend));
  }

  /** @returns the duration of the observation, or 0 if waiting could not decide anything */
  async watch(subjects: readonly Subject[]): Promise<number> {
    const observed = subjects.filter((one) => one.detail !== undefined && this.#canDecide(one));
    if (observed.length === 0) return 0;
    const startedMs = performance.now();
    await this.#each(observed, (subject, backend) => this.#watch(subject, backend));
    return Math.round(performance.now() - startedMs);
  }

  #canDecide({ lock, isInCycle, isOld }: Subject): boolean {
    if (this.#observe === 'off') return false;
    const hasQueue = lock.state === 'held' && blocksOthers(lock);
    return (
      isInCycle === true || isOld === true || hasQueue || hasObservableLease(lock, this.#observe)
    );
  }

  async #each(
    subjects: readonly Subject[],
    step: (subject: Subject, backend: Backend) => Promise<unknown>,
  ): Promise<void> {
    const attempt = async (subject: Subject): Promise<void> => {
      const backend = this.#backends[subject.target];
      try {
        if (backend !== undefined) await step(subject, backend);
      } catch (error) {
        if (!(error instanceof FencepostError) || this.#signal.aborted) throw error;
        subject.undecided = 'failed';
      }
    };
    await Promise.all(subjects.map(attempt));
  }

  /** @returns whether the listed grant is still there */
  async #inspect(subject: Subject, backend: Backend): Promise<boolean> {
    const { lock } = subject;
    const { sentAtMs, detail } = await this.#limit(async () => ({
      sentAtMs: performance.now(),
      detail: await backend.inspect(lock.ref, this.#signal),
    }));
    if (recordRise(subject, detail)) return false;
    if (detail === undefined || grantOf(detail) !== grantOf(lock)) {
      recordProgress(subject, detail === undefined || detail.state === 'free');
      return false;
    }
    // A reference that names its convention must not raise the confidence of the recognition.
    subject.detail = { ...detail, recognition: lock.recognition };
    subject.lock = withNotes(
      (detail.chain?.length ?? 0) > 1 ? withNewChain(lock, detail) : lock,
      detail.notes,
    );
    recordReread(subject, detail, sentAtMs);
    subject.lock = diagnoseHolder(subject.lock, detail.evidence, undefined);
    return true;
  }

  async #watch(subject: Subject, backend: Backend): Promise<void> {
    const periodMs = periodMsOf(this.#observe);
    const { detail } = subject;
    const canSample = subject.isOld === true || hasObservableLease(subject.lock, this.#observe);
    if (detail?.identity !== undefined && canSample) {
      const sample = await backend.sample(detail, periodMs, this.#signal);
      if (sample.outcome === 'changed-hands' && countOf(subject.lock) !== undefined) {
        const now = await this.#limit(() => backend.inspect(detail.ref, this.#signal));
        if (recordRise(subject, now)) return;
      }
      const nowMs = performance.now();
      const lock = lockNow(subject.lock, sample, subject.readAtMs, nowMs);
      subject.lock = diagnoseHolder(lock, detail.evidence, sample);
      subject.readAtMs = nowMs;
      recordSample(subject, sample);
      if (sample.outcome === 'not-renewed') recordStall(subject);
      return;
    }
    await sleep(periodMs, this.#signal);
    if (await this.#inspect(subject, backend)) recordStall(subject);
  }
}

/** Unlike the identity, this also exists for a lock with several holders. */
export function grantOf({ holders, fence, identity }: LockSnapshot): string {
  // A pooled session blocks others in one transaction after another.
  if (identity?.isTransaction === true) return identity.expect;
  const owners = (valueOf(holders) ?? []).map(({ owner, record }) => record ?? owner).sort();
  return [fence.kind === 'token' ? fence.token : '', ...owners].join('\n');
}

/**
 * Updates the times of a subject from a later read of its grant, which may show a renewal.
 * The listing may have reset the idle time, so its bounds are kept while they hold.
 */
export function recordReread(subject: Subject, detail: LockSnapshot, sentAtMs: number): void {
  const { lock, readAtMs } = subject;
  const nowMs = performance.now();
  const sample = compareReads(lock, readAtMs, detail, sentAtMs, nowMs);
  // A slow request must not make the deadline look earlier, or the next read would show a renewal.
  const now = lockNow(lock, sample, readAtMs, sample === undefined ? nowMs : sentAtMs);
  const sinceRenewal = narrowed(detail.bounds?.sinceRenewal, sample && now.bounds?.sinceRenewal);
  // A database session can have unlocked and locked again between the two reads.
  const mayBeNew = lock.lease.kind === 'session' && serverToken(lock) === undefined;
  const held = narrowed(detail.bounds?.held, mayBeNew ? undefined : now.bounds?.held);
  subject.lock = { ...now, bounds: { held, sinceRenewal } };
  subject.readAtMs = nowMs;
  if (sample?.outcome === 'renewed') recordSample(subject, sample);
}

/** A greater step is more likely the process ID of another holder. */
const maxUsualRise = 100;

/** @returns whether the later read differs by a count that has risen, which is a sign of callers */
export function recordRise(subject: Subject, now: LockSnapshot | undefined): boolean {
  const { lock } = subject;
  const rise = riseOf(lock, now);
  if (now === undefined || rise === undefined) return false;
  const demand = { seen: 'requests', isAmbiguous: rise.by > maxUsualRise } as const;
  const waiters: Waiters =
    lock.waiters.kind === 'unknown' ? { kind: 'unknown', reason: rise.text, demand } : lock.waiters;
  subject.lock = { ...lock, holders: now.holders, identity: now.identity, waiters };
  subject.rise = rise.text;
  return true;
}

/** These notes describe the waits of one moment. */
function withoutWaitNotes(lock: LockSnapshot): LockSnapshot {
  const codes = ['blocker', 'backup-blocks', 'holder-blocked', 'waiter-may-lose-data'];
  return { ...lock, notes: lock.notes.filter(({ code }) => !codes.includes(code)) };
}

function withNewChain(
  lock: LockSnapshot,
  { chain, blockedBy, heldForMs, waiters }: LockDetail,
): LockSnapshot {
  return { ...withoutWaitNotes(lock), chain, blockedBy, heldForMs, waiters };
}

function recordProgress(subject: Subject, isGone: boolean): void {
  subject.undecided = undefined;
  subject.hasMoved = true;
  subject.isInCycle = false;
  subject.lock = withoutWaitNotes(subject.lock);
  if (isGone) subject.isGone = true;
}

function recordStall(subject: Subject): void {
  if (!blocksOthers({ ...subject.lock, waiters: (subject.detail ?? subject.lock).waiters })) return;
  if (subject.lock.notes.some(({ code }) => code === 'blocker')) return;
  subject.lock = withNotes(subject.lock, [queueNote(subject.lock)]);
}

/** A healthy holder also outlasts an observation of a few seconds. */
const stalledMs = 300_000;

function queueNote(lock: LockSnapshot): LockNote {
  const isLong = (timesOf(lock).held?.minMs ?? 0) >= stalledMs || compareHold(lock) === 'unusual';
  return isLong
    ? warning('stalled-queue', 'others wait, and the holder has not changed for a long time')
    : warning('contended', 'others waited throughout the observation');
}

function recordSample(subject: Subject, sample: RenewalSample): void {
  const { lock } = subject;
  const { outcome } = sample;
  subject.sample = sample;
  if (outcome === 'gone' || outcome === 'changed-hands')
    recordProgress(subject, outcome === 'gone');
  else if (outcome === 'renewed')
    subject.undecided =
      lock.heldForMs.kind === 'known' || isElection(lock) ? undefined : 'age-unknown';
  else if (outcome === 'not-renewed') subject.undecided = 'no-renewal-seen';
  else if (outcome === 'discarded') subject.undecided = 'failed';
}
