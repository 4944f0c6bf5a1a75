/** A GET request to a server's HTTP status endpoint. */
import { request as clearRequest } from 'node:http';
import { request as tlsRequest } from 'node:https';
import type { SecureContextOptions } from 'node:tls';
import type { Endpoint } from '../domain/target.ts';

/** TLS settings for server verification and client authentication. */
export type HttpTls = Pick<SecureContextOptions, 'ca' | 'key' | 'cert'> & {
  readonly servername?: string;
};

export interface HttpLimits {
  readonly timeoutMs: number;
  readonly maxBodyBytes: number;
  /** If undefined, plain HTTP is used. */
  readonly tls?: HttpTls | undefined;
}

/**
 * Returns the body as text.
 * @throws {Error} for a status other than 200, a timeout, or an oversized or truncated body
 */
export function httpGet(
  { host, port }: Endpoint,
  path: string,
  { timeoutMs, maxBodyBytes, tls }: HttpLimits,
): Promise<string> {
  const where = { host, port, path, signal: AbortSignal.timeout(timeoutMs) };
  const call = tls === undefined ? clearRequest(where) : tlsRequest({ ...where, ...tls });
  return new Promise((resolve, reject) => {
    call.on('response', (reply) => {
      if (reply.statusCode !== 200) {
        reply.resume();
        reject(new Error(`answered HTTP ${reply.statusCode ?? 0}`));
        return;
      }
      const chunks: Buffer[] = [];
      let size = 0;
      reply.on('data', (chunk: Buffer) => {
        size += chunk.length;
        if (size > maxBodyBytes) call.destroy(new Error('response too large'));
        else chunks.push(chunk);
      });
      // Without this, a connection that closes mid-body would hang the caller.
      reply.on('error', reject);
      reply.on('end', () => {
        resolve(Buffer.concat(chunks).toString('utf8'));
      });
    });
    call.on('error', reject);
    call.end();
  });
}
