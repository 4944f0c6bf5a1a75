/** Ends the TLS of a program at an address such as `https://api.example.com`. */
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { systemCode } from '../../base/domain/errors.ts';
import { endpointOfPattern } from '../../base/domain/server-addresses.ts';
import { stringToText } from '../../base/domain/text.ts';
import { serverIdentity } from '../../chaos/proxy/certificate.ts';
import { ignoreErrors } from '../../chaos/proxy/relay.ts';
import { Inconclusive } from '../../chaos/services/inconclusive.ts';

/**
 * The certificate is for the name that the client asks for, which is then the `servername` of the result.
 * @param address `HOST:PORT`. Its host is used for a client that asks for no name.
 * @param protocols those that the server behind it speaks, as ALPN names them
 * @throws {Inconclusive} the client has refused the handshake, so its request would go uncounted
 * @throws {Error} the client has left
 */
export async function acceptTls(
  socket: Socket,
  address: string,
  protocols: readonly string[] = ['http/1.1'],
): Promise<TLSSocket> {
  const identity = await serverIdentity(endpointOfPattern(address).host);
  if (socket.destroyed) throw new Error('the client has left');
  const secure = new TLSSocket(socket, {
    isServer: true,
    ALPNProtocols: [...protocols],
    ...identity,
  });
  const left = new AbortController();
  const leave = (): void => {
    left.abort();
  };
  ignoreErrors(secure).once('end', leave).once('close', leave);
  try {
    await once(secure, 'secure', { signal: left.signal });
    return secure;
  } catch (error) {
    const code = systemCode(error, '');
    throw /^ERR_SSL_(?!UNEXPECTED_EOF)/.test(code) ? failedHandshake(address, code) : error;
  }
}

function failedHandshake(address: string, code: string): Inconclusive {
  const reason = code.replace('ERR_SSL_', '').replaceAll('_', ' ').toLowerCase();
  return new Inconclusive(
    'undecodable-traffic',
    `the TLS handshake of the program or a step with ${stringToText(address)} failed: ${reason}`,
    hintFor(code),
  );
}

function hintFor(code: string): string {
  if (code.includes('APPLICATION_PROTOCOL'))
    return 'A stub speaks only HTTP/1.1. For gRPC, start a server of your own as a "process" dependency.';
  if (/HTTP_REQUEST|WRONG_VERSION/.test(code))
    return 'The program uses no TLS there. Write its "at" as HOST:PORT.';
  return 'Its client has a list of authorities of its own. Make it use the file that the variable SSL_CERT_FILE names.';
}
