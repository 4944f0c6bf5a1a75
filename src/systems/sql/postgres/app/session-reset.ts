/**
 * Tells the reset of a pooled connection from the release of a lock. asyncpg and Npgsql call
 * `pg_advisory_unlock_all()` whenever a connection returns to the pool, whether or not it has a lock.
 */
import { sessionStatement, type StatementFacts } from '../../statements/statement-facts.ts';

/** One for each connection. */
export class SessionResets {
  #mayHoldLock = false;

  /** Call it for every statement, in order. @returns its facts, or those of a setting if it has nothing to release */
  classify(statement: StatementFacts): StatementFacts {
    if (!releasesAllLocks(statement)) {
      this.#mayHoldLock ||= mayTakeLock(statement);
      return statement;
    }
    const mayRelease = this.#mayHoldLock;
    this.#mayHoldLock = false;
    return mayRelease ? statement : sessionStatement;
  }
}

function releasesAllLocks({
  staysInSession,
  tables,
  calls,
  callsInSchema,
}: StatementFacts): boolean {
  const isPlain = staysInSession === true && tables.length === 0 && callsInSchema !== true;
  return isPlain && calls.length === 1 && calls[0] === 'pg_advisory_unlock_all';
}

/** Besides `pg_advisory_lock`, any stored function or procedure may take one. */
function mayTakeLock({ kind, calls, callsOnlyPure }: StatementFacts): boolean {
  return kind === 'program' || (calls.length > 0 && callsOnlyPure !== true);
}
