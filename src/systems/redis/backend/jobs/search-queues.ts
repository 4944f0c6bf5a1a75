/** One pass over the queues of a store. It ends as soon as every job is found. */
import type { Text } from '../../../../base/domain/text.ts';
import type {
  JobDeclaration,
  JobQueue,
  JobStore,
  QueueFinder,
  StoredState,
} from '../../conventions/jobs/declaration.ts';
import { JobIndex, type JobGuess } from './job-index.ts';
import { toGap, type SearchGap, type JobReader } from './job-reader.ts';
import { firstPageCommand, pagesAfter, toFirstPage, type QueuePage } from './queue-pages.ts';
import { Rivals } from './rivals.ts';
import type { SoughtJob } from './sought-job.ts';

/** Queues are read in the order in which a job passes through them, so that it cannot slip past. */
const flow: readonly StoredState[] = ['scheduled', 'queued', 'running', 'finished'];

export class QueueSearch {
  /** The queues that were found, by key. */
  readonly queues: Map<Text, JobQueue>;
  /** The first reason why the pass is not complete. */
  gap: SearchGap | undefined;
  readonly #index: JobIndex;
  readonly #rivals: Rivals;
  readonly #reader: JobReader;
  readonly #declaration: JobDeclaration;

  /** @param known the queues of an earlier pass. One that is empty for a moment has no key to find. */
  constructor(
    reader: JobReader,
    declaration: JobDeclaration,
    jobs: readonly SoughtJob[],
    known: Iterable<JobQueue>,
  ) {
    this.#reader = reader;
    this.#rivals = new Rivals(reader);
    this.#declaration = declaration;
    this.#index = new JobIndex(declaration, jobs);
    this.queues = new Map([...known].map((queue) => [queue.key, queue]));
  }

  /** Scans the keyspace for more queues only if a job is in none of those that are listed. */
  async readAll({ finders = [] }: JobStore): Promise<void> {
    if (this.#index.isDone) return;
    for (const finder of finders) if ('set' in finder) await this.#find(finder);
    await this.#read([...this.queues.values()]);
    const listed = new Set(this.queues.keys());
    for (const finder of finders) if ('glob' in finder) await this.#find(finder);
    await this.#read([...this.queues.values()].filter(({ key }) => !listed.has(key)));
  }

  /** Reads the start of all queues together, which catches a job that moves between them quickly. */
  async readFirstPages(
    queues: readonly JobQueue[] = [...this.queues.values()],
  ): Promise<readonly (readonly [JobQueue, QueuePage])[]> {
    if (this.#index.isDone) return [];
    const ordered = queues.toSorted((a, b) => flow.indexOf(a.state) - flow.indexOf(b.state));
    const replies = await this.#reader.sendAll(ordered.map(firstPageCommand));
    const pages = ordered.flatMap((queue, at) => {
      const reply = replies[at];
      if (reply instanceof Error) {
        this.gap ??= toGap(reply, queue.key);
        return [];
      }
      return [[queue, toFirstPage(queue, reply)] as const];
    });
    await this.#rivals.settle(pages.flatMap(([queue, page]) => this.#add(queue, page)));
    return pages;
  }

  async #read(queues: readonly JobQueue[]): Promise<void> {
    const long = (await this.readFirstPages(queues)).filter(([, { next }]) => next !== undefined);
    for (const [queue, first] of long) await this.#readRest(queue, first);
    if (long.length > 0) await this.readFirstPages();
  }

  async #readRest(queue: JobQueue, first: QueuePage): Promise<void> {
    const pages = pagesAfter(this.#reader, queue, first);
    while (!this.#index.isDone) {
      const page = await pages.next();
      if (page.done === true) return;
      await this.#rivals.settle(this.#add(queue, page.value));
    }
  }

  #add(queue: JobQueue, { entries }: QueuePage): readonly JobGuess[] {
    const guesses: JobGuess[] = [];
    for (const { value, field } of entries) {
      const entry = this.#declaration.parseEntry?.(value.toString(), queue, field?.toString());
      if (entry !== undefined) guesses.push(...this.#index.add(entry, queue));
      else this.gap ??= { reason: `${queue.key} has an entry in an unknown format` };
    }
    return guesses;
  }

  async #find(finder: QueueFinder): Promise<void> {
    if (this.#index.isDone) return;
    try {
      for (const queue of (await this.#names(finder)).flatMap(finder.queuesOf)) {
        this.queues.set(queue.key, this.queues.get(queue.key) ?? queue);
      }
    } catch (error) {
      this.gap ??= toGap(error, 'set' in finder ? finder.set : undefined);
    }
  }

  async #names(finder: QueueFinder): Promise<readonly Text[]> {
    if ('set' in finder) return this.#reader.members(finder.set);
    const keys = await this.#reader.keys(finder.glob, finder.type);
    if (finder.readsMembers !== true) return keys;
    const members: (readonly Text[])[] = [];
    for (const key of keys) members.push(await this.#reader.members(key));
    return members.flat();
  }
}
