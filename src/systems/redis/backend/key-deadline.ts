/** Compares two readings of a key's TTL. PTTL does not count as an access, so it can be polled. */

export interface PttlReading {
  /** As PTTL returns it: -1 without a TTL, and -2 without a key. */
  readonly pttlMs: number;
  /** The server read the TTL between these two local monotonic times. */
  readonly sentMs: number;
  readonly receivedMs: number;
}

/** Allows for rounding and clock slew. */
export const deadlineToleranceMs = 5;

export function hasSameDeadline(first: PttlReading, second: PttlReading): boolean {
  if (first.pttlMs < 0 || second.pttlMs < 0) return first.pttlMs === second.pttlMs;
  const endsAfter = (one: PttlReading, other: PttlReading): boolean =>
    one.sentMs + one.pttlMs > other.receivedMs + other.pttlMs + deadlineToleranceMs;
  return !endsAfter(first, second) && !endsAfter(second, first);
}
