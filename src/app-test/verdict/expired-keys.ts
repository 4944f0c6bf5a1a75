/** A trial can take longer than a serial run, so a key with a TTL may outlast only one of them. */
import { listOf } from '../../domain/amount.ts';
import { stringToText } from '../../domain/text.ts';
import type { RunResult } from '../record/result.ts';
import type { Reference } from './reference.ts';
import { idOf, type TableName } from './tables.ts';

/**
 * The keys that some run left behind, and that expired in this one or in every serial run of an order.
 * If any run left a key without a TTL, its expiry is a difference like any other.
 */
export function expiredKeys(result: RunResult, reference: Reference): readonly TableName[] {
  const ofSerialRuns = (['A', 'B', 'AB', 'BA'] as const).flatMap((order) => {
    const [first = [], ...others] = reference.runsOf(order).map(({ expired = [] }) => expired);
    return first.filter((key) => others.every((keys) => keys.map(idOf).includes(idOf(key))));
  });
  const tables = [result, ...reference.baseline.runs].flatMap(({ changes = [] }) => changes);
  return [...(result.expired ?? []), ...ofSerialRuns].filter((key) => {
    const versions = tables.filter((table) => idOf(table) === idOf(key));
    return versions.length > 0 && !versions.some(({ persists }) => persists);
  });
}

export function keyNames(keys: readonly TableName[]): string {
  return stringToText(listOf([...new Set(keys.map(({ name }) => name))]));
}
