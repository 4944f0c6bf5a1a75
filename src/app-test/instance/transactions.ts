/** The statements that only begin and end database transactions. */
import type { Exchange } from './trace.ts';

const control =
  /^(?:begin|start|commit|end|rollback|savepoint|release|set|reset|discard|deallocate|sync)\b[^;]*$/i;

export function isTransactionControl({ request }: Exchange): boolean {
  return request.transactional === true && control.test(request.text);
}

/** Holding an instance before such a statement equals holding it before the next one. */
export function onlyBegins(statement: string): boolean {
  return /^(?:begin|start transaction)\b(?!.*snapshot)[^;]*$/i.test(statement);
}

/** The statements of transactions that ended without any work. An ORM sends them as it connects. */
export function emptyTransactions(exchanges: readonly Exchange[]): ReadonlySet<Exchange> {
  const empty = new Set<Exchange>();
  const open = new Map<string, Exchange[]>();
  for (const exchange of exchanges) {
    const { channel, request, reply } = exchange;
    if (request.backendId === undefined || reply === undefined) continue;
    const connection = `${channel} ${request.backendId}`;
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
