/** Decides which reads of the lock service a request requires. */
import type { Exchange } from '../traffic/trace.ts';
import type { LockEntry } from '../../chaos/services/services.ts';
import type { GrantIndex } from './grant-index.ts';
import type { LockScope } from './grant.ts';
import { readValidMs } from '../testbed/timing.ts';

/** In the first run, a request that has left this many records behind is taken to write data. */
const maxSampledRecords = 32;

export interface ReadPlan {
  /** The records to read in addition to those of the lock. */
  readonly named: readonly string[];
  readonly mayAffectLock: boolean;
  /** A script may create a record that it does not name. Only a temporary server is searched. */
  readonly searches: boolean;
}

export class ReadPolicy {
  readonly #scope: LockScope;
  readonly #live: boolean;
  readonly #grants: GrantIndex;
  #validUntilMs = 0;

  constructor(scope: LockScope, live: boolean, grants: GrantIndex) {
    this.#scope = scope;
    this.#live = live;
    this.#grants = grants;
  }

  /** Whether the lock may have changed without a request since it was read. */
  get isStale(): boolean {
    return performance.now() >= this.#validUntilMs;
  }

  /** A session can end at any time, and a lease when its time is nearly up. */
  noteRead(entries: readonly LockEntry[], readMs: number): void {
    const mayEnd = ({ sessionId, ttlMs = Infinity }: LockEntry): boolean =>
      sessionId !== undefined || ttlMs < 2 * readValidMs;
    this.#validUntilMs = entries.some(mayEnd) ? 0 : readMs + readValidMs;
  }

  invalidate(): void {
    this.#validUntilMs = 0;
  }

  /** @param isKnown whether a record existed when it was last read */
  plan(exchange: Exchange, isKnown: (record: string) => boolean): ReadPlan {
    const { records = [], effect, confined, condition } = exchange.request;
    const isData = this.#isData(exchange);
    const named = records.filter((one) => (isData ? isKnown(one) : this.#scope.includes(one)));
    return {
      named,
      mayAffectLock: named.length > 0 || (effect !== 'read' && confined !== true),
      searches: condition === 'hidden' && this.#scope.undeclared === true && !this.#live && !isData,
    };
  }

  /**
   * In the first run, whether the records that a request names for the first time can be left unread.
   * On a live server, one that may be the lock is always read, because another client may hold it.
   */
  #isData({ signature, request: { records = [], effect, confined } }: Exchange): boolean {
    if (this.#scope.provisional !== true) return false;
    if (this.#live && records.some((record) => this.#scope.isLock(record, true))) return false;
    if (effect === 'read') return confined === true;
    return this.#grants.openCount(signature) >= maxSampledRecords;
  }
}
