/** Counts the state of a lock's job as evidence about its holder. */
import { known } from '../../base/domain/known.ts';
import { hasJobEnded, isJobLive, type LockJob } from '../../locks/model/job.ts';
import type { LockDetail } from '../../locks/model/lock.ts';
import { jobStateCell } from '../reports/job.ts';

/** The finding has no arguments, because the release log stores it. */
export function withJobEvidence(detail: LockDetail, job: LockJob | undefined): LockDetail {
  if (job === undefined || !(isJobLive(job) || hasJobEnded(job))) return detail;
  const evidence = {
    name: 'job',
    source: `the records of ${job.framework}`,
    points: isJobLive(job) ? 'likely-alive' : 'dead',
    finding: known(jobStateCell(job)),
  } as const;
  return { ...detail, evidence: [evidence, ...detail.evidence] };
}
