/** Parts that several Redis conventions decode or release in the same way. */

import { unknown } from '../../../base/domain/known.ts';
import type { FencingToken } from '../../../locks/model/fence.ts';
import type { Waiters } from '../../../locks/model/holder.ts';
import type { Lease } from '../../../locks/model/lease.ts';
import type { LockNote } from '../../../locks/model/lock.ts';
import type { Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import type { RedisRelease } from './types.ts';

/** A release that only removes the grant. A convention adds what its library also does. */
export const bareRelease: Omit<RedisRelease, 'hold'> = {
  alsoDelete: [],
  fenceKey: undefined,
  publish: [],
  push: [],
  warnings: [],
};

export const pollingWaiters: Waiters = {
  kind: 'unknown',
  reason: 'waiters poll, so Redis has no list of them',
};

/** A lease whose full length is not stored. Without a TTL, it never ends. */
export function ttlLease(ttlMs: number | undefined): Lease {
  if (ttlMs === undefined) return { kind: 'never' };
  return { kind: 'ttl', ttlMs, grantedMs: unknown('not recorded') };
}

export function hasRunOut(lease: Lease | undefined): boolean {
  return lease?.kind === 'ttl' && lease.ttlMs <= 0;
}

/** A record that blocks work without a holder. A release does not apply, so its note has a repair. */
export function withoutHolder(reason: string, note: LockNote): Decoded {
  const gap = unknown(reason);
  return {
    state: 'held',
    mode: 'exclusive',
    holders: gap,
    waiters: gap,
    fence: { kind: 'none' },
    heldForMs: gap,
    helpers: [],
    notes: [note],
    weakOwner: false,
  };
}

export const noRelease: RedisRelease = {
  ...bareRelease,
  hold: { as: 'nothing', reason: '--hold cannot take over a record that has no holder' },
};

/** The fencing token in a counter or field, if it is a number. */
export function parseToken(text: string | undefined): FencingToken | undefined {
  return text !== undefined && /^\d{1,19}$/.test(text) ? BigInt(text) : undefined;
}

export function orphanNote(text: string): LockNote {
  return { code: 'orphan-waiters', severity: 'warn', text };
}

/** The entry of `holder`, or the only entry if no holder is selected. */
export function entryOf<T>(
  entries: readonly T[],
  holder: Text | undefined,
  ownerOf: (entry: T) => Text,
): T | undefined {
  if (holder !== undefined) return entries.find((entry) => ownerOf(entry) === holder);
  return entries.length === 1 ? entries[0] : undefined;
}
