/** The guard for a lock that belongs to a background job. */
import { hasJobEnded, isJobLive } from '../../../locks/model/job.ts';
import { jobStateCell } from '../../reports/job.ts';
import type { Guard, GuardInput } from '../guard.ts';

/** An unknown job only warns: the guards about the holder then ask the operator. */
export function noLiveJob({ job }: Pick<GuardInput, 'job'>): Guard | undefined {
  if (job === undefined) return undefined;
  const base = { name: 'no-live-job', level: 'soft' } as const;
  if (hasJobEnded(job)) return { ...base, state: 'ok', text: jobStateCell(job) };
  if (!isJobLive(job)) {
    const text = 'if its job is still queued or running, the release lets a duplicate start';
    return { ...base, state: 'warn', text };
  }
  return {
    ...base,
    state: 'refused',
    text: `${jobStateCell(job)}, so the release would let a duplicate start`,
    remedy: `let the job finish, or remove it with the tools of ${job.framework}`,
  };
}

/** A guard that only asks whether the holder has stopped does not apply if the job answers that. */
export function isAnsweredByJob({ state, settledBy }: Guard, { job }: GuardInput): boolean {
  return state === 'unknown' && settledBy !== undefined && (isJobLive(job) || hasJobEnded(job));
}
