/** Describes HTTP requests and replies for a gate. */
import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { maskName } from './mask.ts';
import type { WireReply, WireRequest } from './wire.ts';

const healthPath =
  /\/_?(?:health(?:z|[-_]?check)?|livez|readyz?|(?:live|readi)ness|ping)(?:\/(?:live|ready|liveness|readiness))?\/?$|^\/(?:live|status|up|version)\/?$/i;

export function pathOf({ url = '/' }: IncomingMessage): string {
  return url.replace(/^\w+:\/\/[^/]*|\?.*/g, '');
}

export function describeHttpRequest(request: IncomingMessage, body: Buffer): WireRequest {
  const { method = 'GET', url = '/', headers } = request;
  const path = pathOf(request);
  const digest = createHash('sha256').update(`${method} ${url}\n`).update(body).digest('hex');
  return {
    text: `${method} ${maskName(path)}`,
    effect: isSafe(method) ? 'read' : 'write',
    setup: ['GET', 'HEAD'].includes(method) && healthPath.test(path),
    http: { method, path, digest, headers },
  };
}

function isSafe(method: string): boolean {
  return ['GET', 'HEAD', 'OPTIONS'].includes(method);
}

/** A server error does not show that the request had no effect. A 302 or 303 may follow an effect. */
export function httpReply(status: number, location?: URL): WireReply {
  const moved = [301, 307, 308].includes(status);
  return {
    text: `status ${status}`,
    status: moved || (status >= 400 && status < 500) ? 'rejected' : 'accepted',
    ...(moved && location !== undefined && { movedTo: location.pathname }),
  };
}

/** Whether a client that follows this redirect sends a write. After 301 and 302, a POST becomes a GET. */
export function redirectsWrite({ method = 'GET' }: IncomingMessage, status: number): boolean {
  const statuses = method === 'POST' ? [307, 308] : [301, 302, 307, 308];
  return !isSafe(method) && statuses.includes(status);
}
