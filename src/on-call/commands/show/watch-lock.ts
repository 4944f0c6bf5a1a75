/** The observation of `show`: the lease, the waiters and the job, during the same period. */
import { exitCodes, FencepostError } from '../../../base/domain/errors.ts';
import type { Waiters } from '../../../locks/model/holder.ts';
import type { LockJob } from '../../../locks/model/job.ts';
import type { RenewalSample } from '../../../locks/model/lease.ts';
import { sampleBefore } from '../../../locks/model/liveness.ts';
import type { LockDetail } from '../../../locks/model/lock.ts';
import { lookUpJobs } from '../../jobs/look-up-jobs.ts';
import { withLatestLease } from '../../release/latest-lease.ts';
import { sampleWithWaiters, type ObserveOption } from '../../release/waiters.ts';
import type { Backend } from '../../../locks/backend.ts';
import type { Io } from '../../../cli/io.ts';
import { leaseWatch } from '../common/lease-watch.ts';
import type { RequestSample } from '../../../locks/request-sampler.ts';
import type { SampleOptions } from '../common/sample-option.ts';
import { takeSample } from '../common/sample.ts';
import { withProgress } from '../../../cli/output.ts';

interface WatchedLock {
  readonly sample: RenewalSample | undefined;
  readonly waiters: Waiters;
  readonly job: LockJob | undefined;
  readonly requests: RequestSample | undefined;
}

export function hasGrantEnded(sample: RenewalSample | undefined): boolean {
  return sample?.outcome === 'gone' || sample?.outcome === 'changed-hands';
}

export function watchLock(
  backend: Backend,
  lock: LockDetail,
  options: SampleOptions & { readonly observe: ObserveOption },
  io: Io,
): Promise<WatchedLock> {
  const { observe } = options;
  return withProgress('watching the lease', io, async (say, tell) => {
    const watchLease = async (): Promise<RenewalSample | undefined> => {
      if (observe === 'off' || lock.identity === undefined) return undefined;
      try {
        return await backend.sample(lock, observe, io.signal, leaseWatch(observe, say, tell));
      } catch (error) {
        if (!(error instanceof FencepostError) || error.exitCode !== exitCodes.target) throw error;
        tell('fencepost: the target failed during the observation; showing the last state read');
        return sampleBefore(error);
      }
    };
    const onWait = (): void => {
      say('looking for its job…');
    };
    const [observed, [job], requests] = await Promise.all([
      sampleWithWaiters(backend, lock, observe, io.signal, watchLease),
      lookUpJobs(backend, [lock], io.signal, observe === 'off' ? { maxWaitMs: 0 } : { onWait }),
      takeSample(backend, options, io.signal, tell),
    ]);
    const sample = await withLatestLease(backend, lock, observed.sample, io.signal);
    // The job of a grant that has ended says nothing about the lock.
    const hasEnded = hasGrantEnded(sample);
    return { sample, waiters: observed.waiters, job: hasEnded ? undefined : job, requests };
  });
}
