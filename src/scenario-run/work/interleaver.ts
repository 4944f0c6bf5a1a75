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
import { HolderAttempt } from './attempt.ts';
import type { WorkHolder } from './values.ts';
import { afterPrelude, runPrelude } from './prelude-attempt.ts';

export interface WorkResult {
  /** `ran`: the holder has reached the stop without committing a write. */
  readonly outcome: 'committed' | 'ran' | 'rejected' | 'failed';
  readonly detail?: string;
}

type HolderState = 'ready' | 'blocked' | 'over';

interface Request {
  readonly attempt: HolderAttempt;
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
  readonly #attempts = new Map<string, HolderAttempt>();
  readonly #requests = new Set<Request>();
  readonly #inFlight = new Map<
    HolderAttempt,
    { readonly sessionId: number; readonly answered: Promise<true> }
  >();
  /** Those that the database has shown to wait. */
  readonly #blocked = new Set<HolderAttempt>();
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
    if (this.#attempts.size < 2) return 0;
    return this.#attempts.size === 2 ? elapsedMs * earlyShare : elapsedMs;
  }

  get statements(): readonly StatementReport[] {
    return this.#log;
  }

  locksTable(): Promise<boolean> {
    const sessionIds = [...this.#attempts.values()].flatMap((attempt) => attempt.sessionIds);
    return this.#database.locksTable(sessionIds, this.hasOpenTransaction);
  }

  get hasOpenTransaction(): boolean {
    return (
      this.#inFlight.size > 0 ||
      [...this.#attempts.values()].some((attempt) => attempt.inTransaction)
    );
  }

  stateOf(owner: string): HolderState {
    const attempt = this.#attempts.get(owner);
    if (attempt === undefined) return 'ready';
    if (this.#inFlight.has(attempt)) return 'blocked';
    return attempt.ended !== undefined || attempt.hasReached(allWork) ? 'over' : 'ready';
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
      const attempt =
        this.#attempts.get(holder.owner) ??
        new HolderAttempt(
          this.#takeover.prelude === undefined ? holder : afterPrelude(holder, this.#work),
          holder.operation ?? operationOf(this.#work, stop),
          this.#database,
          this.#log,
        );
      if (!attempt.hasStop(stop))
        throw new Error(`${stop} belongs to another operation, which needs a grant of its own`);
      if (!this.#attempts.has(holder.owner)) await this.#admit(holder.owner, attempt);
      this.#requests.add({ attempt, stop, onDone });
      await this.#advance();
    });
  }

  /** Ends the session, and any open transaction, of a holder that has disconnected. */
  disconnect(owner: string): Promise<void> {
    return this.#serial(async () => {
      const attempt = this.#attempts.get(owner);
      if (attempt === undefined) return;
      await (attempt.inTransaction || this.#inFlight.has(attempt)
        ? attempt.abandon()
        : attempt.disconnect());
      this.#blocked.clear();
      await this.#advance();
    });
  }

  /** Rolls back every open transaction. */
  async close(): Promise<void> {
    const abandonAll = (): Promise<unknown> =>
      Promise.all([...this.#attempts.values()].map((attempt) => attempt.abandon()));
    await abandonAll();
    // A queued request may still open a session.
    await this.#serial(abandonAll);
  }

  async #admit(owner: string, attempt: HolderAttempt): Promise<void> {
    const [first, second] = this.#attempts.values();
    const { prelude } = this.#takeover;
    if (first === undefined && prelude !== undefined)
      this.#log.push(...(await runPrelude(operationOf(this.#work, prelude), this.#database)));
    if (this.#takeover.endsSession === true && second === undefined)
      await first?.loseAdvisoryLock();
    this.#attempts.set(owner, attempt);
    this.#database.setClockAhead?.(this.clockAheadMs);
  }

  async #advance(): Promise<void> {
    for (;;) {
      await this.#settle();
      const request = [...this.#requests].find(({ attempt }) => !this.#inFlight.has(attempt));
      if (request === undefined) return;
      const { attempt, stop, onDone } = request;
      request.commitsBefore ??= attempt.commits;
      if (attempt.ended === undefined && !attempt.hasReached(stop)) await this.#send(attempt);
      else {
        this.#requests.delete(request);
        onDone(
          attempt.ended ?? {
            outcome: attempt.commits > request.commitsBefore ? 'committed' : 'ran',
          },
        );
      }
    }
  }

  async #send(attempt: HolderAttempt): Promise<void> {
    const session = await attempt.connect();
    if (attempt.ended !== undefined) return;
    const answered = attempt.step(session, this.clockAheadMs, this.#work.retries).then(() => {
      this.#answers += 1;
      this.#inFlight.delete(attempt);
      // Any statement can free a lock.
      this.#blocked.clear();
      return true as const;
    });
    this.#inFlight.set(attempt, { sessionId: session.id, answered });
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
      const canGoOn = [...this.#attempts.values()].some(
        (attempt) => !this.#inFlight.has(attempt) && attempt.sessionIds.length > 0,
      );
      const answers = [...this.#inFlight.values()].map(({ answered }) => answered);
      if (this.#blocked.size === this.#inFlight.size) {
        if (canGoOn) return;
        await this.#breakDeadlock();
        if (waitedMs > stuckMs) await failAttempts([...this.#blocked], ownLockWait);
      }
      if ((await within(Promise.race(answers), pollMs)) === undefined)
        await this.#findBlocked(canGoOn && waitedMs > hiddenWaitMs);
    }
  }

  async #findBlocked(isOverdue: boolean): Promise<void> {
    const holderIds = [...this.#attempts.values()].flatMap(({ sessionIds }) => sessionIds);
    const answers = this.#answers;
    for (const [attempt, { sessionId }] of this.#inFlight) {
      if (this.#blocked.has(attempt) || holderIds.length < 2) continue;
      const isWaiting = await this.#database.isWaiting(sessionId, holderIds);
      // The lock may have been freed since.
      if (answers !== this.#answers) return;
      if (isWaiting === true) {
        attempt.noteWait();
        this.#blocked.add(attempt);
      } else if (isWaiting === undefined && isOverdue) await failAttempts([attempt], hiddenWait);
    }
  }

  async #breakDeadlock(): Promise<void> {
    const { setClockAhead, breakDeadlock } = this.#database;
    if (setClockAhead === undefined || this.#brokenAt === this.#answers) return;
    this.#brokenAt = this.#answers;
    await breakDeadlock?.([...this.#inFlight.values()].map(({ sessionId }) => sessionId));
  }
}

async function failAttempts(attempts: readonly HolderAttempt[], reason: string): Promise<void> {
  for (const attempt of attempts) attempt.end('failed', reason);
  await Promise.all(attempts.map((attempt) => attempt.disconnect()));
}
