/**
 * TLS between the proxy and the server, for a program that logs in without it.
 * @see https://dev.mysql.com/doc/dev/mysql-server/latest/page_protocol_connection_phase.html
 */
import { once } from 'node:events';
import { isIP, type Socket } from 'node:net';
import { connect, type ConnectionOptions } from 'node:tls';
import { ignoreErrors } from '../../../../chaos/proxy/relay.ts';
import { capability, fastAuthSuccess, packetOf, protocolVersion, readPayload } from './packets.ts';

/** The request for TLS is this much of the login packet. */
const tlsRequestBytes = 32;
const marker = { ok: 0x00, error: 0xff };

/** Relays the login. The request for TLS is an extra packet, so the server's numbers are one higher. */
export async function logInOverTls(
  client: Socket,
  socket: Socket,
  tls: ConnectionOptions,
  host: string,
): Promise<Socket> {
  const greeting = await readPayload(socket);
  client.write(packetOf(0, greeting));
  if (greeting[0] !== protocolVersion) return socket;
  const login = await readPayload(client);
  login.writeUInt16LE(login.readUInt16LE(0) | capability.tls, 0);
  socket.write(packetOf(1, login.subarray(0, tlsRequestBytes)));
  const server = ignoreErrors(
    connect({ ...tls, socket, host, ...(isIP(host) === 0 && { servername: host }) }),
  );
  await once(server, 'secureConnect');
  server.write(packetOf(2, login));
  for (let sequence = 2; ; sequence += 1) {
    const reply = await readPayload(server);
    client.write(packetOf(sequence, reply));
    if (reply[0] === marker.ok || reply[0] === marker.error) return server;
    if (reply.equals(fastAuthSuccess)) continue;
    sequence += 1;
    server.write(packetOf(sequence + 1, await readPayload(client)));
  }
}
