/** The waits of a first run for a service that may work on a timer. */
import { formatDuration } from '../../base/domain/duration.ts';
import { processTable } from '../../base/platform/processes/system-table.ts';
import type { Executor } from '../engine/executor.ts';
import type { Instance } from '../instance/instance.ts';
import { cronPeriodMs, idleMs } from '../testbed/timing.ts';
import { noteSchedule, slowPeriodMs } from './schedule-advice.ts';

/** Between two checks of whether the process sleeps. */
const sleepPollMs = 100;
/** A timer or a garbage collector makes a process runnable for a moment, but a start keeps it so. */
const maxBusyPolls = 2;
/** A kept process is worth a wait of at most this long for its next tick. */
export const maxRestMs = 5000;
/** With a shorter `app.timeout`, the user expects no cron schedule. */
const minTimeoutMs = 30_000;

export interface SleepWatch {
  poll(): void;
  /** The longest time without a request in which the process slept, before its first grant. */
  readonly longestMs: number;
}

/** Also tells the user as soon as the wait for a tick has become long. */
export function watchSleep({ completion, testbed }: Executor, instance: Instance): SleepWatch {
  const { name, program, valve } = instance;
  let [polledMs, busyMs, busyPolls, longestMs] = [0, performance.now(), 0, 0];
  return {
    poll() {
      const nowMs = performance.now();
      if (nowMs - polledMs < sleepPollMs || completion.watch.grantsOf(name).length > 0) return;
      polledMs = nowMs;
      busyPolls = processTable().isRunnable(program.family()) === true ? busyPolls + 1 : 0;
      if (busyPolls > maxBusyPolls) busyMs = nowMs;
      const sinceMs = Math.max(busyMs, valve.trace.exchanges.at(-1)?.arrivedMs ?? 0);
      longestMs = Math.max(longestMs, nowMs - sinceMs);
      const { progressMs, writeMs, inFlight } = valve.trace;
      if (inFlight.size > 0 || nowMs - Math.max(busyMs, progressMs, writeMs) < slowPeriodMs) return;
      const periodMs = Math.max(testbed.file.app.timeout, cronPeriodMs);
      const finding = `the program has been idle for ${formatDuration(slowPeriodMs)}, and may be waiting for a schedule`;
      noteSchedule(testbed, periodMs, finding);
    },
    get longestMs() {
      return longestMs;
    },
  };
}

/** Gives a service that has been silent for most of `app.timeout` the time for a cron schedule. */
export async function awaitSchedule(
  executor: Executor,
  { name, valve, program }: Instance,
  isFinished: () => boolean,
): Promise<boolean> {
  const { file, onProgress } = executor.testbed;
  const { timeout } = file.app;
  const lastMs = valve.trace.exchanges.findLast(({ ordinal }) => ordinal > 0)?.arrivedMs ?? 0;
  const hasLocked = executor.completion.watch.grantsOf(name).length > 0;
  const isSilent = !hasLocked && performance.now() - lastMs > timeout / 2;
  if (!isSilent || program.closed || timeout < minTimeoutMs || timeout > cronPeriodMs) return false;
  onProgress('the service is silent; waiting one more minute for a tick of its schedule');
  return executor.waitFor(isFinished, cronPeriodMs);
}

/** Watches for a second tick, for as long as a kept process could wait for one. */
export async function awaitNextTick(
  executor: Executor,
  { name, valve, program, startedMs }: Instance,
  { longestMs }: SleepWatch,
): Promise<void> {
  const [grant] = executor.completion.watch.released(name);
  if (grant === undefined) return;
  const startMs = grant.fromMs - startedMs - longestMs;
  const untilMs = (grant.toMs ?? 0) + Math.min(maxRestMs, idleMs + startMs);
  const hasTicked = (): boolean => valve.parked !== undefined || program.closed;
  await executor.waitFor(hasTicked, untilMs - performance.now());
}
