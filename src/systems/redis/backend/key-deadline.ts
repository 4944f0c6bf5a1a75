/** Compares two readings of a key's TTL. PTTL does not count as an access, so it can be polled. */
import { deadlineMove, type TtlReading } from '../../../locks/model/renewal.ts';

export interface PttlReading {
  /** As PTTL returns it: -1 without a TTL, and -2 without a key. */
  readonly pttlMs: number;
  /** The server read the TTL between these two local monotonic times. */
  readonly sentMs: number;
  readonly receivedMs: number;
}

export function hasSameDeadline(first: PttlReading, second: PttlReading): boolean {
  if (first.pttlMs < 0 || second.pttlMs < 0) return first.pttlMs === second.pttlMs;
  return deadlineMove(toReading(first), toReading(second)).kind === 'unmoved';
}

function toReading({ pttlMs, sentMs, receivedMs }: PttlReading): TtlReading {
  return { ttlMs: pttlMs, fromMs: sentMs, toMs: receivedMs };
}
