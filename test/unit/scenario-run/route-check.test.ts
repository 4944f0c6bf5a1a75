import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { displayEndpoint } from '../../../src/base/domain/target.ts';
import { linesFraming } from '../../../src/chaos/proxy/framing.ts';
import { listenOnLoopback } from '../../../src/chaos/proxy/listen.ts';
import { startTcpProxy } from '../../../src/chaos/proxy/tcp-proxy.ts';
import { RouteCheck } from '../../../src/scenario-run/engine/route-check.ts';
import { until } from '../../helpers/until.ts';

test('a closed connection of a proxy, which a server that was cut off still lists, is no bypass', async () => {
  const server = createServer((socket) => socket.resume());
  const listener = await listenOnLoopback(server);
  const upstream = listener.endpoint;
  const proxy = await startTcpProxy({
    name: 'lock',
    upstream,
    tls: undefined,
    framing: linesFraming,
    requestAction: () => undefined,
  });
  onTestFinished(async () => {
    await proxy.close();
    await listener.close();
  });
  const worker = connect(proxy.endpoint);
  const [{ remotePort }] = (await once(server, 'connection')) as [Socket];
  await until('the proxy is connected', () => proxy.usedAddresses.size === 1);
  worker.destroy();
  await until('its connection has closed', () => proxy.upstreamAddresses().length === 0);

  const addresses = [`127.0.0.1:${remotePort}`, '127.0.0.1:7'];
  const service = [{ ...proxy, probeEndpoint: proxy.endpoint, workerBytes: () => 0 }];
  const routes = new RouteCheck({
    observer: {
      connectionsOf: () => Promise.resolve([{ server: displayEndpoint(upstream), addresses }]),
    },
    actors: [{ id: 'A', clientName: 'A', proxies: { service } }],
  });
  await routes.check();
  expect(routes.problems.map(({ message }) => message)).toEqual([
    expect.stringContaining('from 127.0.0.1:7,'),
  ]);
});
