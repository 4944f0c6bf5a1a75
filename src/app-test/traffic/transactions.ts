/** Follows the requests of an instance through their transactions. */
import type { WriteEffect } from '../../chaos/proxy/facts.ts';
import type { WireRequest } from '../../chaos/proxy/wire.ts';
import { connectionOf, type Exchange } from './trace.ts';

export function isTransactionControl({ request }: Exchange): boolean {
  return request.sql?.control !== undefined;
}

/** A request outside a transaction is one of its own. */
export function transactionsOf(exchanges: readonly Exchange[]): readonly (readonly Exchange[])[] {
  const all: Exchange[][] = [];
  const open = new Map<string, Exchange[]>();
  for (const exchange of exchanges) {
    const transaction = open.get(connectionOf(exchange)) ?? [];
    if (transaction.push(exchange) === 1) all.push(transaction);
    const { uncommitted, committed } = exchange.reply ?? {};
    if (uncommitted === true && committed === undefined)
      open.set(connectionOf(exchange), transaction);
    else open.delete(connectionOf(exchange));
  }
  return all;
}

/** The statements of transactions that ended without any work. An ORM sends them as it connects. */
export function emptyTransactions(exchanges: readonly Exchange[]): ReadonlySet<Exchange> {
  const answered = exchanges.filter(
    ({ request, reply }) => request.backendId !== undefined && reply !== undefined,
  );
  const isEmpty = (statements: readonly Exchange[]): boolean =>
    statements.at(-1)?.reply?.uncommitted !== true &&
    statements.every((one) => one.request.setup === true || isTransactionControl(one));
  return new Set(transactionsOf(answered).filter(isEmpty).flat());
}

/**
 * Without start-up, session setup and empty transactions. A run may end just after the BEGIN of a
 * loop, so a transaction that has only begun is empty too.
 */
export function workOf(run: readonly Exchange[]): readonly Exchange[] {
  const empty = emptyTransactions(run);
  const isOpening = ({ request }: Exchange): boolean =>
    request.setup === true || request.sql?.control === 'begin';
  const lastStatements = new Map(
    run.flatMap((one, at) => (isOpening(one) ? [] : [[connectionOf(one), at] as const])),
  );
  return run.filter(
    (one, at) =>
      one.ordinal > 0 && !empty.has(one) && at <= (lastStatements.get(connectionOf(one)) ?? -1),
  );
}

/** What a request did to the data, before any rollback. */
export function effectOf({ request, reply, sentMs, effect }: Exchange): WriteEffect {
  if (sentMs === undefined || request.effect !== 'write') return 'wrote-nothing';
  if (reply !== undefined)
    return effect ?? reply.effect ?? (reply.status === 'accepted' ? 'wrote' : 'wrote-nothing');
  // A request that is still waiting for another client has taken nothing.
  return request.blocking === true || request.transactional === true ? 'wrote-nothing' : 'unknown';
}

export interface DurableWrite {
  readonly effect: 'wrote' | 'unknown';
  /** The request that committed it, or may have. */
  readonly by: Exchange;
}

/** The writes that were not rolled back. */
export function durableWrites(exchanges: readonly Exchange[]): ReadonlyMap<Exchange, DurableWrite> {
  const durable = new Map<Exchange, DurableWrite>();
  const open = new Map<string, Map<WireRequest, Exchange>>();
  for (const exchange of exchanges.filter(({ sentMs }) => sentMs !== undefined)) {
    const { request, reply } = exchange;
    const connection = connectionOf(exchange);
    const writes = open.get(connection) ?? new Map<WireRequest, Exchange>();
    writes.set(request, exchange);
    for (const write of committedBy(exchange, writes)) {
      const effect = effectOf(write);
      if (effect !== 'wrote-nothing')
        durable.set(write, { effect: reply === undefined ? 'unknown' : effect, by: exchange });
    }
    if (reply?.uncommitted === true) open.set(connection, writes);
    else open.delete(connection);
  }
  return durable;
}

/** @param open the requests of its transaction, including itself */
function committedBy(
  { request, reply }: Exchange,
  open: ReadonlyMap<WireRequest, Exchange>,
): readonly Exchange[] {
  if (reply !== undefined && request.backendId !== undefined)
    return (reply.committed ?? []).flatMap((one) => open.get(one) ?? []);
  // Without a reply, only a request that ends its transaction can have committed it.
  return open.size === 1 || request.sql?.control === 'end' ? [...open.values()] : [];
}

/** A request whose lock on a whole table may still block the reads of other clients. */
export function heldTableLock(exchanges: readonly Exchange[]): Exchange | undefined {
  const sent = exchanges.filter(({ sentMs, executed }) => (sentMs ?? executed) !== undefined);
  const isOpen = (statements: readonly Exchange[]): boolean => {
    const { reply } = statements.at(-1) ?? {};
    return reply === undefined || (reply.uncommitted === true && reply.committed === undefined);
  };
  const inTransaction = transactionsOf(sent)
    .filter(isOpen)
    .flat()
    .find(({ request: { sql } }) => sql?.locksTables === true || sql?.changesSchema === true);
  return inTransaction ?? sent.find((one, at) => locksSession(one, sent.slice(at)));
}

/** MySQL's `LOCK TABLES … WRITE` outlasts its transaction. */
function locksSession(lock: Exchange, later: readonly Exchange[]): boolean {
  const unlocks = (one: Exchange): boolean =>
    connectionOf(one) === connectionOf(lock) && /\bUNLOCK TABLE/i.test(one.request.text);
  const { sql, text } = lock.request;
  return sql?.locksTables === true && /\bLOCK .*\bWRITE\b/i.test(text) && !later.some(unlocks);
}
