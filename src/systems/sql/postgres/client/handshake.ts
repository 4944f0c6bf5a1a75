/**
 * TLS on either side of the PostgreSQL proxy, which decodes unencrypted traffic in between.
 * @see https://www.postgresql.org/docs/current/protocol-flow.html#PROTOCOL-FLOW-SSL
 */
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { connect, TLSSocket, type ConnectionOptions } from 'node:tls';
import { serialize } from 'pg-protocol';
import sasl from 'pg/lib/crypto/sasl.js';
import { serverIdentity } from '../../../../chaos/proxy/certificate.ts';
import { ignoreErrors, readBytes } from '../../../../chaos/proxy/relay.ts';

const sslRequest = 80877103;
const gssRequest = 80877104;

const authentication = { sasl: 10, saslContinue: 11, saslFinal: 12 };
const passwordRequest = Buffer.from('R\0\0\0\x08\0\0\0\x03');
const maxMessageBytes = 65_536;

/** Terminates TLS if the program requests it. */
export async function acceptClient(client: Socket): Promise<Socket> {
  const head = await readBytes(client, 8);
  const code = head.readInt32BE(4);
  if (code === gssRequest) {
    client.write('N');
    return acceptClient(client);
  }
  if (code !== sslRequest) {
    client.unshift(head);
    return client;
  }
  // JDBC waits only briefly for this answer, and the first certificate takes a while.
  client.write('S');
  return ignoreErrors(new TLSSocket(client, { isServer: true, ...(await serverIdentity()) }));
}

/** Starts TLS with the server, and begins the client's login. */
export async function connectServer(
  client: Socket,
  socket: Socket,
  tls: ConnectionOptions,
): Promise<Socket> {
  socket.write(serialize.requestSsl());
  if ((await readBytes(socket, 1)).toString() !== 'S') throw new Error('the server declined TLS');
  const server = ignoreErrors(connect({ ...tls, socket }));
  await once(server, 'secureConnect');
  server.write(await readMessage(client, 0));
  let reply = await readMessage(server);
  // NegotiateProtocolVersion precedes the authentication request.
  if (reply.toString('latin1', 0, 1) === 'v') {
    client.write(reply);
    reply = await readMessage(server);
  }
  const mechanisms = payloadOf(reply, authentication.sasl)?.split('\0') ?? [];
  client.write(
    mechanisms.includes('SCRAM-SHA-256-PLUS') ? await logIn(client, server, mechanisms) : reply,
  );
  return server;
}

/**
 * Channel binding ties SCRAM to one TLS connection, and the server detects a proxy that removes the
 * offer. So the proxy requests the program's password, and runs the exchange itself.
 * @returns the server's verdict: AuthenticationOk or an error
 */
async function logIn(
  client: Socket,
  server: TLSSocket,
  mechanisms: readonly string[],
): Promise<Buffer> {
  client.write(passwordRequest);
  const password = (await readMessage(client)).subarray(5, -1).toString();
  const session = sasl.startSession(mechanisms, server);
  server.write(serialize.sendSASLInitialResponseMessage(session.mechanism, session.response));
  const first = await readMessage(server);
  const challenge = payloadOf(first, authentication.saslContinue);
  if (challenge === undefined) return first;
  await sasl.continueSession(session, password, challenge, server);
  server.write(serialize.sendSCRAMClientFinalMessage(session.response));
  const final = await readMessage(server);
  const signature = payloadOf(final, authentication.saslFinal);
  if (signature === undefined) return final;
  sasl.finalizeSession(session, signature);
  return readMessage(server);
}

/** Undefined unless `message` is the authentication message with this code. */
function payloadOf(message: Buffer, code: number): string | undefined {
  const matches = message.toString('latin1', 0, 1) === 'R' && message.readInt32BE(5) === code;
  return matches ? message.toString('utf8', 9) : undefined;
}

/** @param typeBytes 0 for a startup message */
export async function readMessage(socket: Socket, typeBytes = 1): Promise<Buffer> {
  const head = await readBytes(socket, typeBytes + 4);
  const length = head.readInt32BE(typeBytes);
  if (length <= 4 || length > maxMessageBytes) throw new Error('invalid login message');
  return Buffer.concat([head, await readBytes(socket, length - 4)]);
}
