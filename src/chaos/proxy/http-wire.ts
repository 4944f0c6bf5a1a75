/** Describes HTTP requests and replies for a valve. */
import { createHash } from 'node:crypto';
import type { IncomingMessage } from 'node:http';
import { maskName } from './mask.ts';
import { maxKeptBytes, maxMessageBytes } from './size-limits.ts';
import type { WireReply, WireRequest } from './wire.ts';

const healthPath =
  /\/_?(?:health(?:z|[-_]?check)?|livez|readyz?|(?:live|readi)ness|ping)(?:\/(?:live|ready|liveness|readiness))?\/?$|^\/(?:live|status|up|version)\/?$/i;

export function pathOf({ url = '/' }: IncomingMessage): string {
  return url.replace(/^\w+:\/\/[^/]*|\?.*/g, '');
}

export interface HttpBody {
  /** Empty for a long body that is not forwarded. */
  readonly chunks: readonly Buffer[];
  readonly bytes: number;
  /** Of the method, URL and body. */
  readonly digest: string;
}

/**
 * @param isForwarded false if only the description of the request is needed, so that any size can be read
 * @returns undefined if a body that is forwarded exceeds `maxMessageBytes`
 */
export async function readBody(
  request: IncomingMessage,
  isForwarded: boolean,
): Promise<HttpBody | undefined> {
  const { method = 'GET', url = '/', headers } = request;
  const heldBytes = isForwarded ? maxMessageBytes : maxKeptBytes;
  if (isForwarded && Number(headers['content-length']) > heldBytes) return undefined;
  const hash = createHash('sha256').update(`${method} ${url}\n`);
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    hash.update(chunk);
    bytes += chunk.length;
    if (bytes <= heldBytes) chunks.push(chunk);
    else if (isForwarded) return undefined;
  }
  return { chunks: bytes <= heldBytes ? chunks : [], bytes, digest: hash.digest('hex') };
}

export function describeHttpRequest(
  request: IncomingMessage,
  { chunks, bytes, digest }: HttpBody,
): WireRequest {
  const { method = 'GET', headers } = request;
  const path = pathOf(request);
  const body = bytes > maxKeptBytes ? undefined : Buffer.concat(chunks).toString();
  return {
    text: `${method} ${maskName(path)}`,
    effect: isSafe(method) ? 'read' : 'write',
    setup: ['GET', 'HEAD'].includes(method) && healthPath.test(path),
    http: { method, path, digest, body, headers },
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
