/** A trial can take longer than a serial run, so a key with a TTL may outlast only one of them. */
import { stringToText } from '../../base/domain/text.ts';
import type { RunResult, SerialRun } from '../record/result.ts';
import type { Reference } from './reference.ts';
import { idOf, type TableName } from './tables.ts';

export function keysExpiredIn(result: RunResult, reference: Reference): readonly TableName[] {
  return (result.expired ?? []).filter((key) => isLeftWithTtl(key, result, reference));
}

/** The keys with a TTL that expired in this run, or in every serial run of one order. */
export function incomparableKeys(result: RunResult, reference: Reference): readonly TableName[] {
  const ofSerialRuns = (['A', 'B', 'AB', 'BA'] as const).flatMap((order) => {
    const [first = [], ...others] = reference.runsOf(order).map(({ expired = [] }) => expired);
    return first.filter((key) => others.every((keys) => includesAll(keys, [key])));
  });
  return [...(result.expired ?? []), ...ofSerialRuns].filter((key) =>
    isLeftWithTtl(key, result, reference),
  );
}

/** The serial runs that waited no longer than this run: for keys that also expired in it, or for the length of its pause. */
export function spacedRunsFor(
  { expired = [], pausedMs = 0 }: RunResult,
  { baseline }: Reference,
): readonly SerialRun[] {
  return (baseline.spacedRuns ?? []).filter(({ afterExpiryOf = [], pausedMs: waitedMs }) => {
    const isAsLong = waitedMs === undefined ? afterExpiryOf.length > 0 : waitedMs <= pausedMs;
    return isAsLong && includesAll(expired, afterExpiryOf);
  });
}

export function includesAll(keys: readonly TableName[], wanted: readonly TableName[]): boolean {
  const ids = new Set(keys.map(idOf));
  return wanted.every((key) => ids.has(idOf(key)));
}

/** If any run leaves a key without a TTL, its expiry is a difference like any other. */
function isLeftWithTtl(key: TableName, result: RunResult, { baseline }: Reference): boolean {
  const versions = [result, ...baseline.runs]
    .flatMap(({ changes = [] }) => changes)
    .filter((table) => idOf(table) === idOf(key));
  return versions.length > 0 && !versions.some(({ persists }) => persists);
}

export function keyNames(keys: readonly TableName[]): readonly string[] {
  return [...new Set(keys.map(({ name }) => stringToText(name)))].sort();
}
