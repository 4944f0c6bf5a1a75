/** Finds locks by a word, such as one from an alert. Only reports for people use this search. */
import { escapeRegExp } from '../../base/domain/glob.ts';
import { valueOf } from '../../base/domain/known.ts';
import { lockNow } from '../../locks/model/lock-now.ts';
import type { LockSnapshot } from '../../locks/model/lock.ts';
import { parseText, stringToText } from '../../base/domain/text.ts';
import type { Backend, Listing } from '../../locks/backend.ts';
import { lookUpJobs } from '../jobs/look-up-jobs.ts';

const maxJobLocks = 10_000;

export class WordSearch {
  readonly word: string;
  readonly #expression: RegExp;

  /** A backslash in the word may begin an escape, or be part of a PHP class name. */
  constructor(word: string) {
    this.word = word;
    const spellings = new Set([parseText(word), stringToText(word)]);
    this.#expression = new RegExp([...spellings].map(escapeRegExp).join('|'), 'iu');
  }

  readonly isIn = (text: string | undefined): boolean =>
    text !== undefined && this.#expression.test(text);

  /** Searches everything but the class of the lock's job, which needs requests. */
  describes({ ref, rowTexts, holders, waiters, chain }: LockSnapshot): boolean {
    const { isIn } = this;
    const hasApplication = (client: { readonly application?: string | undefined }): boolean =>
      isIn(client.application);
    return (
      isIn(ref.name) ||
      rowTexts?.some(isIn) === true ||
      (valueOf(holders) ?? []).some(
        (one) => isIn(one.owner) || isIn(valueOf(one.place)?.host) || hasApplication(one),
      ) ||
      (waiters.kind === 'exact' && waiters.list.some(hasApplication)) ||
      chain?.some(hasApplication) === true
    );
  }

  /**
   * The locks of the listing that have the word. Those that have it only in their job's class come last.
   * @param onOther receives each lock that is read and may not be returned
   */
  async *filter(
    { locks, tally }: Listing,
    backend: Pick<Backend, 'findJobs'>,
    onOther: (lock: LockSnapshot) => void,
    signal: AbortSignal,
  ): AsyncGenerator<LockSnapshot> {
    const withJob: { lock: LockSnapshot; readAtMs: number }[] = [];
    let jobLocks = 0;
    for await (const lock of locks) {
      if (this.describes(lock)) {
        yield lock;
        continue;
      }
      onOther(lock);
      if (lock.mayHaveJob === true && ++jobLocks <= maxJobLocks)
        withJob.push({ lock, readAtMs: performance.now() });
    }
    if (jobLocks > maxJobLocks)
      tally.holes.push(`only the first ${maxJobLocks} locks with a job were searched by its class`);
    if (withJob.length === 0) return;
    const sought = withJob.map(({ lock }) => lock);
    const jobs = await lookUpJobs(backend, sought, signal, { isRecheck: true });
    for (const [at, { lock, readAtMs }] of withJob.entries()) {
      if (this.isIn(jobs[at]?.className))
        yield lockNow(lock, undefined, readAtMs, performance.now());
    }
  }
}
