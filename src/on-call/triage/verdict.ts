/** Decides whether a lock with a symptom is stuck, suspect or undecided. Pure. */
import { formatDuration } from '../../base/domain/duration.ts';
import { blockingKeyNote } from '../../locks/model/effect.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import { type StuckDiagnosis, type LockVerdict, noEvidence } from '../reports/stuck.ts';
import { hasJobEnded, isJobLive, mayJobHaveEnded } from '../../locks/model/job.ts';
import { jobLine } from '../reports/job.ts';
import type { Subject } from './observe.ts';
import { causeOf, isDisconnected, oldHoldMs, selfWaitNote } from '../../locks/model/diagnosis.ts';
import { renewingClients } from '../../locks/model/requests.ts';
import { clientWords, retryCell } from '../reports/requests.ts';
import { proofOf } from '../../locks/model/proof.ts';
import { statedAgeMs, storedHoldMs } from './age.ts';
import {
  hasSignOfLife,
  isExtendedAnonymously,
  renewalReasons,
  waiterMayRenew,
  type HolderFacts,
} from '../../locks/model/liveness.ts';

const idleTransactionMs = 10_000;
/** The holder of a session lock is idle while it works elsewhere. */
const idleSessionMs = 600_000;

/** These can block other clients although the holder works. */
const faults: ReadonlySet<string> = new Set([
  'wait-cycle',
  'may-exceed-max-hold',
  'no-session',
  'holder-blocks',
  'extra-rows',
  'stranded-in-pool',
  'implausible-deadline',
  'dead-waiter',
  'stranded-waiter',
  'reader-expired',
  'count-missing',
  'no-permits',
  'awaiting-fencing',
  'unreadable-instant',
]);
/** These suggest that the holder has stopped, unless it is seen to work. */
const lapses: ReadonlySet<string> = new Set([
  'dead-holder',
  'job-ended',
  'lease-overdue',
  'failed-migration',
  'no-owner',
]);
/** These only show that the lock would outlast its holder. */
const unbounded: ReadonlySet<string> = new Set(['no-ttl', 'implausible-ttl', 'migration-lock']);

export function verdictOf(subject: Subject, nowMs = Date.now()): LockVerdict {
  if (subject.hasMoved || (subject.seemsMoved && subject.detail === undefined))
    return { verdict: 'undecided', evidence: 'the holder has changed since the listing' };
  if (subject.rise !== undefined) return { verdict: 'undecided', evidence: subject.rise };
  // Such a record may be application data, which blocks nobody.
  if (subject.marker !== undefined)
    return { verdict: 'undecided', evidence: markerEvidence(subject, nowMs) };
  return verdictOfHold(subject, nowMs);
}

function verdictOfHold(subject: Subject, nowMs: number): LockVerdict {
  const { lock, job } = subject;
  const work = signOfWork(subject);
  const proof = proofOf(lock, job, work !== undefined);
  if (proof !== undefined) return { verdict: 'stuck', evidence: proof };
  const suspicion =
    warningIn(lock, faults) ??
    queueFault(lock) ??
    (work === undefined ? signOfStop(subject) : undefined);
  if (suspicion !== undefined) return { verdict: 'suspect', evidence: suspicion };
  return {
    verdict: 'undecided',
    evidence: work ?? (job ? jobLine(job) : openEvidence(lock, nowMs)),
  };
}

function markerEvidence(subject: Subject, nowMs: number): string {
  if (isDisconnected(subject.lock))
    return 'its session is not connected, so the holder has probably stopped';
  return signOfWork(subject) ?? openEvidence(subject.lock, nowMs);
}

function signOfStop(subject: Subject): string | undefined {
  const { lock, job } = subject;
  if (job !== undefined && mayJobHaveEnded(job)) return jobLine(job);
  return signOfDeath(subject) ?? warningIn(lock, lapses) ?? idleBlocker(lock) ?? oldAge(lock);
}

/** The diagnosis of a lock, without a command. */
export function diagnosisOf(subject: Subject): StuckDiagnosis {
  const { code, text, advice } = causeOf(subject.lock);
  return { cause: code, text, ...verdictOf(subject), advice, command: undefined };
}

/** What is known about a lock whose holder shows no sign of life or death. */
function openEvidence(lock: LockSnapshot, nowMs: number): string {
  const retries = retryCell(lock.requests);
  if (retries !== undefined) return `in the sample, ${retries}, and no client renewed it`;
  if (!looksOld(lock, nowMs)) return noEvidence;
  return `its timestamp is ${formatDuration(statedAgeMs(lock, nowMs))} old, if the clocks agree`;
}

function warningIn({ notes }: LockSnapshot, codes: ReadonlySet<string>): string | undefined {
  return notes.find(({ code, severity }) => severity === 'warn' && codes.has(code))?.text;
}

/** A semaphore that only counts its permits has waiters and no known holder whenever it is full. */
function queueFault(lock: LockSnapshot): string | undefined {
  if (lock.state === 'orphan-waiters' && lock.mode !== 'semaphore')
    return warningIn(lock, new Set([blockingKeyNote])) ?? 'clients wait for a free lock';
  const [root, ...blocked] = lock.chain ?? [];
  const waitsForIdle =
    /^(?:idle|sleep)/i.test(root?.state ?? '') &&
    (blocked.at(-1)?.waitedMs ?? 0) >= idleTransactionMs;
  return waitsForIdle ? warningIn(lock, new Set(['holder-blocked'])) : selfWaitNote(lock)?.text;
}

function holderFacts({ lock, detail }: Subject): HolderFacts {
  return { ...lock, evidence: detail?.evidence ?? [] };
}

/** The finding that supports a verdict about the holder, or else what its renewals show. */
function supportOf(subject: Subject): string | undefined {
  const sign = subject.detail?.evidence.find(({ points }) => points !== 'none');
  return (sign && valueOf(sign.finding)) ?? renewalReasons(subject.lock, subject.sample).at(-1);
}

function signOfWork(subject: Subject): string | undefined {
  if (subject.job && isJobLive(subject.job)) return jobLine(subject.job);
  const [renewer] = renewingClients(subject.lock.requests);
  if (renewer !== undefined) return `renewed by ${clientWords(renewer)}`;
  return signOfRenewal(subject);
}

function signOfRenewal(subject: Subject): string | undefined {
  if (waiterMayRenew(subject.lock) && !hasJobEnded(subject.job))
    return 'its TTL is reset constantly, perhaps by a waiter';
  if (isExtendedAnonymously(subject.lock, subject.sample))
    return 'its TTL is extended, by the holder or a waiter';
  if (subject.sample?.outcome === 'renewed') return 'the holder was active during the observation';
  return hasSignOfLife(holderFacts(subject), subject.sample) ? supportOf(subject) : undefined;
}

function signOfDeath(subject: Subject): string | undefined {
  const isDead = subject.lock.notes.some(({ code }) => code === 'dead-holder');
  return isDead ? supportOf(subject) : undefined;
}

/** The hold time of a session that has waiters is the time since its last statement. */
function idleBlocker(lock: LockSnapshot): string | undefined {
  const codes = lock.notes.map(({ code }) => code);
  if (!codes.includes('blocker') || codes.includes('backup-blocks')) return undefined;
  const idleMs = lock.heldForMs.kind === 'partial' ? lock.heldForMs.value : 0;
  const limitMs = lock.recognition.convention === 'blocker' ? idleTransactionMs : idleSessionMs;
  return idleMs >= limitMs ? `no statement for ${formatDuration(idleMs)}` : undefined;
}

/** Whether the age that the record states would make the lock suspect, if one clock had measured it. */
export function looksOld(lock: LockSnapshot, nowMs = Date.now()): boolean {
  return (
    oldAge(lock) !== undefined || (outlastsHolder(lock) && statedAgeMs(lock, nowMs) >= oldHoldMs)
  );
}

/** A claim has already been compared with the other rows of its table. */
function outlastsHolder(lock: LockSnapshot): boolean {
  return warningIn(lock, unbounded) !== undefined && !isRecentClaim(lock);
}

function isRecentClaim({ notes }: LockSnapshot): boolean {
  return notes.some(({ code }) => code === 'not-overdue');
}

function oldAge(lock: LockSnapshot): string | undefined {
  const heldMs = storedHoldMs(lock);
  const { ageSource = 'estimate' } = lock;
  if (heldMs === undefined || ageSource === 'estimate' || isRecentClaim(lock)) return undefined;
  const claim = warningIn(lock, new Set(['old-claim']));
  if (claim !== undefined) return hasRunningLease(lock) ? undefined : claim;
  return outlastsHolder(lock) && heldMs >= oldHoldMs
    ? `held for ${formatDuration(heldMs)}`
    : undefined;
}

function hasRunningLease({ lease, notes }: LockSnapshot): boolean {
  return lease.kind === 'ttl' && !notes.some(({ code }) => code === 'far-expiry');
}
