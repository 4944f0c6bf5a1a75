/** Renders the job that owns a lock. */
import type { LockJob } from '../../locks/model/job.ts';

/** For example, `SyncLedger(42)`. Undefined if the job's class is not known. */
export function jobCell({ className, shortArguments }: LockJob): string | undefined {
  if (className === undefined) return undefined;
  return shortArguments === undefined ? className : `${className}(${shortArguments})`;
}

/** For example, `its job is running on web-1`. */
export function jobStateCell(job: LockJob): string {
  return `its job ${predicate(job)}`;
}

/** For example, `Sidekiq job SyncLedger(42) is queued in queue:default`. */
export function jobLine(job: LockJob): string {
  const subject = [job.framework, 'job', jobCell(job) ?? job.id].filter(Boolean).join(' ');
  if (job.state === 'unknown') {
    const remedy = job.remedy === undefined ? '' : `; ${job.remedy}`;
    return `${subject} ${predicate(job)}: ${job.reason}${remedy}`;
  }
  const isWaiting = job.state === 'queued' || job.state === 'scheduled';
  const place = isWaiting && job.foundIn !== undefined ? ` in ${job.foundIn}` : '';
  return `${subject} ${predicate(job)}${place}`;
}

function predicate(job: LockJob): string {
  if (job.state === 'finished') return 'has finished';
  if (job.state === 'unknown') {
    if (job.isMissing === true) return 'was not found here';
    return job.mayHaveEnded === true ? 'may have ended' : 'has an unknown state';
  }
  const host = job.state === 'running' ? job.host : undefined;
  return host === undefined ? `is ${job.state}` : `is running on ${host}`;
}

/** Fields are listed explicitly, so that the format stays stable when the type changes. */
export function jobJson(job: LockJob): object {
  return {
    state: job.state,
    framework: job.framework,
    id: job.id,
    class: job.className,
    arguments: job.shortArguments,
    foundIn: job.foundIn,
    ...(job.state === 'running' && { host: job.host }),
    ...(job.state === 'unknown' && {
      reason: job.reason,
      remedy: job.remedy,
      missing: job.isMissing,
      mayHaveEnded: job.mayHaveEnded,
    }),
  };
}
