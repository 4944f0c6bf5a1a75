/** An ordinary Sentinel or Cluster client stays on a worker's proxies without reading `nat=`. */
import { Cluster, Redis } from 'ioredis';
import { expect, onTestFinished, test } from 'vitest';
import { displayEndpoint } from '../../../src/base/domain/target.ts';
import { openServiceProxies } from '../../../src/scenario-run/workers/open-proxy.ts';
import { redisServers } from '../../../src/systems/redis/client/routing.ts';
import { redisWire } from '../../../src/systems/redis/protocols/client.ts';
import { parseTarget } from '../../../src/systems/registry.ts';
import { startStaging } from '../../helpers/staging.ts';
import { until } from '../../helpers/until.ts';

test.each(['sentinel', 'cluster'] as const)('%s, before and after a failover', async (kind) => {
  const staging = await startStaging(kind, { newer: true });
  onTestFinished(() => staging.stop());
  const password = staging.env.FENCEPOST_PASSWORD;
  const target = parseTarget(staging.target.replace('@', `:${password}@`));
  const servers = await redisServers({ target, requestTimeoutMs: 5000, clientName: 'discovery' });
  const { proxies, url } = await openServiceProxies('A', target, redisWire, { servers });
  const seeds = [...parseTarget(url).endpoints];
  const account = { username: 'fencepost', password, connectionName: 'worker-A' };
  const client =
    kind === 'cluster'
      ? new Cluster(seeds, { redisOptions: account })
      : new Redis({
          ...account,
          sentinels: seeds,
          name: 'main',
          sentinelUsername: 'fencepost',
          sentinelPassword: password,
        });
  client.on('error', () => undefined);
  onTestFinished(async () => {
    client.disconnect();
    await Promise.all(proxies.map((proxy) => proxy.close()));
  });

  const expectProxied = async (): Promise<void> => {
    // These keys are on three different primaries of a Cluster. The value must not be rewritten.
    const value = displayEndpoint(target.endpoints[0]);
    for (const key of ['a', 'b', 'c']) {
      await until('a write succeeds', () => client.set(key, value).catch(() => undefined));
      expect(await client.get(key)).toBe(value);
    }
    for (const name of await staging.primaries()) {
      const list = await staging.admin(['CLIENT', 'LIST'], name);
      const seen = [...list.matchAll(/ addr=(\S+) .* name=worker-A /g)].map(([, from]) => from);
      expect(seen).not.toEqual([]);
      expect(proxies.flatMap((proxy) => proxy.upstreamAddresses())).toEqual(
        expect.arrayContaining(seen),
      );
    }
  };
  await expectProxied();
  await staging.act('kill', 'r1');
  await expectProxied();

  // A worker that does read `nat=` finds every address that it can be given.
  const mapped = parseTarget(url).natMap;
  expect(mapped).toHaveLength(2 * staging.servers.length);
  for (const { reachable } of mapped)
    expect(mapped).toContainEqual({ announced: reachable, reachable });
});
