/**
 * Finds the request that changed a lease row or a session lock. A row changes when its transaction
 * commits. A statement can wait for a lock, so several requests may be in flight.
 */
import { within } from '../../base/domain/deferred.ts';
import type { Exchange } from '../traffic/trace.ts';
import type { LeaseTables, LockEntry } from '../../chaos/services/services.ts';
import { sentValues, type RecordChange } from './attribution.ts';
import { promptReplyMs } from '../testbed/timing.ts';

type HeldRows = ReadonlyMap<string, readonly LockEntry[]>;

/** The requests that may have changed a lock since the last read. */
interface Causes {
  /** In the order sent. */
  readonly commits: readonly Exchange[];
  /** The latest write of each connection. */
  readonly statements: ReadonlyMap<number | undefined, Exchange>;
}

export async function waitBriefly(reply: Promise<unknown>): Promise<void> {
  await within(reply, promptReplyMs).catch(() => undefined);
}

export class CommitLog {
  readonly #tables: LeaseTables;
  readonly #inFlight = new Map<Exchange, Promise<void>>();
  /** The statements of open transactions, by connection. */
  readonly #open = new Map<number | undefined, Exchange[]>();
  /** Since the last read. */
  readonly #commits: Exchange[] = [];
  readonly #answered = new Map<number | undefined, Exchange>();
  #state = '';
  #callsLocks = false;

  constructor(tables: LeaseTables) {
    this.#tables = tables;
  }

  /** @param replied resolves when `exchange.reply` is set */
  follow(exchange: Exchange, replied: Promise<void>): Promise<void> {
    exchange.tableUse = this.#tables.useOf(exchange.request);
    this.#callsLocks ||= exchange.tableUse.callsLock;
    if (exchange.request.effect !== 'write') return replied;
    const recorded = replied.then(() => {
      this.#inFlight.delete(exchange);
      this.#answered.set(exchange.request.backendId, exchange);
      this.#record(exchange);
    });
    this.#inFlight.set(exchange, recorded);
    return recorded;
  }

  /** Whether an answered write may have changed a lock. A rollback ends the locks of a transaction. */
  mayHaveChanged({ committed, tableUse, reply }: Exchange): boolean {
    if (committed !== undefined || tableUse?.callsLock === true) return true;
    return this.#callsLocks && reply?.uncommitted !== true;
  }

  async read(): Promise<Causes & { readonly rows: HeldRows }> {
    const count = this.#commits.length;
    if (
      this.#commits.some(({ committed }) =>
        committed?.some(({ tableUse }) => tableUse?.changesSchema),
      )
    )
      await this.#tables.discover();
    const rows = await this.#tables.readAll();
    const state = JSON.stringify([...rows], ['id', 'expiresAtMs']);
    // The reply to the statement that made this change may still be on its way.
    if (state !== this.#state) await waitBriefly(Promise.all(this.#inFlight.values()));
    if (this.#commits.length > count) return this.read();
    this.#state = state;
    const latest = [...this.#inFlight.keys()].map((one) => [one.request.backendId, one] as const);
    const statements = new Map([...this.#answered, ...latest]);
    this.#answered.clear();
    return { rows, commits: this.#commits.splice(0), statements };
  }

  #record(exchange: Exchange): void {
    const { request, reply } = exchange;
    const statements = this.#open.get(request.backendId) ?? [];
    statements.push(exchange);
    if (reply?.uncommitted === true && reply.committed === undefined) {
      this.#open.set(request.backendId, statements);
      return;
    }
    this.#open.delete(request.backendId);
    if (reply?.status === 'rejected') return;
    exchange.committed = statements;
    this.#commits.push(exchange);
    this.#commits.sort((a, b) => (a.sentMs ?? 0) - (b.sentMs ?? 0));
  }
}

type Change = Pick<RecordChange, 'before' | 'after'>;
type Steps = readonly Pick<RecordChange, 'after' | 'cause'>[];

/** Divides the change of one lock among the requests that may have made it. */
export function commitStepsOf(
  change: Change,
  commits: readonly Exchange[],
  statements: Causes['statements'] = new Map(),
): Steps {
  const isSession = [...change.before, ...change.after].some((one) => one.expiry === 'connection');
  return isSession ? sessionSteps(change, statements) : rowSteps(change, commits);
}

/** Only a session itself can take or release its lock. */
function sessionSteps({ before, after }: Change, statements: Causes['statements']): Steps {
  const isIn = (entries: readonly LockEntry[], { id }: LockEntry): boolean =>
    entries.some((one) => one.id === id);
  const [left, joined] = [
    before.filter((one) => !isIn(after, one)),
    after.filter((one) => !isIn(before, one)),
  ];
  const changed = [...left, ...joined];
  const steps = changed.map((entry, index) => {
    const cause = statements.get(Number(entry.sessionId));
    const pending = changed.slice(index + 1);
    return {
      after: [
        ...left.filter((one) => pending.includes(one)),
        ...after.filter((one) => !pending.includes(one)),
      ],
      // A statement without a reply did not release the lock: its connection closed.
      cause: left.includes(entry) && cause?.reply === undefined ? undefined : cause,
    };
  });
  return steps.length > 0 ? steps : [{ after, cause: undefined }];
}

function rowSteps({ before, after }: Change, commits: readonly Exchange[]): Steps {
  const writers = commits.filter((commit) => leaseWriteOf(commit) !== undefined);
  // A stored procedure changes the table without naming it.
  const causes = writers.length > 0 ? writers : commits;
  if (causes.length < 2) return [{ after, cause: causes[0] }];
  const kept = after.filter(({ id }) => before.some((old) => old.id === id));
  const created = after.find((entry) => !kept.includes(entry));
  // The state between the commits is unknown. If the holder made one, it changed its own lease.
  const own = causes.find(({ instance }) => before.some(({ owner }) => owner === instance));
  // The request that was sent first was blocked, and so ran last.
  const creator = causes.find((cause) => sentValues(cause, created?.values ?? [])) ?? causes[0];
  return [...(own === undefined ? [] : [{ after: kept, cause: own }]), { after, cause: creator }];
}

/** The last statement of a committed transaction that changed a lease table. */
export function leaseWriteOf(commit: Exchange | undefined): Exchange | undefined {
  return commit?.committed?.findLast(
    ({ tableUse, reply }) => tableUse?.writesLease === true && reply?.status !== 'rejected',
  );
}

/** A stored function changes a lock without naming its table. It still says more than the COMMIT. */
export function lastStatementOf(commit: Exchange | undefined): Exchange | undefined {
  return commit?.committed?.findLast(({ request }) => request.transactional !== true) ?? commit;
}
