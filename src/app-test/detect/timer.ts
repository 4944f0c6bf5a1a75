/** The period of a service that works on a timer, and what that period costs a test. */
import { formatDuration } from '../../base/domain/duration.ts';
import { scheduleAdvice, slowPeriodMs } from '../baseline/schedule-advice.ts';
import type { Project } from './project.ts';

/** A cron schedule of once a minute, with a margin. */
export const maxTickWaitMs = 70_000;
/** Closer acquires belong to one tick. */
const minPeriodMs = 500;
const maxJitter = 0.25;

const scheduler =
  /@(?:Cron|Interval|Scheduled)\b|\bCronJob\(|node-cron|node-schedule|\bcroner\b|robfig\/cron|gocron|apscheduler|\bschedule\.every\b|rufus.scheduler|org\.quartz/i;

/** A line of go.mod for a module that only a library imports. */
const indirect = /^.*\/\/ indirect$/gm;

/** It decides only how long detection waits for a tick. */
export function usesScheduler({ texts }: Project): boolean {
  return [...texts.values()].some((text) => scheduler.test(text.replace(indirect, '')));
}

/**
 * The time between ticks, if these times are evenly spaced.
 * @param timesMs when a step of the work occurred, in order
 * @param minGaps one gap may be chance, as between two tasks of a queue
 */
export function periodOf(timesMs: readonly number[], minGaps: number): number | undefined {
  const startsMs = timesMs.filter((ms, at) => ms - (timesMs[at - 1] ?? -Infinity) >= minPeriodMs);
  const gapsMs = startsMs.slice(1).map((ms, at) => ms - (startsMs[at] ?? 0));
  const medianMs = gapsMs.toSorted((a, b) => a - b)[Math.floor(gapsMs.length / 2)] ?? 0;
  const even = gapsMs.filter((ms) => Math.abs(ms - medianMs) <= maxJitter * medianMs);
  // The first tick may be late, because the program is still starting.
  if (even.length < Math.max(minGaps, gapsMs.length - 1)) return undefined;
  return roundedPeriodMs(medianMs);
}

export function roundedPeriodMs(ms: number): number {
  const stepMs = ms < 5000 ? 100 : 1000;
  return Math.max(1, Math.round(ms / stepMs)) * stepMs;
}

export function timerText(periodMs: number): string {
  const advice = periodMs > slowPeriodMs ? `. ${scheduleAdvice(periodMs)}` : '';
  return `every ${formatDuration(periodMs)}${advice}`;
}
