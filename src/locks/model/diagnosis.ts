/** Decides whether a lock needs attention, why, and how to fix it. Shared by `ls` and `show`. */
import { formatDuration } from '../../base/domain/duration.ts';
import { valueOf } from '../../base/domain/known.ts';
import type { Holder, Waiter } from './holder.ts';
import { hasJobEnded, mayJobHaveEnded, type LockJob } from './job.ts';
import type { Lease, RenewalSample } from './lease.ts';
import { recordedLapse, isExtenderUnknown, renewalIsOverdue, seemsDead } from './liveness.ts';
import { isOtherRecord, type LockNote, type LockSnapshot, type OwnerEvidence } from './lock.ts';
import { timesOf, rangeWord } from './times.ts';
import type { EarlierHolds } from './recorded.ts';

const hourMs = 3_600_000;
const dayMs = 24 * hourMs;

/** A shorter hold is no evidence that its holder has stopped. */
export const oldHoldMs = hourMs;

export interface StuckCause {
  /** The code of a note, or a lock state. */
  readonly code: string;
  /** The command that the advice refers to. */
  readonly action: 'release' | 'clean' | 'show';
  readonly advice: string;
}

const checkHolder = 'If the holder has stopped, release the lock.';
const findHolder = 'Find the holder, and stop it if its work is stuck.';
const removeWaiters = 'Remove expired waiters and notify the others.';

/** Worst first. */
const causes: readonly StuckCause[] = [
  {
    code: 'wait-cycle',
    action: 'release',
    advice: 'Stop one holder in the cycle, or release one of its locks.',
  },
  {
    code: 'backup-blocks',
    action: 'show',
    advice: 'Let the backup finish, unless it has stalled.',
  },
  {
    code: 'blocker',
    action: 'release',
    advice: 'If the session is not making progress, end it. An open transaction is rolled back.',
  },
  { code: 'no-session', action: 'show', advice: 'Commit or roll back its transaction.' },
  { code: 'holder-blocked', action: 'show', advice: 'End the session that blocks the holder.' },
  { code: 'holder-blocks', action: 'show', advice: 'Stop the migration, and run it again.' },
  { code: 'schema-changing', action: 'show', advice: 'Let the migration finish.' },
  { code: 'failed-migration', action: 'show', advice: 'fencepost never clears this flag.' },
  { code: 'missing-row', action: 'show', advice: 'Repair the table.' },
  { code: 'extra-rows', action: 'show', advice: 'Repair the table.' },
  {
    code: 'migration-lock',
    action: 'release',
    advice: 'If no migration is running, release the lock.',
  },
  { code: 'job-ended', action: 'release', advice: 'Release the lock, or no such job can run.' },
  { code: 'job-may-have-ended', action: 'release', advice: checkHolder },
  { code: 'no-permits', action: 'show', advice: 'If no holder is running, return the permit.' },
  { code: 'id-taken', action: 'show', advice: 'To enqueue that ID again, remove the old job.' },
  { code: 'no-ttl', action: 'release', advice: checkHolder },
  {
    code: 'lease-overdue',
    action: 'release',
    advice: 'Check that workers are running. If the holder has stopped, release the lock.',
  },
  { code: 'old-claim', action: 'release', advice: checkHolder },
  {
    code: 'stranded-in-pool',
    action: 'release',
    advice: 'End the pooled database session that holds the lock.',
  },
  {
    code: 'implausible-deadline',
    action: 'clean',
    advice:
      "Check the waiter's clock. If the waiter has stopped, expire its queue entry, then clean the queue.",
  },
  { code: 'dead-waiter', action: 'clean', advice: removeWaiters },
  {
    code: 'unsubscribed-waiter',
    action: 'clean',
    advice: 'If the waiter has stopped, expire its queue entry, then clean the queue.',
  },
  {
    code: 'older-key-under-prefix',
    action: 'show',
    advice: 'Move that key or node away from the lock, or rename the lock.',
  },
  { code: 'orphan-waiters', action: 'clean', advice: removeWaiters },
  { code: 'implausible-ttl', action: 'release', advice: checkHolder },
  { code: 'dead-holder', action: 'release', advice: 'Wait for the lock to expire, or release it.' },
  { code: 'over-max-hold', action: 'release', advice: 'Stop the holder, then release the lock.' },
  { code: 'may-exceed-max-hold', action: 'show', advice: findHolder },
  { code: 'unusual-hold', action: 'show', advice: findHolder },
  { code: 'holder-waits', action: 'show', advice: findHolder },
  { code: 'same-session', action: 'show', advice: findHolder },
  { code: 'not-renewed', action: 'show', advice: 'Wait for the lock to expire.' },
  { code: 'split', action: 'show', advice: 'Select the owner to release.' },
  { code: 'partial', action: 'release', advice: checkHolder },
  { code: 'long-held', action: 'show', advice: findHolder },
  { code: 'still-renewed', action: 'show', advice: findHolder },
  { code: 'stalled-queue', action: 'show', advice: findHolder },
  { code: 'contended', action: 'show', advice: findHolder },
  {
    code: 'zone-unknown',
    action: 'show',
    advice: 'Set time-zone for its table in a conventions file.',
  },
];
const ranks = new Map(causes.map(({ code }, rank) => [code, rank]));

/** Warnings about a lock's design. They do not indicate that it is stuck. */
const designNotes: ReadonlySet<string> = new Set(['weak-owner', 'shared-owner', 'split-slots']);

export function warning(code: string, text: string): LockNote {
  return { code, severity: 'warn', text };
}

/** Adds the notes whose codes the lock does not have yet. */
export function withNotes<L extends LockSnapshot>(
  lock: L,
  notes: readonly (LockNote | undefined)[],
): L {
  const codes = new Set(lock.notes.map(({ code }) => code));
  const added = notes.flatMap((note) => (note === undefined || codes.has(note.code) ? [] : note));
  return added.length === 0 ? lock : { ...lock, notes: [...lock.notes, ...added] };
}

/** Adds notes from one snapshot. It runs for every listed row, so a healthy lock is not copied. */
export function diagnose<L extends LockSnapshot>(lock: L): L {
  const lease = leaseNote(lock);
  const deadline = deadlineNote(lock);
  const self = selfWaitNote(lock);
  if ((lease ?? deadline ?? self ?? lock.recorded) === undefined || isOtherRecord(lock))
    return lock;
  return withNotes(lock, [
    self,
    lease,
    deadline,
    holdNote(lock),
    seemsDead(lock) ? deadHolder : lapseNote(lock),
  ]);
}

/** Adds notes from the owner evidence and the lease observation. */
export function diagnoseHolder<L extends LockSnapshot>(
  lock: L,
  evidence: readonly OwnerEvidence[],
  sample: RenewalSample | undefined,
): L {
  if (seemsDead({ ...lock, evidence }, sample)) return withNotes(lock, [deadHolder]);
  if (renewalIsOverdue(sample) && sample?.mayBeFixedLease === true)
    return withNotes(lock, [
      warning('not-renewed', 'not renewed: the holder has stopped, or it set a fixed lease'),
    ]);
  if (sample?.outcome !== 'renewed' || !blocksOthers(lock)) return lock;
  return withNotes(lock, [
    warning('still-renewed', `${renewalSign(lock)} while other clients wait`),
  ]);
}

/** A database calls a session "active" only during a statement. */
function renewalSign(lock: LockSnapshot): string {
  if (lock.lease.kind === 'session') return "the holder's session keeps sending requests";
  return isExtenderUnknown(lock) ? 'some client extends the lease' : 'the holder keeps renewing';
}

export function isDisconnected({ lease, notes }: LockSnapshot): boolean {
  return lease.kind === 'session' && notes.some(({ code }) => code === 'dead-holder');
}

/** Symptoms that only say that the lock has waiters. */
export const queueSymptoms: readonly string[] = ['still-renewed', 'stalled-queue', 'contended'];

/** Symptoms that a live job explains: its lock is meant to last until it ends. */
export const usualForJobs: readonly string[] = ['no-ttl', 'implausible-ttl'];

/** The note leaves out the job's arguments, because captures store it. */
export const jobEnded = warning('job-ended', 'its job has finished');
const jobMayHaveEnded = warning('job-may-have-ended', 'its job may have ended');

/** The description of a job says more than these symptoms. */
export const jobSymptoms: readonly string[] = [jobEnded.code, jobMayHaveEnded.code];

export function withJobNote<L extends LockSnapshot>(lock: L, job: LockJob | undefined): L {
  if (hasJobEnded(job)) return withNotes(lock, [jobEnded]);
  return mayJobHaveEnded(job) ? withNotes(lock, [jobMayHaveEnded]) : lock;
}

const deadHolder = warning('dead-holder', 'the holder has probably stopped');

function lapseNote(lock: LockSnapshot): LockNote | undefined {
  const lapse = recordedLapse(lock);
  return lapse === undefined
    ? undefined
    : warning('not-renewed', `${lapse}: the holder has stopped, or is slow`);
}

/** Fewer holds do not show what is usual. */
const minEarlierHolds = 3;
/** A recording times a hold by polling. */
const holdToleranceMs = 2000;

/** Compares the hold with those of the recording. A long hold is a symptom, and no proof of death. */
export function compareHold(lock: LockSnapshot): 'usual' | 'unusual' | undefined {
  const earlier = lock.recorded?.earlier;
  if (earlier === undefined || earlier.count < minEarlierHolds) return undefined;
  const { minMs = 0, maxMs = Infinity } = timesOf(lock).held ?? {};
  if (minMs > 2 * earlier.longestMs + holdToleranceMs) return 'unusual';
  return maxMs <= earlier.longestMs ? 'usual' : undefined;
}

export function earlierHoldsSentence({ count, longestMs, pattern }: EarlierHolds): string {
  const of = pattern === undefined ? '' : ` of ${pattern}`;
  const which = count === 1 ? 'the only earlier hold' : `the longest of ${count} earlier holds`;
  return `${which}${of} was ${formatDuration(longestMs)}`;
}

function holdNote(lock: LockSnapshot): LockNote | undefined {
  const earlier = lock.recorded?.earlier;
  if (earlier === undefined || compareHold(lock) !== 'unusual' || isElection(lock))
    return undefined;
  const held = rangeWord(timesOf(lock).held);
  return warning('unusual-hold', `held for ${held}; ${earlierHoldsSentence(earlier)}`);
}

export const noTtl = warning('no-ttl', 'never expires');

function leaseNote(lock: LockSnapshot): LockNote | undefined {
  const { state, lease } = lock;
  if (state === 'no-ttl') return noTtl;
  if (state !== 'held') return undefined;
  if (minTtlMs(lease) > dayMs)
    return warning(
      'implausible-ttl',
      'TTL is over a day; the client may confuse seconds and milliseconds',
    );
  const heldMs = valueOf(lock.heldForMs) ?? 0;
  if (lease.kind !== 'ttl' || heldMs < hourMs || isElection(lock) || isOverdue(lock))
    return undefined;
  return heldMs > 10 * (valueOf(lease.grantedMs) ?? lease.ttlMs)
    ? warning(
        'long-held',
        `held for ${formatDuration(heldMs)}; the holder may be renewing it indefinitely`,
      )
    : undefined;
}

/** The lease has ended, but the record stays until another client takes it over. */
export function isOverdue({ notes }: LockSnapshot): boolean {
  return notes.some(({ code }) => code === 'lease-overdue');
}

function minTtlMs(lease: Lease): number {
  if (lease.kind === 'ttl') return lease.ttlMs;
  return lease.kind === 'unknown' ? (lease.minTtlMs ?? 0) : 0;
}

/** In a fair queue, each deadline is a few minutes after the previous one. */
function deadlineNote({ waiters, lease: held }: LockSnapshot): LockNote | undefined {
  if (waiters.kind !== 'exact') return undefined;
  let previousMs = held.kind === 'ttl' ? held.ttlMs : 0;
  for (const { lease, position } of waiters.list) {
    // A lease with an ID is the waiter's session, not a deadline.
    if (lease?.kind !== 'ttl' || lease.id !== undefined) continue;
    if (lease.ttlMs > previousMs + hourMs) {
      const text = `waiter ${position} can block the queue for ${formatDuration(lease.ttlMs)}`;
      return warning('implausible-deadline', text);
    }
    previousMs = lease.ttlMs;
  }
  return undefined;
}

/** The value of a contender's own record is arbitrary, often a host name, so only its lease counts. */
export function sessionOf(
  { record, owner }: Holder | Waiter,
  lease: Lease | undefined,
): string | undefined {
  if (record === undefined) return lease?.kind === 'ttl' && lease.ttlMs <= 0 ? undefined : owner;
  if (lease?.kind === 'session') return lease.sessionId;
  return lease?.kind === 'ttl' ? lease.id : undefined;
}

export function holdingSessions({ holders, lease }: LockSnapshot): ReadonlySet<string> {
  return new Set(
    (valueOf(holders) ?? []).flatMap((one) => sessionOf(one, one.lease ?? lease) ?? []),
  );
}

/** The waiter may be another thread. A session may also want a second permit, or upgrade an SQL lock. */
export function selfWaitNote(lock: LockSnapshot): LockNote | undefined {
  const { waiters, mode } = lock;
  if (waiters.kind !== 'exact' || waiters.list.length === 0 || mode === 'semaphore')
    return undefined;
  const holding = holdingSessions(lock);
  const own = waiters.list.find(
    (one) => one.record !== undefined && holding.has(sessionOf(one, one.lease) ?? ''),
  );
  return (
    own && warning('same-session', `the holder's session also waits, as waiter ${own.position}`)
  );
}

/** A leader is meant to keep its lock while the other candidates wait. */
export function isElection({ recognition, ref }: LockSnapshot): boolean {
  return /(?<![a-z])(?:leader|election|elector)(?![a-z])/i.test(
    `${recognition.convention} ${recognition.title} ${ref.name}`,
  );
}

/** Others wait, and nothing shows that such a hold is usual. */
export function blocksOthers(lock: LockSnapshot): boolean {
  return waiterCount(lock) > 0 && compareHold(lock) !== 'usual' && !isElection(lock);
}

/** The number of known waiters. */
export function waiterCount({ waiters }: Pick<LockSnapshot, 'waiters'>): number {
  if (waiters.kind === 'unknown') return 0;
  return waiters.kind === 'exact' ? waiters.list.length : waiters.count;
}

export function isSymptom({ code, severity }: LockNote): boolean {
  return severity === 'warn' && !designNotes.has(code);
}

export function needsAttention({ state, notes }: LockSnapshot): boolean {
  return !(state === 'held' || state === 'free') || notes.some(isSymptom);
}

/** The codes of the state and the notes that make a lock need attention. */
export function symptomsOf({ state, notes }: LockSnapshot): readonly string[] {
  const codes = notes.filter(isSymptom).map(({ code }) => code);
  return state === 'held' || state === 'free' ? codes : [state, ...codes];
}

/** Lower is worse. */
export function rankOf(code: string): number {
  return ranks.get(code) ?? causes.length;
}

export function worstFirst(notes: readonly LockNote[]): readonly LockNote[] {
  const rank = (note: LockNote): number =>
    isSymptom(note) ? rankOf(note.code) : causes.length + (note.severity === 'warn' ? 1 : 2);
  return notes.length < 2 ? notes : notes.toSorted((a, b) => rank(a) - rank(b));
}

/** The worst problem of a lock that needs attention. */
export function causeOf({ state, notes }: LockSnapshot): StuckCause & { readonly text: string } {
  const ofState = warning(state, `the state is ${state}`);
  const [{ code, text } = ofState] = worstFirst([...notes, ofState]);
  return { code, action: 'show', advice: 'Inspect the lock.', ...causes[rankOf(code)], text };
}
