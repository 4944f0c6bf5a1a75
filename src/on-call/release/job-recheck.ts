/** Looks up the jobs of planned releases again, after the last prompt and just before each deletion. */
import { hasJobEnded, isJobLive, type LockJob } from '../../locks/model/job.ts';
import type { Backend } from '../../locks/backend.ts';
import { jobStateCell } from '../reports/job.ts';
import { lookUpJobs } from '../jobs/look-up-jobs.ts';
import type { ReleasePlan } from './plan.ts';

/** One search serves the releases that follow within this time, or within its own duration. */
const freshMs = 1000;

export class JobRecheck {
  readonly #backend: Backend;
  readonly #plans: readonly ReleasePlan[];
  #jobs = new Map<ReleasePlan, LockJob | undefined>();
  #staleAtMs = 0;

  /** @param plans in the order of their execution */
  constructor(backend: Backend, plans: readonly ReleasePlan[]) {
    this.#backend = backend;
    this.#plans = plans.filter(dependsOnJob);
  }

  /** What has changed that the operator has not agreed to. Undefined if the release may proceed. */
  async objection(plan: ReleasePlan, signal: AbortSignal): Promise<string | undefined> {
    if (!dependsOnJob(plan)) return undefined;
    if (performance.now() >= this.#staleAtMs) await this.#search(plan, signal);
    const job = this.#jobs.get(plan);
    if (job !== undefined && isJobLive(job)) return jobStateCell(job);
    if (!hasJobEnded(plan.reading.job) || hasJobEnded(job)) return undefined;
    return 'the record that showed the end of its job has changed, or can no longer be read';
  }

  async #search(next: ReleasePlan, signal: AbortSignal): Promise<void> {
    const plans = this.#plans.slice(this.#plans.indexOf(next));
    const locks = plans.map(({ reading }) => reading.read);
    const startedAtMs = performance.now();
    const jobs = await lookUpJobs(this.#backend, locks, signal, { isRecheck: true });
    const endedAtMs = performance.now();
    this.#jobs = new Map(plans.map((plan, at) => [plan, jobs[at]]));
    this.#staleAtMs = endedAtMs + Math.max(freshMs, endedAtMs - startedAtMs);
  }
}

/** The override accepts a duplicate job, whatever the state of this one. */
function dependsOnJob({ reading, request }: ReleasePlan): boolean {
  return reading.job !== undefined && !request.overrides.has('no-live-job');
}
