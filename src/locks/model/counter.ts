/** A lock whose value is only a count, as with `INCR`. Its callers change the value too. Pure. */
import { valueOf } from '../../base/domain/known.ts';
import type { LockSnapshot } from './lock.ts';

/** A longer number is a time. In any other convention, a number is the ID of a worker or a session. */
export function countOf({ holders, fence, recognition }: LockSnapshot): number | undefined {
  const owner = valueOf(holders)?.[0]?.owner ?? '';
  const isOnlyValue = recognition.convention === 'plain' && fence.kind !== 'token';
  return isOnlyValue && /^-?\d{1,9}$/.test(owner) ? Number(owner) : undefined;
}

export interface Rise {
  readonly by: number;
  readonly text: string;
}

/** A count that has risen is no evidence of a new holder, nor of the same one. */
export function riseOf(before: LockSnapshot, now: LockSnapshot | undefined): Rise | undefined {
  const [from, to] = [countOf(before), now && countOf(now)];
  if (from === undefined || to === undefined || to <= from) return undefined;
  const text = `its value rose from ${from} to ${to}, perhaps because callers increment it`;
  return { by: to - from, text };
}
