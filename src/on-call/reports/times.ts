/** Prints the times of a lock. `≥` and `≤` mark a bound. */
import { amount } from '../../base/domain/amount.ts';
import { formatDuration } from '../../base/domain/duration.ts';
import { valueOf } from '../../base/domain/known.ts';
import { earlierHoldsSentence, waiterCount } from '../../locks/model/diagnosis.ts';
import { isCompleteQueue } from '../../locks/model/holder.ts';
import type { LockSnapshot, LockTimes, TimeBounds } from '../../locks/model/lock.ts';
import type { RecordedRenewals } from '../../locks/model/recorded.ts';
import { exactMs, shownHold, timesOf, rangeWord, type ShownHold } from '../../locks/model/times.ts';

function rangeWords(range: TimeBounds): string {
  const { minMs = 0, maxMs } = range;
  return minMs > 0 && maxMs !== undefined && exactMs(range) === undefined
    ? `${formatDuration(minMs)} to ${formatDuration(maxMs)}`
    : rangeWord(range);
}

function isUnheld({ holders }: LockSnapshot): boolean {
  return valueOf(holders)?.length === 0;
}

export function heldForWord(lock: LockSnapshot): string {
  return isUnheld(lock) ? '–' : rangeWord(shownHold(lock));
}

export function renewedWord(lock: LockSnapshot): string {
  const { sinceRenewal } = timesOf(lock);
  const isNeverRenewed = lock.lease.kind === 'never' && sinceRenewal === undefined;
  return isUnheld(lock) || isNeverRenewed ? '–' : rangeWord(sinceRenewal);
}

export function waitedWord(lock: LockSnapshot): string {
  const hasNoWaiter = isCompleteQueue(lock.waiters) && waiterCount(lock) === 0;
  return hasNoWaiter ? '–' : rangeWord(timesOf(lock).longestWait);
}

/** Continues "held", as in "for 14m; the longest of 212 earlier holds was 3s". */
export function heldSentence(lock: LockSnapshot): string | undefined {
  const held = shownHold(lock);
  const earlier = lock.recorded?.earlier;
  const time = held && rangeWords(held) + holdCaveat(held, lock);
  if (earlier === undefined) return time && `for ${time}`;
  return `for ${time ?? 'an unknown time'}; ${earlierHoldsSentence(earlier)}`;
}

/** An estimate from an idle time counts only from the last access. */
function holdCaveat({ isWait, likelyMs }: ShownHold, { recorded }: LockSnapshot): string {
  if (isWait) return ', by this holder or earlier ones';
  const isIdleTime = likelyMs !== undefined && recorded?.sameOwner === undefined;
  return isIdleTime ? ', or longer if a client has asked for it' : '';
}

/** Continues "renewed", as in "every 30s until 02:41:07Z, 14m ago". */
export function renewedSentence(lock: LockSnapshot): string | undefined {
  const { sinceRenewal } = timesOf(lock);
  if (sinceRenewal === undefined) return undefined;
  const { minMs = 0, maxMs } = sinceRenewal;
  const renewals = lock.recorded?.grant?.renewals;
  const ago =
    maxMs === undefined && minMs >= 1000
      ? `not in the last ${formatDuration(minMs)}`
      : `${rangeWords(sinceRenewal)} ago`;
  if (renewals === undefined) return ago;
  const clock = new Date(Date.now() - minMs).toISOString().slice(11, 19);
  const last = exactMs(sinceRenewal) === undefined ? ', most recently' : ` until ${clock}Z,`;
  return `${scheduleWords(renewals)}${last} ${ago}`;
}

function scheduleWords({ count, intervals }: RecordedRenewals): string {
  return intervals ? `every ${formatDuration(intervals.usualMs)}` : amount(count, 'time');
}

export function waitSentence(lock: LockSnapshot): string | undefined {
  const { longestWait } = timesOf(lock);
  return longestWait && `the longest wait is ${rangeWords(longestWait)}`;
}

/** For a release plan, whose guards report the observation. */
export function timeSentences(lock: LockSnapshot): readonly string[] {
  const held = heldSentence(lock);
  const renewed = renewedSentence(lock)?.replace(/^(not )?/, '$1renewed ');
  return [held === undefined ? [] : `held ${held}`, renewed ?? [], waitSentence(lock) ?? []].flat();
}

export function timesJson(
  lock: LockSnapshot,
): Readonly<Record<keyof LockTimes, TimeBounds | null>> {
  const { sinceRenewal = null, longestWait = null } = timesOf(lock);
  return { held: shownHold(lock) ?? null, sinceRenewal, longestWait };
}
