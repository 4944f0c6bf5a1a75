/** Calendar dates such as `2027-01-31`, always in UTC. */

const dayMs = 86_400_000;

/** Returns the start of the day in epoch milliseconds, or undefined for an invalid date. */
export function dayStartMs(day: string): number | undefined {
  const startMs = /^\d{4}-\d{2}-\d{2}$/.test(day) ? Date.parse(`${day}T00:00:00Z`) : NaN;
  // Date.parse rolls February 30 over into March.
  const whole = !Number.isNaN(startMs) && new Date(startMs).toISOString().startsWith(day);
  return whole ? startMs : undefined;
}

/** Whether the day has ended by `atMs`. */
export function isPast(day: string, atMs: number): boolean {
  return (dayStartMs(day) ?? 0) + dayMs <= atMs;
}

/** Days from now to the day, rounded up. */
export function daysUntil(day: string, atMs: number): number {
  return Math.ceil(((dayStartMs(day) ?? 0) - atMs) / dayMs);
}
