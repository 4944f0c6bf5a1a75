/**
 * Finds deadlocks for a server whose clock is ahead. Under libfaketime, the signal handler of a waiting
 * backend reads the real time, so `deadlock_timeout` never seems to have passed.
 */
import type { SqlAccess } from '../../../../chaos/services/services.ts';
import { DatabaseError } from '../client/connection.ts';

const queryCanceled = '57014';
const deadlockDetected = '40P01';

const cancelIfInCycle = (pid: number): string => `WITH RECURSIVE blocker (pid) AS (
    SELECT unnest(pg_blocking_pids(${pid})) UNION SELECT unnest(pg_blocking_pids(pid)) FROM blocker)
  SELECT pg_cancel_backend(pid) FROM blocker WHERE pid = ${pid}`;

/** These can catch a deadlock, but not the cancellation that stands for it. */
const catchingCode = String.raw`\yexception\y.*(\yothers\y|deadlock_detected|transaction_rollback|40P01|40000)`;
const catchers = (
  pid: number,
): string => `SELECT proname AS name FROM pg_proc WHERE prosrc ~* '${catchingCode}'
  UNION ALL SELECT 'inline_code_block' FROM pg_stat_activity WHERE pid = ${pid} AND query ~* '${catchingCode}'`;

export class DeadlockDetector {
  readonly #sql: SqlAccess;
  readonly #victims = new Set<number>();

  constructor(sql: SqlAccess) {
    this.#sql = sql;
  }

  /** Cancels the statement of the last backend that waits for itself. */
  async breakCycle(pids: readonly number[]): Promise<void> {
    for (const pid of pids.toReversed()) {
      // The victim can fail before this query returns.
      this.#victims.add(pid);
      if ((await this.#sql.query(cancelIfInCycle(pid))).length > 0) return;
      this.#victims.delete(pid);
    }
  }

  /** The error that the backend would have returned with its own detector. */
  async errorOf(pid: number, error: unknown): Promise<unknown> {
    const isVictim = this.#victims.delete(pid);
    if (!isVictim || !(error instanceof DatabaseError) || error.code !== queryCanceled)
      return error;
    const functions = error.where?.includes('PL/pgSQL') ? await this.#sql.query(catchers(pid)) : [];
    const catcher = functions.find(({ name }) => error.where?.includes(name ?? ''))?.['name'];
    if (typeof catcher !== 'string')
      return Object.assign(error, { code: deadlockDetected, message: 'deadlock detected' });
    return new Error(
      `it deadlocked in ${catcher}, whose exception handler cannot be tested while the clock of the server is moved; use your own database with --resource`,
    );
  }
}
