import { expect, onTestFinished, test } from 'vitest';
import { openFirstConnection } from '../../../src/scenario-run/workers/first-connection.ts';
import { redisFenced } from '../../../src/systems/redis/protocols/fenced.ts';
import { parseTarget } from '../../../src/systems/registry.ts';
import { useLab } from '../../helpers/servers.ts';
import { relay, silentServer, type TestServer } from '../../helpers/tcp.ts';

const redis = useLab({ system: 'redis' });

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
