/**
 * The search for the jobs that share one store. A job is gone only if two complete passes miss it,
 * every worker has reported between them, and it still holds its lock after both.
 */
import type { JobStatus } from '../../../domain/lock/job.ts';
import { textToBuffer } from '../../../platform/text-buffer.ts';
import type { JobDeclaration, JobQueue, JobStore } from '../conventions/jobs/declaration.ts';
import { Heartbeats } from './heartbeats.ts';
import { toGap, type SearchGap, type JobReader } from './job-reader.ts';
import { readRecords } from './read-records.ts';
import { QueueSearch } from './search-queues.ts';
import { isAlive, type SoughtJob } from './sought-job.ts';

/** The time that a client gets to enqueue a job after it has taken the lock. */
const enqueueMs = 5000;
/** While waiting, more locks than this are not polled. */
const maxPolledLocks = 300;

export class StoreSearch {
  readonly #declaration: JobDeclaration;
  readonly #store: JobStore;
  readonly #heartbeats: Heartbeats | undefined;
  /** The jobs without a result. */
  #open: readonly SoughtJob[];
  #queues: readonly JobQueue[];
  #finishedAtFirst = new Set<SoughtJob>();
  #waitedMs = 0;

  constructor(declaration: JobDeclaration, store: JobStore, jobs: readonly SoughtJob[]) {
    this.#declaration = declaration;
    this.#store = store;
    this.#open = jobs;
    this.#queues = store.queues ?? [];
    this.#heartbeats = store.workers && new Heartbeats(store.workers);
  }

  get isOpen(): boolean {
    return this.#open.length > 0;
  }

  /** Whether more time can still turn a missing job into a running or a gone one. */
  get needsTime(): boolean {
    return this.#open.some((job) => job.state === undefined && this.#tooEarly(job) !== undefined);
  }

  async firstPass(reader: JobReader): Promise<void> {
    await readRecords(reader, this.#open, false);
    await this.#pass(reader);
    this.#finishedAtFirst = new Set(this.#open.filter(({ state }) => state === 'finished'));
  }

  /** A worker's jobs are read after its heartbeat, because it writes them before. */
  async poll(reader: JobReader, waitedMs: number): Promise<void> {
    this.#waitedMs = waitedMs;
    if (this.#heartbeats === undefined || !this.isOpen) return;
    await this.#heartbeats.poll(reader);
    await new QueueSearch(reader, this.#declaration, this.#open, this.#queues).readFirstPages();
    if (this.#open.length <= maxPolledLocks) await readRecords(reader, this.#open, true);
    this.#settle((job) => this.#certain(job));
  }

  async secondPass(reader: JobReader): Promise<void> {
    for (const job of this.#open) job.state = undefined;
    await this.#pass(reader);
    this.#settle((job) => {
      if ((job.state === 'finished') !== this.#finishedAtFirst.has(job))
        return { state: 'unknown', reason: 'its state changed during the search' };
      if (job.state === 'finished') return { state: 'finished' };
      const early = this.#tooEarly(job);
      return early === undefined ? { state: 'gone' } : missing(early);
    });
  }

  /** Ends the search, because a request has failed. */
  fail(error: unknown): void {
    const gap = toGap(error);
    for (const job of this.#open) job.gap ??= gap;
    this.#settle((job) => this.#certain(job));
  }

  async #pass(reader: JobReader): Promise<void> {
    const search = new QueueSearch(reader, this.#declaration, this.#open, this.#queues);
    await search.readAll(this.#store);
    this.#queues = [...search.queues.values()];
    const unfound = this.#open.filter((job) => !isAlive(job));
    await readRecords(reader, unfound, true);
    const gap =
      unfound.length === 0 ? undefined : (search.gap ?? (await this.#absence(reader, search)));
    const siblings = search.index.siblings();
    this.#settle((job) => {
      if (job.state === undefined) job.gap ??= gap;
      else job.gap ??= search.gap;
      return this.#certain(job) ?? (job.state ? undefined : this.#unprovable(siblings.get(job)));
    });
  }

  /** Set if the framework has no keys in this database. */
  async #absence(
    reader: JobReader,
    { hasFoundQueue }: QueueSearch,
  ): Promise<SearchGap | undefined> {
    const { signs } = this.#store;
    const { framework, blindSpot } = this.#declaration;
    if (signs.length === 0) {
      const hasNoQueues = this.#store.finders?.length === 0;
      if (hasFoundQueue || (hasNoQueues && blindSpot !== undefined)) return undefined;
    }
    const replies = await reader.sendAll(signs.map((key) => ['EXISTS', textToBuffer(key)]));
    if (replies.includes(1)) return undefined;
    const refused = replies.findIndex((reply) => reply instanceof Error);
    return refused === -1
      ? { reason: `no ${framework} queue was found in this database` }
      : toGap(replies[refused], signs[refused]);
  }

  /** The status that no further read can change. */
  #certain(job: SoughtJob): JobStatus | undefined {
    const { state, gap, facts } = job;
    if (state === 'running') return { state, host: facts.host };
    if (state === 'queued' || state === 'scheduled') return { state };
    return gap && { state: 'unknown', ...gap };
  }

  /** Why the absence of a job proves nothing, however often it is confirmed. */
  #unprovable(siblings: 'identified' | 'unidentified' | undefined): JobStatus | undefined {
    const { blindSpot, routesByClass } = this.#declaration;
    if (siblings === 'unidentified')
      return { state: 'unknown', reason: 'other jobs of its class do not say which lock they own' };
    if (blindSpot !== undefined) return missing(blindSpot);
    return routesByClass === true && siblings === undefined
      ? missing('no job of its class is in these queues, so the class may use another connection')
      : undefined;
  }

  #tooEarly({ minHeldMs }: SoughtJob): string | undefined {
    const silent = this.#heartbeats?.silent;
    if (silent !== undefined) return `the worker ${silent} has not reported its running jobs yet`;
    return this.#declaration.locksFirst === true && minHeldMs + this.#waitedMs < enqueueMs
      ? 'the lock may be so new that its job is not enqueued yet'
      : undefined;
  }

  #settle(statusOf: (job: SoughtJob) => JobStatus | undefined): void {
    const declaration = this.#declaration;
    this.#open = this.#open.filter((job) => {
      const status = statusOf(job);
      if (status === undefined) return true;
      const { holder, facts } = job;
      job.result = {
        framework: declaration.framework,
        id: declaration.idOf === undefined ? holder.owner : undefined,
        className: facts.className ?? declaration.classOf?.(holder.name),
        shortArguments: facts.shortArguments,
        foundIn: facts.foundIn,
        ...status,
      };
      return false;
    });
  }
}

function missing(reason: string): JobStatus {
  return { state: 'unknown', reason, isMissing: true };
}
