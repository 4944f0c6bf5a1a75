/** A write is reported as not sent, refused or unknown, and is never resent. */
import { once } from 'node:events';
import { createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { respFraming } from '../../../../../src/systems/redis/framing.ts';
import { serverConnection } from '../../../../../src/systems/redis/client/outcomes.ts';
import { parseTarget } from '../../../../../src/systems/registry.ts';

/** Connects to a server that answers the handshake with `greeting` and passes INCR to `onWrite`. */
async function connect(onWrite: (socket: Socket) => unknown, greeting = '+OK') {
  const received: string[] = [];
  const server = createServer((socket) => {
    const splitter = respFraming.splitter();
    socket.on('data', (chunk: Buffer) => {
      for (const frame of splitter.push(chunk)) {
        const name = /INCR|SETNAME/i.exec(frame.toString())?.[0].toUpperCase() ?? 'other';
        received.push(name);
        if (name === 'INCR') onWrite(socket);
        else socket.write(`${greeting}\r\n`);
      }
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const target = parseTarget(`redis://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const options = { target, requestTimeoutMs: 1000, clientName: 'test' };
  const connection = serverConnection(options, target.endpoints[0]);
  onTestFinished(() => {
    connection.close();
    server.close();
  });
  return { connection, received };
}

test.each<[string, string, (socket: Socket) => unknown]>([
  ['READONLY', 'fail', (socket) => socket.write('-READONLY replica\r\n')],
  ['ERR', 'unknown', (socket) => socket.write('-ERR ACL failure in script\r\n')],
  ['connection-lost', 'unknown', (socket) => socket.destroy()],
  ['timeout', 'unknown', () => undefined],
])('%s has the outcome %s', async (code, outcome, onWrite) => {
  const { connection, received } = await connect(onWrite);
  expect(await connection.send('INCR', 'key')).toMatchObject({ outcome, code });
  expect(await connection.send('PING')).toMatchObject({ outcome: 'ok' });
  expect(received.filter((name) => name !== 'SETNAME')).toEqual(['INCR', 'other']);
});

test('a pinned connection sends nothing after its socket is lost', async () => {
  const { connection, received } = await connect((socket) => socket.destroy());
  const pinned = await connection.pin();
  await pinned.send('INCR', 'key');
  expect(await connection.open()).toBeUndefined();
  expect(await pinned.send('INCR', 'key')).toMatchObject({
    outcome: 'fail',
    code: 'connect-failed',
  });
  expect(received).toEqual(['SETNAME', 'INCR', 'SETNAME']);
});

test('a write is not sent after a refused login', async () => {
  const { connection, received } = await connect(() => undefined, '-NOAUTH required');
  expect(await connection.open()).toMatchObject({ code: 'target-refused' });
  expect(await connection.send('INCR', 'key')).toMatchObject({
    outcome: 'fail',
    code: 'connect-failed',
  });
  expect(received).not.toContain('INCR');
});
