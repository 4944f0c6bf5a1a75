/** Matches the entries of queues with the jobs that are looked for, in constant time for each. */
import { getOrInsert } from '../../../../base/domain/get-or-insert.ts';
import { groupBy } from '../../../../base/domain/group-by.ts';
import type { Text } from '../../../../base/domain/text.ts';
import type { JobDeclaration, JobEntry, JobQueue } from '../../conventions/jobs/declaration.ts';
import { unescaped } from '../../conventions/jobs/documents.ts';
import { isAlive, noteReading, type SoughtJob } from './sought-job.ts';

/** The jobs whose locks name one class, by what their names say about the arguments. */
type ClassIndex = ReadonlyMap<string, readonly SoughtJob[]>;

/** An entry that does not name its lock, and whose arguments fit one. */
export interface JobGuess {
  /** The other locks that it would fit. */
  readonly rivals: readonly Text[];
  readonly settle: (hasRival: boolean) => void;
}

const fitsSeveral = { reason: 'a job fits this lock, but it fits another lock too' };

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

  /** @returns the matches that hold only if none of their rivals exists */
  add(entry: JobEntry, queue: JobQueue): readonly JobGuess[] {
    const { id, argumentIds = [] } = entry;
    if (id !== undefined) {
      for (const job of this.#byId.get(id) ?? []) this.#note(job, entry, queue);
      return [];
    }
    const ofClass = this.#classOf(entry);
    const fitting = [...new Set(argumentIds)].flatMap((one) => ofClass?.get(one) ?? []);
    const isShared = fitting.some(({ holder }) => holder.name !== fitting[0]?.holder.name);
    return fitting
      .filter((job) => this.#unfound.has(job))
      .map((job) => ({
        rivals: isShared ? [] : (this.#declaration.rivalsOf?.(job.holder.name, entry) ?? []),
        settle: (hasRival) => {
          if (isShared || hasRival) job.gap ??= fitsSeveral;
          else this.#note(job, entry, queue);
        },
      }));
  }

  #note(job: SoughtJob, entry: JobEntry, queue: JobQueue): void {
    if (!this.#unfound.has(job)) return;
    const reading = { ...entry, state: entry.state ?? queue.state, host: entry.host ?? queue.host };
    noteReading(job, reading, queue.key);
    if (isAlive(job)) this.#unfound.delete(job);
  }

  #classOf({ className }: JobEntry): ClassIndex | undefined {
    const declaration = this.#declaration;
    if (className === undefined || declaration.argumentOf === undefined) return undefined;
    return getOrInsert(this.#classes, className, () =>
      groupBy(this.#jobs, ({ holder }) => declaration.argumentOf?.(holder.name, className)),
    );
  }
}
