/**
 * Finds the request that changed a lease row. A change becomes visible when its transaction commits.
 * A statement can wait for a row lock, so several requests may be in flight.
 */
import { untilAborted } from '../../domain/waiting.ts';
import type { Exchange } from '../instance/trace.ts';
import type { LeaseTables, LockEntry } from '../services.ts';
import { sentValues, type RecordChange } from './attribution.ts';

type HeldRows = ReadonlyMap<string, readonly LockEntry[]>;

/** A statement that takes longer is slow or blocked. */
const replyMs = 200;

export async function waitBriefly(reply: Promise<unknown>): Promise<void> {
  await untilAborted(reply, AbortSignal.timeout(replyMs)).catch(() => undefined);
}

export class CommitLog {
  readonly #tables: LeaseTables;
  readonly #inFlight = new Map<Exchange, Promise<void>>();
  /** The statements of open transactions, by connection. */
  readonly #open = new Map<number | undefined, Exchange[]>();
  /** Since the last read. */
  readonly #commits: Exchange[] = [];
  #state = '';

  constructor(tables: LeaseTables) {
    this.#tables = tables;
  }

  /** @param replied resolves when `exchange.reply` is set */
  follow(exchange: Exchange, replied: Promise<void>): Promise<void> {
    exchange.tableUse = this.#tables.useOf(exchange.request.text);
    if (exchange.request.effect !== 'write') return replied;
    const recorded = replied.then(() => {
      this.#inFlight.delete(exchange);
      this.#record(exchange);
    });
    this.#inFlight.set(exchange, recorded);
    return recorded;
  }

  /** The held rows, and the requests that committed since the last call, in the order sent. */
  async read(): Promise<{ rows: HeldRows; commits: readonly Exchange[] }> {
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
    return { rows, commits: this.#commits.splice(0) };
  }

  #record(exchange: Exchange): void {
    const { request, reply } = exchange;
    const statements = this.#open.get(request.backendId) ?? [];
    statements.push(exchange);
    if (reply?.uncommitted === true && !/(?:^|; ?)commit\b/i.test(request.text)) {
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

/** Divides the change of one row among the requests that may have made it. */
export function stepsOf(
  { before, after }: Pick<RecordChange, 'before' | 'after'>,
  commits: readonly Exchange[],
): readonly Pick<RecordChange, 'after' | 'cause'>[] {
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
