/** Waits for the end of a lease. */
import { formatDuration } from '../../base/domain/duration.ts';
import type { InstanceName } from '../../chaos/model/app-report.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';
import type { LockTracker } from '../lock/tracker.ts';
import { lateTimerMs, lockPollMs } from '../testbed/timing.ts';

/** What a wait for the lock needs of an executor. */
export interface PollingRun {
  readonly tracker: LockTracker;
  waitFor(test: () => boolean | Promise<boolean>, ms?: number, everyMs?: number): Promise<boolean>;
}

/** Waits until a read shows that `owner` no longer holds these records. @throws {Inconclusive} */
export async function awaitLeaseEnd(
  run: PollingRun,
  owner: InstanceName,
  records: readonly string[],
): Promise<void> {
  const { tracker } = run;
  const entries = () => records.flatMap((record) => tracker.entriesOf(owner, record));
  const leasesMs = [
    ...tracker.grantsOf(owner).map(({ leaseMs }) => leaseMs),
    ...entries().map(({ ttlMs }) => ttlMs),
  ];
  const timeoutMs = Math.max(0, ...leasesMs.map((ms) => ms ?? 0)) + lateTimerMs;
  const isGone = async (): Promise<boolean> => {
    await tracker.refresh();
    return entries().length === 0;
  };
  // A lease that was shortened ends at once, so the first reads follow each other closely.
  if (await run.waitFor(isGone, lockPollMs)) return;
  if (await run.waitFor(isGone, timeoutMs, lockPollMs)) return;
  throw new Inconclusive(
    'lease-not-ended',
    `the lock held by instance ${owner} had not expired after ${formatDuration(timeoutMs)}`,
    'Stop any other process that renews it, or use --lab.',
  );
}
