import { connect } from 'node:net';
import { expect, onTestFinished, test } from 'vitest';
import { openFirstConnection } from '../../../src/scenario-run/workers/first-connection.ts';
import { redisFenced } from '../../../src/systems/redis/protocols/fenced.ts';
import { redlockFenced } from '../../../src/systems/redis/protocols/redlock.ts';
import { parseTarget } from '../../../src/systems/registry.ts';
import { useLab } from '../../helpers/servers.ts';
import { listen, relay, silentServer, type TestServer } from '../../helpers/tcp.ts';

const redis = useLab({ system: 'redis' });
const redisWithTls = useLab({ system: 'redis', tls: true });

function connectTo(server: TestServer, requestTimeoutMs: number) {
  onTestFinished(() => server.stop());
  const target = parseTarget(`redis://127.0.0.1:${server.port}`);
  return openFirstConnection(redisFenced, {
    target,
    requestTimeoutMs,
    clientName: 'A',
    mutation: undefined,
  });
}

test('a worker starts although its first connection times out', async () => {
  const proxy: TestServer = await relay(
    parseTarget(redis.target).endpoints[0].port,
    (_, connection) => {
      if (proxy.accepted() === 1) connection.dropReplies();
    },
  );
  await (await connectTo(proxy, 1000)).close();
  expect(proxy.accepted()).toBeGreaterThan(1);
});

test('a service that never replies is reported as unreachable', async () => {
  await expect(connectTo(await silentServer(), 50)).rejects.toMatchObject({
    code: 'target-unreachable',
  });
});

test("Redlock's first TLS handshake may take longer than one server's share of the timeout", async () => {
  const url = new URL(redisWithTls.target);
  const slowRelay = async () => {
    const server = await listen((client) => {
      const upstream = connect(Number(url.port), '127.0.0.1');
      upstream.on('error', () => client.destroy());
      client.on('close', () => upstream.destroy());
      client.pipe(upstream);
      setTimeout(() => upstream.pipe(client), 2500);
    });
    onTestFinished(() => server.stop());
    return server;
  };
  const relays = await Promise.all([slowRelay(), slowRelay(), slowRelay()]);
  const hosts = relays.map(({ port }) => `127.0.0.1:${port}`).join();
  const client = await redlockFenced.connect({
    target: parseTarget(`rediss+redlock://${hosts}${url.search}`),
    requestTimeoutMs: 6000,
    clientName: 'A',
    mutation: undefined,
  });
  await client.close();
  expect(relays.map((one) => one.accepted())).toEqual([1, 1, 1]);
});
