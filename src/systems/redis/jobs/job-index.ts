/** Matches the entries of queues with the jobs that are looked for, in constant time for each. */
import { getOrInsert } from '../../../domain/get-or-insert.ts';
import { groupBy } from '../../../domain/group-by.ts';
import type { JobDeclaration, JobEntry, JobQueue } from '../conventions/jobs/declaration.ts';
import { unescaped } from '../conventions/jobs/documents.ts';
import { isAlive, noteReading, type SoughtJob } from './sought-job.ts';

/** The jobs whose locks name one class, by what their names say about the arguments. */
type ClassIndex = ReadonlyMap<string, readonly SoughtJob[]>;

export class JobIndex {
  readonly #declaration: JobDeclaration;
  readonly #jobs: readonly SoughtJob[];
  readonly #byId: ReadonlyMap<string, readonly SoughtJob[]>;
  readonly #classes = new Map<string, ClassIndex>();
  readonly #unfound: Set<SoughtJob>;

  constructor(declaration: JobDeclaration, jobs: readonly SoughtJob[]) {
    this.#declaration = declaration;
    this.#jobs = jobs;
    this.#unfound = new Set(jobs.filter((job) => !isAlive(job)));
    this.#byId = groupBy(
      this.#unfound,
      ({ holder }) => declaration.idOf?.(holder.name) ?? unescaped(holder.owner),
    );
  }

  get isDone(): boolean {
    return this.#unfound.size === 0;
  }

  add(entry: JobEntry, queue: JobQueue): void {
    const { id, argumentIds = [] } = entry;
    const ofClass = this.#classOf(entry);
    const owners =
      id === undefined
        ? argumentIds.flatMap((one) => ofClass?.get(one) ?? [])
        : (this.#byId.get(id) ?? []);
    for (const job of owners) {
      if (!this.#unfound.has(job)) continue;
      const reading = {
        ...entry,
        state: entry.state ?? queue.state,
        host: entry.host ?? queue.host,
      };
      noteReading(job, reading, queue.key);
      if (isAlive(job)) this.#unfound.delete(job);
    }
  }

  #classOf({ className }: JobEntry): ClassIndex | undefined {
    const declaration = this.#declaration;
    if (className === undefined || declaration.argumentOf === undefined) return undefined;
    return getOrInsert(this.#classes, className, () =>
      groupBy(this.#jobs, ({ holder }) => declaration.argumentOf?.(holder.name, className)),
    );
  }
}
