/** The lease that a program asked for, from the time that was left of it. */

/** Rounds up, because a TTL is read a moment after it was set. */
export function requestedLeaseMs(ttlMs: number): number {
  const roundUp = (stepMs: number): number => Math.ceil(ttlMs / stepMs) * stepMs;
  if (ttlMs > 900) return roundUp(100);
  // A rounder value is more likely, but only if the delay of the read explains the difference.
  const maxDelayMs = Math.min(40, ttlMs / 6);
  return [100, 50].map(roundUp).find((ms) => ms - ttlMs <= maxDelayMs) ?? roundUp(10);
}
