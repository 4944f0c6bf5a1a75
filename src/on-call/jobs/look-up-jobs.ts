/** Looks up the background jobs that own locks. */
import type { JobSearchOptions, LockJob } from '../../locks/model/job.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import type { Backend } from '../../locks/backend.ts';

/** Sidekiq's workers report every 10 seconds. */
const defaultWaitMs = 12_000;

/**
 * Returns the job of each lock, in order, or undefined for a lock that belongs to no job. One call
 * searches each queue once, so pass all locks together. Without job locks, it sends no request.
 * A refused or failed search makes a job `unknown`.
 */
export async function lookUpJobs(
  backend: Pick<Backend, 'findJobs'>,
  locks: readonly LockSnapshot[],
  signal: AbortSignal,
  options: Partial<JobSearchOptions> = {},
): Promise<readonly (LockJob | undefined)[]> {
  const search = { ...options, maxWaitMs: options.maxWaitMs ?? defaultWaitMs };
  return (await backend.findJobs?.(locks, search, signal)) ?? locks.map(() => undefined);
}
