/** Detects histories whose `atNs` values are probably not nanoseconds. */
import type { CheckResult } from '../../chaos/model/verdict.ts';
import { count } from './conclude.ts';
import { coveredNs, type TimedEvent } from '../../locks/history/model/timed-events.ts';

export interface TimeUnitProblem {
  readonly warning: string;
  /** Set if the values look like Unix time in this unit. Otherwise they may be a logical clock. */
  readonly epochUnit: string | undefined;
  /** By how much `atNs` grows in a second. */
  readonly perSecond: number;
}

/** A typical request to a lock server takes longer than this, even on the same machine. */
const minRoundTripNs = 20_000;
const sampledEvents = 2000;
const unitsPerSecond = { seconds: 1, milliseconds: 1e3, microseconds: 1e6 } as const;
/** Unix time from 2017 to 2049. */
const [minEpochSeconds, maxEpochSeconds] = [1.5e9, 2.5e9];

/** Invariants that depend only on the order of events, which is the same in any unit. */
const orderOnly: ReadonlySet<string> = new Set([
  'mutual-exclusion:effect',
  'mutual-exclusion:belief',
  'fence-strictly-grows',
  'no-stale-write-accepted',
  'effect-at-most-once',
  'order-closed-once',
  'stock-released-once',
  'paid-order-never-closed',
  'stale-checkpoint-refused',
  'no-effect-without-grant',
]);

export function findTimeUnitProblem(events: readonly TimedEvent[]): TimeUnitProblem | undefined {
  const spanNs = coveredNs(events);
  if (events.length < 2 || (medianDurationNs(events) ?? spanNs) >= minRoundTripNs) return undefined;
  const first = Number(events[0]?.atNs);
  const [epochUnit, perSecond = 1e9] =
    Object.entries(unitsPerSecond).find(
      ([, factor]) => first / factor >= minEpochSeconds && first / factor < maxEpochSeconds,
    ) ?? [];
  const cause =
    epochUnit === undefined
      ? 'Its operations are implausibly fast'
      : `Its times look like Unix time in ${epochUnit}`;
  return {
    warning: `warning: the whole history spans ${formatSpan(spanNs)}. ${cause}; atNs must be in nanoseconds.`,
    epochUnit,
    perSecond,
  };
}

/** Makes a result inconclusive if it compares times in the wrong unit with a lease. */
export function withTimeUnit(
  result: CheckResult,
  problem: TimeUnitProblem | undefined,
): CheckResult {
  if (problem?.epochUnit === undefined) return result;
  if (orderOnly.has(result.invariant) || result.verdict === 'not-exercised') return result;
  const note = `the history's atNs timestamps appear to be in ${problem.epochUnit}, not nanoseconds, so lease expiry cannot be determined`;
  return { ...result, verdict: 'inconclusive', witness: [], note };
}

/** Ignores durations of zero, which a coarse clock produces in any unit. */
function medianDurationNs(events: readonly TimedEvent[]): number | undefined {
  const invokedNs = new Map<string, number>();
  const durations: number[] = [];
  for (const event of events.slice(0, sampledEvents)) {
    if (!('op' in event)) continue;
    const { op, timeNs } = event;
    if (event.kind === 'invoke') invokedNs.set(op, timeNs);
    const durationNs = timeNs - (invokedNs.get(op) ?? timeNs);
    if (durationNs > 0) durations.push(durationNs);
  }
  return durations.sort((a, b) => a - b)[durations.length >> 1];
}

function formatSpan(ns: number): string {
  if (ns < 1e3) return count(ns, 'nanosecond');
  if (ns < 1e6) return count(Math.round(ns / 1e3), 'microsecond');
  return count(Math.round(ns / 1e6), 'millisecond');
}
