/** Decides how precisely the times of a history can be compared. */
import { formatDuration } from '../../../base/domain/duration.ts';
import type { CheckResult } from '../../../chaos/model/verdict.ts';
import type { ParsedHistory } from '../../../locks/history/format/parse-history.ts';
import { hasUnixTimes } from '../../../locks/history/format/unix-times.ts';
import type { TimedEvent } from '../../../locks/history/model/timed-events.ts';
import { assumptionsName } from '../../invariants/assumptions.ts';
import type { TimeUnitProblem } from '../../invariants/time-unit.ts';

/** Well above the error of hosts that run NTP. */
const defaultSkewMs = 1000;

export interface Resolution {
  /** The most by which the clocks of two processes differ. */
  readonly maxSkewMs: number;
  /** The skew, or the rounding of the timestamps if that is larger. */
  readonly resolutionMs: number;
  readonly notes: readonly string[];
}

/** @param optionMs the value of `--max-skew` */
export function resolutionOf(
  { header, events }: ParsedHistory,
  timeUnit: TimeUnitProblem | undefined,
  optionMs: number | undefined,
): Resolution {
  const isUnixNs = hasUnixTimes(events);
  const isWallClock = isUnixNs || timeUnit?.epochUnit !== undefined;
  const statedMs = optionMs ?? header.maxSkewMs;
  const boundMs = statedMs ?? (isWallClock ? defaultSkewMs : 0);
  const maxSkewMs = events.some(({ process }) => process !== events[0]?.process) ? boundMs : 0;
  const assumption = `assuming that the clocks of different processes differ by at most ${formatDuration(maxSkewMs)}; set the real bound with --max-skew, or --max-skew 0 for one host`;
  return {
    maxSkewMs,
    resolutionMs: Math.max(maxSkewMs, isUnixNs ? roundingMs(events) : 0),
    notes: statedMs === undefined && maxSkewMs > 0 ? [assumption] : [],
  };
}

/** A pass says nothing about an overlap that the times cannot show. */
export function withResolution(result: CheckResult, { resolutionMs }: Resolution): CheckResult {
  if (result.verdict !== 'held' || resolutionMs === 0 || result.invariant === assumptionsName)
    return result;
  return { ...result, note: `at a resolution of ${formatDuration(resolutionMs)}: ${result.note}` };
}

/** Loggers commonly write whole seconds or milliseconds. */
function roundingMs(events: readonly TimedEvent[]): number {
  return [1000, 1].find((ms) => events.every(({ timeNs }) => timeNs % (ms * 1e6) === 0)) ?? 0;
}
