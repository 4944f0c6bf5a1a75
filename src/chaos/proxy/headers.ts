/** Selects the HTTP headers that a proxy forwards. */
import type { IncomingHttpHeaders } from 'node:http';

const hopByHop = new Set(['connection', 'host', 'keep-alive', 'transfer-encoding', 'expect']);

/** The headers that do not belong to a single connection. */
export function endToEnd(
  headers: IncomingHttpHeaders,
  omitted: readonly string[] = [],
): IncomingHttpHeaders {
  return Object.fromEntries(
    Object.entries(headers).filter(([name]) => !hopByHop.has(name) && !omitted.includes(name)),
  );
}
