/**
 * Shared wording for lock fields. `?` means unknown, `none` means absent, `0` is an exact count,
 * and `–` means not applicable.
 */
import { formatDuration } from '../../base/domain/duration.ts';
import { waiterCount } from '../../locks/model/diagnosis.ts';
import type { Fence } from '../../locks/model/fence.ts';
import { isCompleteQueue, type Demand, type Waiters } from '../../locks/model/holder.ts';
import { valueOf, type Known } from '../../base/domain/known.ts';
import type { Lease } from '../../locks/model/lease.ts';
import type { LockSnapshot, LockState } from '../../locks/model/lock.ts';
import type { Paint } from '../../base/platform/terminal/paint.ts';
import { exactMs, shownHold } from '../../locks/model/times.ts';

const unknownWord = '?';
const notApplicable = '–';
const notSeen = 'not seen';

const stateWords: Readonly<Record<LockState, string>> = {
  held: 'held',
  free: 'free',
  'no-ttl': 'NO-TTL',
  'orphan-waiters': 'ORPHAN',
  partial: 'PARTIAL',
  split: 'SPLIT',
  unknown: 'UNKNOWN',
};

/** The state names used in options and JSON. */
export const lockStates: readonly string[] = Object.keys(stateWords);

/** States that need attention are uppercase. */
export function stateWord(state: LockState): string {
  return stateWords[state];
}

export function paintState(text: string, state: LockState, paint: Paint): string {
  if (state === 'held') return paint.good(text);
  return state === 'free' ? paint.faint(text) : paint.warn(text);
}

export function leaseWord(lock: LockSnapshot): string {
  return lock.state === 'free' || isNobody(lock) ? notApplicable : leaseCell(lock.lease);
}

/** Time left, `session`, `never` or `?`. */
export function leaseCell(lease: Lease): string {
  switch (lease.kind) {
    case 'ttl':
      return formatDuration(lease.ttlMs);
    case 'session':
      return 'session';
    case 'never':
      return 'never';
    case 'unknown':
      return unknownWord;
  }
}

/** When the lease expires unless renewed, on the clock of `nowMs`. */
export function untilWord(lock: LockSnapshot, nowMs: number): string {
  const word = leaseWord(lock);
  return lock.lease.kind === 'ttl' && word !== notApplicable
    ? instant(nowMs + lock.lease.ttlMs)
    : word === 'session'
      ? notApplicable
      : word;
}

/** When the lock was acquired. `≤` marks an upper bound. */
export function sinceWord(lock: LockSnapshot, nowMs: number): string {
  const held = shownHold(lock);
  if (isNobody(lock)) return notApplicable;
  if (held?.minMs === undefined) return unknownWord;
  return (exactMs(held) === undefined ? '≤' : '') + instant(nowMs - held.minMs);
}

/** RFC 3339 in UTC, to the second. */
function instant(atMs: number): string {
  return `${new Date(atMs).toISOString().slice(0, 19)}Z`;
}

function isNobody(lock: LockSnapshot): boolean {
  return valueOf(lock.holders)?.length === 0;
}

/** `≥` marks a lower bound. */
export function knownWord<T>(fact: Known<T>, format: (value: T) => string): string {
  if (fact.kind === 'unknown') return unknownWord;
  return (fact.kind === 'partial' ? '≥' : '') + format(fact.value);
}

export function waitersWord(waiters: Waiters): string {
  if (waiters.kind === 'unknown') return waiters.demand ? demandWord(waiters.demand) : unknownWord;
  const count = waiterCount({ waiters });
  return count === 0 && !isCompleteQueue(waiters) ? notSeen : String(count);
}

function demandWord({ seen, count, isAmbiguous = false }: Demand): string {
  if (seen === 'nothing') return notSeen;
  if (seen === 'subscribers') return '≥1';
  if (count !== undefined) return `≤${count}`;
  return isAmbiguous ? 'maybe' : 'polling';
}

export function fenceWord(fence: Fence): string {
  if (fence.kind === 'unknown') return unknownWord;
  return fence.kind === 'none' ? 'none' : fence.token.toString();
}

/** For example, `60s left of 2m`. */
export function leaseSentence(lease: Lease): string {
  switch (lease.kind) {
    case 'ttl': {
      const granted = valueOf(lease.grantedMs);
      const of = granted === undefined ? '' : ` of ${formatDuration(granted)}`;
      const id = lease.id === undefined ? '' : `lease ${lease.id}, `;
      return `${id}${formatDuration(lease.ttlMs)} left${of}; the lock then expires unless renewed`;
    }
    case 'session': {
      const timeout = knownWord(lease.timeoutMs, formatDuration);
      return `session ${lease.sessionId}, timeout ${timeout}; the lock is released when the session ends`;
    }
    case 'never':
      return 'none: the lock never expires on the server';
    case 'unknown':
      return unknownSentence(lease);
  }
}

/** `unknown: reason; remedy`. */
export function unknownSentence(
  fact: { readonly reason: string; readonly remedy?: string },
  label = 'unknown',
): string {
  return `${label}: ${fact.reason}${fact.remedy === undefined ? '' : `; ${fact.remedy}`}`;
}
