/** One holder's way through the statements, on a connection of its own. */
import { amount } from '../../base/domain/amount.ts';
import { errorMessage } from '../../base/domain/errors.ts';
import { rowText } from '../../chaos/model/row-text.ts';
import {
  allWork,
  countWithCommits,
  falseResult,
  type StatementReport,
  noRow,
  abortKinds,
  sessionEnded,
  type WorkRejection,
} from '../../chaos/model/sql-work.ts';
import { stringToText } from '../../base/domain/text.ts';
import { type CompiledOperation, type CompiledStatement, stepsTo } from './compile.ts';
import type {
  StatementReply,
  WorkDatabase,
  WorkSession,
} from '../../chaos/services/work-database.ts';
import { BoundValues, valueText, type WorkHolder } from './values.ts';
import { redactor } from '../../base/domain/redactor.ts';

/** The end of its transaction changes the outcome. */
type LogEntry = { -readonly [Key in keyof StatementReport]: StatementReport[Key] };

export class HolderAttempt {
  /** Why the work ended early. */
  ended: { readonly outcome: 'rejected' | 'failed'; readonly detail: string } | undefined;
  /** The number of committed transactions that wrote. */
  commits = 0;
  readonly #holder: WorkHolder;
  readonly #operation: CompiledOperation;
  readonly #database: WorkDatabase;
  readonly #values: BoundValues;
  readonly #log: StatementReport[];
  readonly #sessions = new Map<'own' | 'external', WorkSession>();
  #closing: Promise<unknown> | undefined;
  #next = 0;
  /** The first step of the current transaction, and how often it was repeated. */
  #transaction = { start: 0, retries: 0 };
  #hasLostSession = false;
  #hasWaited = false;
  #open: { readonly entry: LogEntry; readonly writes: boolean }[] = [];

  /** @param log receives each statement when the database has answered it */
  constructor(
    holder: WorkHolder,
    operation: CompiledOperation,
    database: WorkDatabase,
    log: StatementReport[],
  ) {
    this.#holder = holder;
    this.#operation = operation;
    this.#database = database;
    this.#values = new BoundValues(holder);
    this.#log = log;
  }

  get inTransaction(): boolean {
    return this.#open.length > 0;
  }

  /** Empty when the work is over, so that it holds no lock. */
  get sessionIds(): readonly number[] {
    return [...this.#sessions.values()].map(({ id }) => id);
  }

  hasStop(stop: string): boolean {
    return stepsTo(this.#operation, stop) > 0;
  }

  hasReached(stop: string): boolean {
    return this.#next >= stepsTo(this.#operation, stop);
  }

  /** Opens the session for the next step. @throws {TargetError} */
  async connect(): Promise<WorkSession> {
    const kind = this.#statement?.isExternal === true ? 'external' : 'own';
    const session = this.#sessions.get(kind) ?? (await this.#database.openSession());
    this.#sessions.set(kind, session);
    return session;
  }

  /** Ends its session if that holds an advisory lock. The holder notices at its next request on it. */
  async loseAdvisoryLock(): Promise<void> {
    const session = this.#sessions.get('own');
    if (session === undefined || !(await session.hadAdvisoryLock())) return;
    this.#hasLostSession = true;
    this.#sessions.delete('own');
    await session.close();
  }

  /** The database shows that the current step waits for another holder's lock. */
  noteWait(): void {
    this.#hasWaited = true;
  }

  /** Sends the next statement or commit. Errors of the database are not thrown. */
  async step(session: WorkSession, clockAheadMs: number, maxRetries: number): Promise<void> {
    const statement = this.#statement;
    const needsSession = statement === undefined ? this.inTransaction : !statement.isExternal;
    this.#hasWaited = false;
    try {
      if (this.#hasLostSession && needsSession) this.end('rejected', sessionEnded);
      else if (statement === undefined) await this.#commit(session);
      else await this.#run(statement, session, clockAheadMs);
      if (this.ended === undefined) this.#next += 1;
    } catch (error) {
      await this.#recover(error, session, needsSession ? maxRetries : 0);
    }
    // A program also frees its advisory locks when it gives up.
    if (this.ended !== undefined || this.hasReached(allWork)) await this.disconnect();
  }

  /** Ends the work at its current step. */
  end(outcome: 'rejected' | 'failed', result: string, error?: WorkRejection): void {
    if (this.ended !== undefined) return;
    const entry = this.#recordFailure({ outcome, result, error });
    this.ended = { outcome, detail: `statement ${entry?.statement ?? ''}: ${result}` };
  }

  /** Ends the work without a reply from the database. */
  abandon(): Promise<unknown> {
    this.ended ??= { outcome: 'rejected', detail: 'the connection closed during a transaction' };
    return this.disconnect();
  }

  disconnect(): Promise<unknown> {
    const closing = [...this.#sessions.values()].map((session) => session.close());
    this.#sessions.clear();
    this.#open = [];
    this.#closing = Promise.all([this.#closing, ...closing]);
    return this.#closing;
  }

  get #statement(): CompiledStatement | undefined {
    return this.#operation.stops[this.#next]?.statement;
  }

  /** An external statement takes effect even if a deferred trigger then fails, so that is left to the commit. */
  get #isBeforeCommit(): boolean {
    return (
      this.#statement?.isExternal === false &&
      this.#operation.stops[this.#next + 1]?.statement === undefined
    );
  }

  /** Goes back to the start of an aborted transaction, or ends the work. */
  async #recover(cause: unknown, session: WorkSession, maxRetries: number): Promise<void> {
    const error = this.#database.rejectionOf(cause);
    const result = stringToText(redactor.text(errorMessage(cause)));
    if (error === undefined) this.end('failed', result);
    else if (!abortKinds.includes(error) || this.#transaction.retries >= maxRetries)
      this.end('rejected', result, error);
    else if (this.ended === undefined) {
      this.#recordFailure({ outcome: 'rolled-back', result, error });
      this.#open = [];
      this.#next = this.#transaction.start;
      this.#transaction.retries += 1;
      await session.rollback().catch((failure: unknown) => {
        this.end('failed', stringToText(errorMessage(failure)));
      });
    }
  }

  /** The last statement stands for a commit that fails. */
  #recordFailure(failure: Pick<LogEntry, 'outcome' | 'result' | 'error'>): LogEntry | undefined {
    const entry = this.#statement ? this.#record(this.#statement) : this.#open.at(-1)?.entry;
    return entry && Object.assign(entry, failure);
  }

  async #run(
    statement: CompiledStatement,
    session: WorkSession,
    clockAheadMs: number,
  ): Promise<void> {
    const { isExternal, needsRow, needsTrue, writes } = statement;
    const parts = statement.parts.flatMap((part) => {
      if (typeof part === 'string') return part;
      return part.isList ? this.#values.list(part.name) : this.#values.get(part.name);
    });
    if (!this.inTransaction && !isExternal) await session.begin();
    const reply = await session.run(parts, clockAheadMs);
    if (needsRow && reply.rowCount === 0) this.end('rejected', noRow);
    else if (needsTrue && reply.isFalse === true) this.end('rejected', falseResult);
    else {
      if (this.#isBeforeCommit) await session.runDeferred?.();
      const entry = this.#record(statement, reply);
      this.#values.add(statement, reply);
      if (isExternal) this.commits += 1;
      else this.#open.push({ entry, writes });
    }
  }

  async #commit(session: WorkSession): Promise<void> {
    const open = this.#open;
    // A statement that waited for this commit can get its reply before the commit does.
    const sentPosition = countWithCommits(this.#log);
    if (open.length > 0) await session.commit();
    if (open.some(({ writes }) => writes)) this.commits += 1;
    for (const { entry } of open) entry.outcome = 'committed';
    const last = open.at(-1)?.entry;
    if (last !== undefined)
      last.commitPosition = this.#hasWaited ? countWithCommits(this.#log) : sentPosition;
    this.#open = [];
    this.#transaction = { start: this.#next + 1, retries: 0 };
  }

  #record(statement: CompiledStatement, reply?: StatementReply): LogEntry {
    const { label, text, names, writes, isExternal } = statement;
    const { worker, fence } = this.#holder;
    const entry: LogEntry = {
      worker,
      fence,
      statement: label,
      text: redactor.statement(text),
      outcome: isExternal ? 'committed' : 'rolled-back',
      result: reply === undefined ? '' : this.#resultText(reply, text),
      rowCount: reply?.rowCount,
      ...(this.#hasWaited && { waited: true }),
      ...(names.length > 0 && { values: this.#values.literals(names) }),
      ...((writes || isExternal) && { writes: true }),
    };
    this.#log.push(entry);
    return entry;
  }

  /** Shows only the columns that the work uses. */
  #resultText({ rowCount, columns, isFalse }: StatementReply, sql: string): string {
    if (isFalse === true && rowCount === 1) return falseResult;
    const used = columns.filter(([name]) =>
      this.#operation.stops.some(({ statement }) => statement?.names.includes(name.toLowerCase())),
    );
    if (rowCount !== undefined && (used.length === 0 || rowCount > 1))
      return amount(rowCount, 'row');
    if (used.length === 0) return 'done';
    const row = Object.fromEntries(used.map(([name, value]) => [name, valueText(value)]));
    return rowText(redactor.row(row, sql, Object.keys(row)));
  }
}
