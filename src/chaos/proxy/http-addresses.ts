/** Translates between the address of an HTTP proxy and the address of its server. */
import type { IncomingMessage } from 'node:http';

const loopback = /^(?:localhost|127\.0\.0\.1|\[::1\])(?=:|$)/i;

/**
 * The `Host` header for the server. The client's is kept where possible, because a signature may
 * cover it, and because the links that a server builds from it lead back to the proxy. A server
 * elsewhere may be a virtual host, which needs its own name.
 */
export function hostFor(request: IncomingMessage, upstream: URL): string {
  const { host } = request.headers;
  if (host === undefined) return upstream.host;
  // The address of a proxy has a port, so the program chose this name itself.
  const isExplicit = !/:\d+$/.test(host);
  const isLocal = loopback.test(host) && loopback.test(upstream.host);
  return isExplicit || isLocal || isSigned(request) ? host : upstream.host;
}

function isSigned({ headers, url = '' }: IncomingMessage): boolean {
  return (
    /^(?:aws4|goog4|hawk|\S*hmac|\S*signature|oauth .*signature=)/i.test(
      headers.authorization ?? '',
    ) ||
    /\bhost\b/i.test(String(headers['signature-input'] ?? headers['signature'] ?? '')) ||
    String(headers['signature-input']).includes('@authority') ||
    /[?&]x-\w+-signedheaders=/i.test(url)
  );
}

export interface Location {
  /** The header for the client. */
  readonly header: string;
  readonly url: URL;
  /** It names another server, which has no proxy. */
  readonly leavesProxy: boolean;
}

/** Points a `Location` header that names the server at its proxy. */
export function locationFor(
  header: string,
  request: IncomingMessage,
  upstream: URL,
): Location | undefined {
  const scheme = 'encrypted' in request.socket ? 'https' : 'http';
  const proxy = `${scheme}://${request.headers.host ?? upstream.host}`;
  const base = proxy + (request.url ?? '/').replace(/^\w+:\/\/[^/]*/, '');
  if (!URL.canParse(header, base)) return undefined;
  const url = new URL(header, base);
  const { origin, host } = new URL(base);
  if (url.origin === origin) return { header, url, leavesProxy: false };
  const canonical = (name: string): string => name.replace(loopback, 'localhost');
  const namesServer =
    url.protocol === upstream.protocol &&
    [upstream.host, host].map(canonical).includes(canonical(url.host));
  return namesServer
    ? { header: proxy + url.pathname + url.search + url.hash, url, leavesProxy: false }
    : { header, url, leavesProxy: true };
}
