/** The background job that owns a lock, as found in its framework's queues. */
import type { Text } from '../../base/domain/text.ts';

/** What the lock and the job's record say about the job. */
export interface JobFacts {
  /** The job framework, such as `Sidekiq`. */
  readonly framework: string;
  readonly id?: Text | undefined;
  readonly className?: Text | undefined;
  /** Already shortened. Arguments may hold personal data, so keep them out of metrics and logs. */
  readonly shortArguments?: Text | undefined;
  /** The key in which the job was found. */
  readonly foundIn?: Text | undefined;
}

export type JobStatus =
  | { readonly state: 'queued' | 'scheduled' | 'finished' }
  | { readonly state: 'running'; readonly host?: Text | undefined }
  | {
      readonly state: 'unknown';
      readonly reason: string;
      readonly remedy?: string | undefined;
      /** A complete search did not find the job. It may be on another server, or run without a record. */
      readonly isMissing?: boolean | undefined;
      /** Its record states an end, but that may be of an earlier run, or its worker need not have stopped. */
      readonly mayHaveEnded?: boolean | undefined;
    };

/** Of a lock with several holders: a live job if there is one, and an ended job only if all have ended. */
export type LockJob = JobFacts & JobStatus;

export interface JobSearchOptions {
  /**
   * How long to wait for workers to report what they run. The search waits only while a job is
   * missing.
   */
  readonly maxWaitMs: number;
  /** Called once, before the search starts to wait. */
  readonly onWait?: (() => void) | undefined;
  /** One pass without any wait: to see whether an earlier result still holds, or only for the facts. */
  readonly isRecheck?: boolean | undefined;
}

/** The job still needs its lock. */
export function isJobLive(job: LockJob | undefined): boolean {
  return job?.state === 'queued' || job?.state === 'scheduled' || job?.state === 'running';
}

/** The job's own record shows that it will never release its lock. */
export function hasJobEnded(job: LockJob | undefined): boolean {
  return job?.state === 'finished';
}

/** Its record states an end, which is no proof. */
export function mayJobHaveEnded(job: LockJob | undefined): boolean {
  return job?.state === 'unknown' && job.mayHaveEnded === true;
}

/** The lock may have lost its job. That ranks the lock, and proves nothing. */
export function isJobDoubtful(job: LockJob | undefined): boolean {
  return mayJobHaveEnded(job) || (job?.state === 'unknown' && job.isMissing === true);
}
