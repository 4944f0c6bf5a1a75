/** Matches the entries of queues with the jobs that are looked for, in constant time for each. */
import { getOrInsert } from '../../../domain/get-or-insert.ts';
import { groupBy } from '../../../domain/group-by.ts';
import type { JobDeclaration, JobEntry, JobQueue } from '../conventions/jobs/declaration.ts';
import { unescaped } from '../conventions/jobs/documents.ts';
import { isAlive, noteReading, type SoughtJob } from './sought-job.ts';

/** The jobs of one class that were seen. */
interface ClassIndex {
  readonly byArgument: ReadonlyMap<string, readonly SoughtJob[]>;
  /** One of them does not say which lock it owns. */
  hasUnidentified: boolean;
}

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
    if (ofClass !== undefined && id === undefined) ofClass.hasUnidentified = true;
    const owners =
      id === undefined
        ? argumentIds.flatMap((one) => ofClass?.byArgument.get(one) ?? [])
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

  /** For each job of a class that was seen: whether all entries of the class name their locks. */
  siblings(): ReadonlyMap<SoughtJob, 'identified' | 'unidentified'> {
    const found = new Map<SoughtJob, 'identified' | 'unidentified'>();
    for (const { byArgument, hasUnidentified } of this.#classes.values()) {
      for (const job of [...byArgument.values()].flat()) {
        if (hasUnidentified || !found.has(job))
          found.set(job, hasUnidentified ? 'unidentified' : 'identified');
      }
    }
    return found;
  }

  #classOf({ className }: JobEntry): ClassIndex | undefined {
    const declaration = this.#declaration;
    if (className === undefined || declaration.argumentOf === undefined) return undefined;
    return getOrInsert(this.#classes, className, () => ({
      byArgument: groupBy(this.#jobs, ({ holder }) =>
        declaration.argumentOf?.(holder.name, className),
      ),
      hasUnidentified: false,
    }));
  }
}
