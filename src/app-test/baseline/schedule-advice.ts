/** What a long period costs a test, and how to avoid that cost. */
import { formatDuration } from '../../base/domain/duration.ts';
import { packageFile } from '../../base/platform/package-files.ts';
import type { ServersRequest } from '../testbed/servers.ts';

/** The baselines, trials and confirmations of a small job. Each waits about one period. */
const typicalRuns = { core: 20, test: 100 };
/** With a longer period, a test takes more than 15 minutes. */
export const slowPeriodMs: number = (15 * 60_000) / typicalRuns.test;

export function scheduleAdvice(periodMs: number): string {
  const cost = (runs: number): string => formatDuration(runs * periodMs);
  return (
    `Each trial waits for a tick, so with a period of ${formatDuration(periodMs)}, "run core" takes about ${cost(typicalRuns.core)} and "test" ${cost(typicalRuns.test)}. ` +
    `For a result in minutes, run the job once from a script or a route, and test that (${packageFile('docs/guides/background-work.md')}).`
  );
}

export const noTickHint = `If the service works on a schedule, no tick came in time. ${scheduleAdvice(3_600_000)} `;

/** Gives the advice once for each command, if the period is long. */
export function noteSchedule(
  { onNote }: Pick<ServersRequest, 'onNote'>,
  periodMs = 0,
  finding = 'the schedule is slow',
): void {
  if (periodMs > slowPeriodMs) onNote?.(`${finding}. ${scheduleAdvice(periodMs)}`, 'schedule');
}
