/** Adds the jobs that own them to listed locks. */
import { withJobNote } from '../../locks/model/diagnosis.ts';
import type { JobSearchOptions } from '../../locks/model/job.ts';
import { groupBy } from '../../base/domain/group-by.ts';
import type { Backend } from '../../locks/backend.ts';
import { lookUpJobs } from '../jobs/look-up-jobs.ts';
import type { Subject } from './observe.ts';

export async function addJobs(
  subjects: readonly Subject[],
  backends: readonly (Backend | undefined)[],
  signal: AbortSignal,
  options: Partial<JobSearchOptions>,
): Promise<void> {
  const searches = [...groupBy(subjects, ({ target }) => target)].map(async ([target, own]) => {
    const backend = backends[target];
    if (backend === undefined) return;
    const locks = own.map(({ lock }) => lock);
    const jobs = await lookUpJobs(backend, locks, signal, options);
    for (const [at, subject] of own.entries()) subject.job = jobs[at];
  });
  await Promise.all(searches);
}

/** Call it after the observation, which replaces the snapshots. */
export function noteJobs(subjects: readonly Subject[]): void {
  for (const subject of subjects) {
    // The job of a grant that has ended says nothing about the lock.
    if ((subject.hasMoved ?? subject.seemsMoved) === true) subject.job = undefined;
    subject.lock = withJobNote(subject.lock, subject.job);
  }
}
