/** Guards that check whether the owner is alive and whether the lease expires soon. */
import { formatDuration, longestTimerMs } from '../../../base/domain/duration.ts';
import { valueOf } from '../../../base/domain/known.ts';
import { isOverdue } from '../../../locks/model/diagnosis.ts';
import type { RenewalSample } from '../../../locks/model/lease.ts';
import {
  hasStoppedRenewing,
  isExtenderUnknown,
  renewalReasons,
  standingRenewal,
  evidenceAfter,
  waiterMayRenew,
} from '../../../locks/model/liveness.ts';
import type { LockDetail, OwnerEvidence } from '../../../locks/model/lock.ts';
import { hasLapsed, watchedLease } from '../../../locks/model/lock-now.ts';
import { blocks, type Guard, type GuardInput } from '../guard.ts';
import { expiryMarginMs } from '../../../locks/lease-sampler.ts';

/** If a lease expires within this time, waiting is better than releasing. */
export const soonMs = 10_000;

const settledBy = 'holder-stopped';

/** The holder may be running, and nothing that was read shows whether it is. */
const undecided = {
  state: 'unknown',
  remedy: 'check that the holder’s process has stopped, and say so with --holder-stopped',
  unverifiable: true,
  settledBy,
} as const;

type LeaseInput = Pick<GuardInput, 'detail' | 'sample' | 'soonMs'>;

export function expiresSoon(input: LeaseInput): Guard {
  const base = { name: 'expires-soon', level: 'soft' } as const;
  const { lease } = input.detail;
  const soon = freesItselfIn(input);
  if (soon !== undefined) {
    return {
      ...base,
      state: 'refused',
      text: `the lock expires in ${formatDuration(soon)} unless it is renewed`,
      remedy: 'add --wait-expiry to wait for the lease to expire',
      settledBy,
    };
  }
  if (hasExpired(input.detail))
    return { ...base, state: 'ok', text: 'the holder’s lease has already expired' };
  const leftMs = leftOf(input);
  if (leftMs !== undefined) {
    return { ...base, state: 'ok', text: `${formatDuration(leftMs)} left on the lease` };
  }
  if (lease.kind === 'unknown') {
    // `no-renewal` covers a lease that may end soon.
    const state = lease.minTtlMs === undefined ? 'unknown' : 'warn';
    return { ...base, state, text: `lease unknown: ${lease.reason}`, settledBy };
  }
  return {
    ...base,
    state: 'ok',
    text:
      lease.kind === 'session'
        ? 'held until its session ends'
        : (input.detail.notes.find(({ code }) => code === 'no-ttl')?.text ??
          'no TTL, so it never expires'),
  };
}

/** Returns the ms until expiry, or undefined if waiting is not worthwhile. */
export function freesItselfIn(input: LeaseInput): number | undefined {
  if (hasExpired(input.detail)) return undefined;
  const leftMs = leftOf(input);
  const soon = leftMs !== undefined && leftMs <= input.soonMs;
  return soon && input.sample?.outcome !== 'renewed' ? leftMs : undefined;
}

function hasExpired(detail: LockDetail): boolean {
  return hasLapsed(watchedLease(detail), detail) || isOverdue(detail);
}

function leftOf({ detail }: Pick<LeaseInput, 'detail'>): number | undefined {
  if (detail.lease.kind !== 'ttl') return undefined;
  const watched = watchedLease(detail);
  return watched.kind === 'ttl' ? watched.ttlMs : detail.lease.ttlMs;
}

/** Whether observing the lease could clear a guard that is not overridden. */
export function watchingHelps(
  input: Omit<LeaseInput, 'sample'>,
  overrides: ReadonlyMap<string, string>,
): boolean {
  const unwatched = { ...input, sample: undefined };
  return [expiresSoon(unwatched), noRenewal(unwatched)].some(
    (guard) => blocks(guard) && !overrides.has(guard.name),
  );
}

/** A renewal refuses, whoever has sent it. Silence counts only after a known renewal point has passed. */
export function noRenewal({ detail, sample }: Omit<LeaseInput, 'soonMs'>): Guard {
  const base = { name: 'no-renewal', level: 'soft' } as const;
  if (sample === undefined) {
    return {
      ...base,
      state: 'unknown',
      text: 'the lease was not watched for renewals',
      remedy: 'use --observe auto',
    };
  }
  const { note } = sample;
  switch (sample.outcome) {
    case 'renewed':
      return { ...base, state: 'refused', ...renewalWords(detail, note) };
    case 'not-renewed':
    case 'not-applicable':
      return silenceGuard(detail, sample);
    case 'discarded':
      return { ...base, state: 'unknown', text: note, remedy: 'run the command again' };
    case 'changed-hands':
    case 'gone':
      return {
        ...base,
        level: 'hard',
        state: 'refused',
        text: note,
        remedy: 'run the command again',
      };
  }
}

function renewalWords(detail: LockDetail, note: string): { text: string; remedy: string } {
  if (!waiterMayRenew(detail) && !isExtenderUnknown(detail))
    return {
      text: `the holder is alive: ${note}`,
      remedy: 'let it finish, or stop its process first',
    };
  return {
    text: `the holder or a waiter extends the lease: ${note}`,
    remedy:
      detail.requests === undefined
        ? 'add --sample 5s, which tells them apart'
        : 'stop the waiters; if the lease is then still extended, the holder is alive',
  };
}

/** After this time, an earlier renewal no longer contradicts the statement that the holder has stopped. */
const recentRenewalMs = 90_000;

/** For how much longer an earlier renewal refuses the release. */
export function renewalRefusesForMs(detail: LockDetail, sample?: RenewalSample): number {
  const standing = standingRenewal(detail, sample);
  if (standing === undefined) return 0;
  return Math.max(0, Math.min(standing.overdueInMs, recentRenewalMs - standing.agoMs));
}

/** How much longer to observe until a live holder must have renewed. Undefined if none has to. */
export function renewalDueInMs({ detail, sample }: Omit<LeaseInput, 'soonMs'>): number | undefined {
  const standing = standingRenewal(detail, sample);
  if (standing !== undefined) return standing.overdueInMs;
  const neededMs = sample === undefined ? 0 : (valueOf(sample.neededMs) ?? 0) - sample.windowMs;
  if (neededMs > 0) return neededMs;
  const { lease } = detail;
  const leftMs = (lease.kind === 'unknown' ? lease.minTtlMs : leftOf({ detail })) ?? 0;
  return leftMs > 0 ? leftMs + expiryMarginMs : undefined;
}

function silenceGuard(detail: LockDetail, sample: RenewalSample): Guard {
  const text = renewalReasons(detail, sample).join('; ');
  const base = { name: 'no-renewal', level: 'soft', text } as const;
  const refusesForMs = renewalRefusesForMs(detail, sample);
  if (refusesForMs > 0) {
    const remedy = `let it finish; or stop its process and add --holder-stopped, which watches for up to ${formatDuration(refusesForMs)} unless you set --observe`;
    return { ...base, state: 'refused', remedy };
  }
  if (sample.outcome === 'not-applicable') return { ...base, state: 'warn' };
  if (hasStoppedRenewing(detail, sample) || isOverdue(detail)) return { ...base, state: 'ok' };
  const dueInMs = renewalDueInMs({ detail, sample });
  if (dueInMs === undefined || dueInMs > longestTimerMs) return { ...base, ...undecided };
  const observe = `observe until a renewal is due, with --observe ${Math.ceil(dueInMs / 1000)}s`;
  return { ...base, ...undecided, remedy: `${observe}, or ${undecided.remedy}` };
}

/**
 * Covers all evidence of a live owner other than renewals and its job, which have their own guards.
 * Only proof passes it: a holder that has lost its connection may still be working.
 */
export function ownerGone({ detail, sample }: Pick<GuardInput, 'detail' | 'sample'>): Guard {
  const base = { name: 'owner-connection', level: 'soft' } as const;
  const relevant = evidenceAfter(detail, sample).filter(
    ({ name }) => name !== 'idle-time' && name !== 'job',
  );
  const alive = relevant.find((item) => item.points === 'alive' || item.points === 'likely-alive');
  if (alive !== undefined) {
    return {
      ...base,
      state: 'refused',
      text: `the holder seems to be running: ${sentence(alive)}`,
      remedy: 'check the holder’s process: it may be working, or it may be stuck',
    };
  }
  const dead = relevant.find((item) => item.points === 'dead');
  if (dead !== undefined) return { ...base, state: 'ok', text: sentence(dead) };
  const text =
    relevant.map(sentence).join('; ') || 'the server does not report the holder’s connection';
  // A permission or an option may provide the evidence.
  const [remedy] = relevant.flatMap(({ finding }) =>
    finding.kind === 'unknown' ? (finding.remedy ?? []) : [],
  );
  return remedy === undefined
    ? { ...base, ...undecided, text }
    : { ...base, state: 'unknown', text, remedy, settledBy };
}

/** Separate from `owner-connection`, which every scripted release of a row has to override. */
export function noMigration({ detail }: Pick<GuardInput, 'detail'>): Guard | undefined {
  const note = detail.notes.find(({ code }) => code === 'schema-changing');
  if (note === undefined) return undefined;
  return {
    name: 'no-migration',
    level: 'soft',
    state: 'refused',
    text: `a migration may be running: ${note.text}`,
    remedy: 'let it finish; after a release, a second process can run the same migration',
  };
}

function sentence(item: OwnerEvidence): string {
  const { finding } = item;
  return finding.kind === 'unknown' ? finding.reason : `${finding.value} (${item.source})`;
}

export function stuckThread({ request }: GuardInput): Guard {
  const base = { name: 'stuck-work', level: 'info' } as const;
  return request.reason === undefined
    ? {
        ...base,
        state: 'unknown',
        text: 'the server cannot report whether the holder is making progress',
        remedy: 'add --reason "…"',
      }
    : { ...base, state: 'ok', text: `reason given: ${request.reason}` };
}

/** The guards that have evidence of a working holder, without an observation. */
export function signsOfWork(detail: LockDetail): readonly Guard[] {
  const input = { detail, sample: undefined };
  return [noMigration(input) ?? [], ownerGone(input)]
    .flat()
    .filter(({ state }) => state === 'refused');
}
