/** How old a hold is. An age from two clocks is an estimate, which may rank a lock but not decide. Pure. */
import { valueOf } from '../../base/domain/known.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import { timesOf } from '../../locks/model/times.ts';

/** A lower bound of the hold that one clock has measured: the server's, or that of a recorder. */
export function measuredHoldMs(lock: LockSnapshot): number | undefined {
  if (lock.ageSource === 'server') return timesOf(lock).held?.minMs;
  const grant = lock.recorded?.grant;
  return grant && valueOf(grant.heldForMs);
}

/** The age of the time in a database row. A client has written it, by its own clock and in its own zone. */
export function rowAgeMs(lock: LockSnapshot): number | undefined {
  return lock.ageSource === 'row' ? storedHoldMs(lock) : undefined;
}

/** Data that is only named like a lock also stays in a recording for hours. */
export function storedHoldMs({ heldForMs, recorded }: LockSnapshot): number | undefined {
  const heldMs = valueOf(heldForMs);
  return recorded?.grant && valueOf(recorded.grant.heldForMs) === heldMs ? undefined : heldMs;
}

/** The age that the record states, by whatever clock. 0 if it states none. */
export function statedAgeMs(lock: LockSnapshot, nowMs = Date.now()): number {
  return storedHoldMs(lock) ?? Math.max(0, nowMs - newestStoredTimeMs(lock));
}

const mayStateTime = /^\{|^"?(?:[\d.]+|\d{4}-[\d:.TZ +-]+)"?$/;

/** A grant, a heartbeat or an expiry. A time inside a token is left out: it can be the start of a process. */
function newestStoredTimeMs({ holders }: LockSnapshot): number {
  const times: number[] = [];
  for (const { owner, record = '' } of valueOf(holders) ?? []) {
    for (const text of [owner, record]) if (mayStateTime.test(text)) times.push(...timesIn(text));
  }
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
