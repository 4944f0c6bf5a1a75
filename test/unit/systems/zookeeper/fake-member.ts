/** A ZooKeeper member that opens sessions, and gives prepared replies to monitoring queries. */
import { onTestFinished } from 'vitest';
import { parseTarget } from '../../../../src/systems/registry.ts';
import { listen } from '../../../helpers/tcp.ts';

const sessionId = 99;

/** The AdminServer must list this connection to be accepted as the member's own. */
export const ownConnection = { session_id: sessionId };

export const httpReply = (body: object) => `HTTP/1.0 200 OK\r\n\r\n${JSON.stringify(body)}`;

function connectResponse(): Buffer {
  const bytes = Buffer.alloc(40);
  bytes.writeInt32BE(36, 0);
  bytes.writeInt32BE(10_000, 8);
  bytes.writeBigInt64BE(BigInt(sessionId), 12);
  bytes.writeInt32BE(16, 20);
  return bytes;
}

/** One port serves sessions, four-letter words and HTTP. */
export async function fakeMember(reply: (request: string) => string) {
  const member = await listen((socket) => {
    socket.on('error', () => undefined);
    socket.once('data', (request) => {
      if (request[0] === 0) socket.once('data', () => socket.end()).write(connectResponse());
      else socket.end(reply(String(request)));
    });
  });
  onTestFinished(() => member.stop());
  return parseTarget(`zk://127.0.0.1:${member.port}?admin=${member.port}`);
}
