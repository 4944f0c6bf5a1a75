/** Follows the requests of an instance through their transactions. */
import type { WriteEffect } from '../../proxy/facts.ts';
import type { WireRequest } from '../../proxy/wire.ts';
import { connectionOf, type Exchange } from './trace.ts';

export function isTransactionControl({ request }: Exchange): boolean {
  return request.sql?.control !== undefined;
}

/** The statements of transactions that ended without any work. An ORM sends them as it connects. */
export function emptyTransactions(exchanges: readonly Exchange[]): ReadonlySet<Exchange> {
  const empty = new Set<Exchange>();
  const open = new Map<string, Exchange[]>();
  for (const exchange of exchanges) {
    const { request, reply } = exchange;
    if (request.backendId === undefined || reply === undefined) continue;
    const connection = connectionOf(exchange);
    const statements = open.get(connection) ?? [];
    statements.push(exchange);
    open.set(connection, statements);
    if (reply.uncommitted === true) continue;
    open.delete(connection);
    if (statements.every((one) => one.request.setup === true || isTransactionControl(one)))
      for (const one of statements) empty.add(one);
  }
  return empty;
}

/** Without start-up, session setup and empty transactions. */
export function workOf(run: readonly Exchange[]): readonly Exchange[] {
  const empty = emptyTransactions(run);
  return run.filter((one) => one.ordinal > 0 && !empty.has(one));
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
