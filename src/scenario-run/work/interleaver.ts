/**
 * Runs the statements of several holders in the requested order, one at a time. As in PostgreSQL's
 * isolation tester, a statement that waits for another holder's lock stays in the background,
 * and the later requests of its holder queue behind it.
 */
import pLimit from 'p-limit';
import { within } from '../../base/domain/deferred.ts';
import { allWork, type StatementReport, type Takeover } from '../../chaos/model/sql-work.ts';
import { type CompiledWork, operationOf } from './compile.ts';
import type { WorkDatabase } from '../../chaos/services/work-database.ts';
import { Job } from './job.ts';
import type { WorkHolder } from './values.ts';
import { afterPrelude, runPrelude } from './prelude-job.ts';

export interface WorkResult {
  /** `ran`: the holder has reached the stop without committing a write. */
  readonly outcome: 'committed' | 'ran' | 'rejected' | 'failed';
  readonly detail?: string;
}

type HolderState = 'ready' | 'blocked' | 'over';

interface Request {
  readonly job: Job;
  readonly stop: string;
  readonly onDone: (result: WorkResult) => void;
  commitsBefore?: number;
}

const firstPollMs = 3;
const lastPollMs = 50;
/** A database has resolved any deadlock that it can see by then. */
export const stuckMs = 5000;
/** If the database hides its waits, a statement fails after this time. Less than a worker's request timeout. */
const hiddenWaitMs = 700;
const ownLockWait =
  'it waits for a lock of a worker that waits too; an external statement must not use rows that its own transaction has locked';
const hiddenWait =
  'it has not answered, and this account cannot see whether it waits for a lock; grant PROCESS and, on MySQL, SELECT on performance_schema.*';

export class Interleaver {
  readonly #work: CompiledWork;
  readonly #database: WorkDatabase;
  readonly #log: StatementReport[] = [];
  readonly #jobs = new Map<string, Job>();
  readonly #requests = new Set<Request>();
  readonly #inFlight = new Map<
    Job,
    { readonly sessionId: number; readonly answered: Promise<true> }
  >();
  /** Those that the database has shown to wait. */
  readonly #blocked = new Set<Job>();
  readonly #serial = pLimit(1);
  readonly #takeover: Takeover;
  #answers = 0;
  /** The number of answers at the last search for a deadlock. One victim is enough. */
  #brokenAt = -1;

  constructor(work: CompiledWork, database: WorkDatabase, takeover: Takeover = { elapsedMs: 0 }) {
    this.#work = work;
    this.#database = database;
    this.#takeover = takeover;
  }

  get clockAheadMs(): number {
    const { elapsedMs, earlyShare = 1 } = this.#takeover;
    if (this.#jobs.size < 2) return 0;
    return this.#jobs.size === 2 ? elapsedMs * earlyShare : elapsedMs;
  }

  get statements(): readonly StatementReport[] {
    return this.#log;
  }

  locksTable(): Promise<boolean> {
    const sessionIds = [...this.#jobs.values()].flatMap((job) => job.sessionIds);
    return this.#database.locksTable(sessionIds, this.hasOpenTransaction);
  }

  get hasOpenTransaction(): boolean {
    return this.#inFlight.size > 0 || [...this.#jobs.values()].some((job) => job.inTransaction);
  }

  stateOf(owner: string): HolderState {
    const job = this.#jobs.get(owner);
    if (job === undefined) return 'ready';
    if (this.#inFlight.has(job)) return 'blocked';
    return job.ended !== undefined || job.hasReached(allWork) ? 'over' : 'ready';
  }

  /**
   * Resolves when no statement can continue. If the holder is blocked, `onDone` is called later.
   * @throws {TargetError} if the database is unreachable
   */
  runTo(
    holder: WorkHolder,
    stop: string,
    onDone: Request['onDone'] = () => undefined,
  ): Promise<void> {
    return this.#serial(async () => {
      const job =
        this.#jobs.get(holder.owner) ??
        new Job(
          this.#takeover.prelude === undefined ? holder : afterPrelude(holder, this.#work),
          holder.operation ?? operationOf(this.#work, stop),
          this.#database,
          this.#log,
        );
      if (!job.hasStop(stop))
        throw new Error(`${stop} belongs to another operation, which needs a grant of its own`);
      if (!this.#jobs.has(holder.owner)) await this.#admit(holder.owner, job);
      this.#requests.add({ job, stop, onDone });
      await this.#advance();
    });
  }

  /** Ends the session, and any open transaction, of a holder that has disconnected. */
  disconnect(owner: string): Promise<void> {
    return this.#serial(async () => {
      const job = this.#jobs.get(owner);
      if (job === undefined) return;
      await (job.inTransaction || this.#inFlight.has(job) ? job.abandon() : job.disconnect());
      this.#blocked.clear();
      await this.#advance();
    });
  }

  /** Rolls back every open transaction. */
  async close(): Promise<void> {
    const abandonAll = (): Promise<unknown> =>
      Promise.all([...this.#jobs.values()].map((job) => job.abandon()));
    await abandonAll();
    // A queued request may still open a session.
    await this.#serial(abandonAll);
  }

  async #admit(owner: string, job: Job): Promise<void> {
    const [first, second] = this.#jobs.values();
    const { prelude } = this.#takeover;
    if (first === undefined && prelude !== undefined)
      this.#log.push(...(await runPrelude(operationOf(this.#work, prelude), this.#database)));
    if (this.#takeover.endsSession === true && second === undefined)
      await first?.loseAdvisoryLock();
    this.#jobs.set(owner, job);
    this.#database.setClockAhead?.(this.clockAheadMs);
  }

  async #advance(): Promise<void> {
    for (;;) {
      await this.#settle();
      const request = [...this.#requests].find(({ job }) => !this.#inFlight.has(job));
      if (request === undefined) return;
      const { job, stop, onDone } = request;
      request.commitsBefore ??= job.commits;
      if (job.ended === undefined && !job.hasReached(stop)) await this.#send(job);
      else {
        this.#requests.delete(request);
        onDone(job.ended ?? { outcome: job.commits > request.commitsBefore ? 'committed' : 'ran' });
      }
    }
  }

  async #send(job: Job): Promise<void> {
    const session = await job.connect();
    if (job.ended !== undefined) return;
    const answered = job.step(session, this.clockAheadMs, this.#work.retries).then(() => {
      this.#answers += 1;
      this.#inFlight.delete(job);
      // Any statement can free a lock.
      this.#blocked.clear();
      return true as const;
    });
    this.#inFlight.set(job, { sessionId: session.id, answered });
  }

  /** Waits until each statement has ended, or is blocked by a holder that can go on. */
  async #settle(): Promise<void> {
    const startedMs = performance.now();
    for (
      let pollMs = firstPollMs;
      this.#inFlight.size > 0;
      pollMs = Math.min(2 * pollMs, lastPollMs)
    ) {
      const waitedMs = performance.now() - startedMs;
      const canGoOn = [...this.#jobs.values()].some(
        (job) => !this.#inFlight.has(job) && job.sessionIds.length > 0,
      );
      const answers = [...this.#inFlight.values()].map(({ answered }) => answered);
      if (this.#blocked.size === this.#inFlight.size) {
        if (canGoOn) return;
        await this.#breakDeadlock();
        if (waitedMs > stuckMs) await failJobs([...this.#blocked], ownLockWait);
      }
      if ((await within(Promise.race(answers), pollMs)) === undefined)
        await this.#findBlocked(canGoOn && waitedMs > hiddenWaitMs);
    }
  }

  async #findBlocked(isOverdue: boolean): Promise<void> {
    const holderIds = [...this.#jobs.values()].flatMap(({ sessionIds }) => sessionIds);
    const answers = this.#answers;
    for (const [job, { sessionId }] of this.#inFlight) {
      if (this.#blocked.has(job) || holderIds.length < 2) continue;
      const isWaiting = await this.#database.isWaiting(sessionId, holderIds);
      // The lock may have been freed since.
      if (answers !== this.#answers) return;
      if (isWaiting === true) {
        job.noteWait();
        this.#blocked.add(job);
      } else if (isWaiting === undefined && isOverdue) await failJobs([job], hiddenWait);
    }
  }

  async #breakDeadlock(): Promise<void> {
    const { setClockAhead, breakDeadlock } = this.#database;
    if (setClockAhead === undefined || this.#brokenAt === this.#answers) return;
    this.#brokenAt = this.#answers;
    await breakDeadlock?.([...this.#inFlight.values()].map(({ sessionId }) => sessionId));
  }
}

async function failJobs(jobs: readonly Job[], reason: string): Promise<void> {
  for (const job of jobs) job.end('failed', reason);
  await Promise.all(jobs.map((job) => job.disconnect()));
}
