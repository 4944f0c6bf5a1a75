/** Decides whether a lock with a symptom is stuck. Most symptoms also fit a healthy holder. Pure. */
import { formatDuration } from '../../domain/duration.ts';
import { valueOf } from '../../domain/known.ts';
import type { LockSnapshot } from '../../domain/lock/lock.ts';
import { type StuckDiagnosis, noEvidence } from '../../reports/locks/stuck.ts';
import type { Subject } from './observe.ts';
import { oldHoldMs } from '../../domain/lock/diagnosis.ts';
import { hasSignOfLife, renewalReasons, type HolderFacts } from '../../domain/lock/liveness.ts';

type Verdict = Pick<StuckDiagnosis, 'verdict' | 'evidence'>;

const idleTransactionMs = 10_000;
/** The holder of a session lock is idle while it works elsewhere. */
const idleSessionMs = 600_000;

/** These block other clients whatever the holder does. */
const faults: ReadonlySet<string> = new Set([
  'wait-cycle',
  'no-session',
  'holder-blocks',
  'missing-row',
  'extra-rows',
  'stranded-in-pool',
  'implausible-deadline',
  'dead-waiter',
  'stranded-waiter',
  'reader-expired',
  'count-missing',
  'awaiting-fencing',
  'unreadable-instant',
  'over-max-hold',
]);
/** These show that the holder has stopped, unless it is seen to work. */
const lapses: ReadonlySet<string> = new Set([
  'dead-holder',
  'lease-overdue',
  'failed-migration',
  'no-owner',
]);
/** These only show that the lock would outlast its holder. */
const unbounded: ReadonlySet<string> = new Set(['no-ttl', 'implausible-ttl', 'migration-lock']);

export function verdictOf(subject: Subject, nowMs = Date.now()): Verdict {
  const { lock } = subject;
  if (subject.hasMoved || (subject.seemsMoved && subject.detail === undefined))
    return { verdict: 'undecided', evidence: 'the holder has changed since the listing' };
  const fault = warningIn(lock, faults) ?? queueFault(lock);
  if (fault !== undefined) return { verdict: 'stuck', evidence: fault };
  const work = signOfWork(subject);
  if (work !== undefined) return { verdict: 'undecided', evidence: work };
  const evidence =
    signOfDeath(subject) ?? warningIn(lock, lapses) ?? idleBlocker(lock) ?? oldAge(lock, nowMs);
  return evidence === undefined
    ? { verdict: 'undecided', evidence: noEvidence }
    : { verdict: 'stuck', evidence };
}

function warningIn({ notes }: LockSnapshot, codes: ReadonlySet<string>): string | undefined {
  return notes.find(({ code, severity }) => severity === 'warn' && codes.has(code))?.text;
}

/** A semaphore that only counts its permits has waiters and no known holder whenever it is full. */
function queueFault(lock: LockSnapshot): string | undefined {
  if (lock.state === 'orphan-waiters' && lock.mode !== 'semaphore')
    return 'clients wait for a free lock';
  const [root, ...blocked] = lock.chain ?? [];
  const waitsForIdle =
    /^(?:idle|sleep)/i.test(root?.state ?? '') &&
    (blocked.at(-1)?.waitedMs ?? 0) >= idleTransactionMs;
  return waitsForIdle ? warningIn(lock, new Set(['holder-blocked'])) : undefined;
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

export function oldAge(lock: LockSnapshot, nowMs = Date.now()): string | undefined {
  const heldMs = storedHoldMs(lock);
  // A claim has already been compared with the other rows of its table.
  if (lock.notes.some(({ code }) => code === 'not-overdue')) return undefined;
  const claim = warningIn(lock, new Set(['old-claim']));
  if (claim !== undefined) return heldMs === undefined || hasRunningLease(lock) ? undefined : claim;
  if (warningIn(lock, unbounded) === undefined) return undefined;
  if (heldMs !== undefined)
    return heldMs >= oldHoldMs ? `held for ${formatDuration(heldMs)}` : undefined;
  const storedMs = nowMs - newestStoredTimeMs(lock);
  return storedMs >= oldHoldMs
    ? `its newest timestamp is at least ${formatDuration(storedMs)} old`
    : undefined;
}

/** Data that is only named like a lock also stays in a recording for hours. */
function storedHoldMs({ heldForMs, recorded }: LockSnapshot): number | undefined {
  const heldMs = valueOf(heldForMs);
  return recorded?.grant && valueOf(recorded.grant.heldForMs) === heldMs ? undefined : heldMs;
}

function hasRunningLease({ lease, notes }: LockSnapshot): boolean {
  return lease.kind === 'ttl' && !notes.some(({ code }) => code === 'far-expiry');
}

/** A grant, a heartbeat or an expiry. A time inside a token is left out: it can be the start of a process. */
function newestStoredTimeMs({ holders }: LockSnapshot): number {
  const times = (valueOf(holders) ?? [])
    .flatMap(({ owner, record = '' }) => [owner, record])
    .filter((text) => /^\{|^"?(?:[\d.]+|\d{4}-[\d:.TZ +-]+)"?$/.test(text))
    .flatMap(timesIn);
  return times.length === 0 ? Infinity : times.reduce((newest, ms) => Math.max(newest, ms));
}

/** A date without a zone is read as the latest instant that it can mean. */
function timesIn(text: string): readonly number[] {
  const dates = [...text.matchAll(/(2\d{3}-\d\d-\d\d)[T ]([\d:.]+) ?(Z|[+-]\d\d:?\d\d)?/g)].map(
    ([, day, time, zone = '-12:00']) => Date.parse(`${day}T${time}${zone}`),
  );
  const epochs = [...text.matchAll(/(?<![\w.-])((?:1[4-9]|2\d)\d{8})(?:\d{3})*(?![\w-])/g)].map(
    ([, seconds]) => Number(seconds) * 1000,
  );
  return [...dates, ...epochs].filter(Number.isFinite);
}
