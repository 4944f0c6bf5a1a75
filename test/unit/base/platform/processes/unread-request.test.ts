import { once } from 'node:events';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { hasUnreadRequest } from '../../../../../src/base/platform/processes/connections.ts';

it.runIf(process.platform === 'linux')('sees a request until the server reads it', async () => {
  const server = createServer({ pauseOnConnect: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  onTestFinished(() => {
    client.destroy();
    server.close();
  });
  const [accepted] = (await once(server, 'connection')) as [Socket];
  const isUnread = () => hasUnreadRequest([process.pid]);
  expect(isUnread()).toBe(false);
  client.write('GET /');
  await expect.poll(isUnread).toBe(true);
  await once(accepted.resume(), 'data');
  expect(isUnread()).toBe(false);
});
