/**
 * Makes the Unix socket of a private server behave as a port does during a login.
 * @see https://dev.mysql.com/doc/dev/mysql-server/latest/page_caching_sha2_authentication_exchanges.html
 */
import { generateKeyPairSync, privateDecrypt, type KeyPairKeyObjectResult } from 'node:crypto';
import type { Socket } from 'node:net';
import { capability, nonceOf, packetOf, protocolVersion, readPayload } from '../app/packets.ts';

const marker = { moreData: 0x01, switchMethod: 0xfe };
const passwordRequest = Buffer.of(marker.moreData, 0x04);
const keyRequest = Buffer.of(0x02);

let keys: KeyPairKeyObjectResult | undefined;

export async function introduce(client: Socket, server: Socket): Promise<void> {
  const greeting = await readPayload(server);
  client.write(packetOf(0, greeting));
  // MariaDB takes the client's address from this header, so an account `@'127.0.0.1'` matches.
  if (greeting.includes('MariaDB'))
    server.write(`PROXY TCP4 127.0.0.1 127.0.0.1 ${client.remotePort} ${client.localPort}\r\n`);
  else if (greeting[0] === protocolVersion) await relayLogin(client, server, nonceOf(greeting));
}

/** On a socket, MySQL expects a password in clear text. A client of a port encrypts it, unless it uses TLS. */
async function relayLogin(client: Socket, server: Socket, firstNonce: Buffer): Promise<void> {
  const login = await readPayload(client);
  server.write(packetOf(1, login));
  if ((login.readUInt16LE(0) & capability.tls) !== 0) return;
  let [sequence, nonce, reply] = [2, firstNonce, await readPayload(server)];
  if (reply[0] === marker.switchMethod) {
    nonce = reply.subarray(reply.indexOf(0) + 1, -1);
    client.write(packetOf(2, reply));
    server.write(packetOf(3, await readPayload(client)));
    [sequence, reply] = [4, await readPayload(server)];
  }
  client.write(packetOf(sequence, reply));
  if (!reply.equals(passwordRequest)) return;
  const answer = await readPayload(client);
  if (!answer.equals(keyRequest)) {
    server.write(packetOf(sequence + 1, answer));
    return;
  }
  keys ??= generateKeyPairSync('rsa', { modulusLength: 2048 });
  const pem = Buffer.from(keys.publicKey.export({ type: 'spki', format: 'pem' }));
  client.write(packetOf(sequence + 2, Buffer.of(marker.moreData, ...pem)));
  const masked = privateDecrypt(keys.privateKey, await readPayload(client));
  const password = masked.map((byte, at) => byte ^ nonce.readUInt8(at % nonce.length));
  server.write(packetOf(sequence + 1, Buffer.from(password)));
  client.write(packetOf(sequence + 4, await readPayload(server)));
}
