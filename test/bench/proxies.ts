/**
 * Measures the latency that a worker's proxy adds. The protocol's client repeats one request
 * sequentially, both directly and through the proxy.
 */
import { openServiceProxies } from '../../src/scenario-run/workers/open-proxy.ts';
import { stringToText } from '../../src/base/domain/text.ts';
import type { LockProtocol } from '../../src/chaos/protocol/protocol.ts';
import { compare, quantile, type Bench, type Contestant, type Row } from './bench.ts';
import { withLab } from './lab.ts';
import { parseTarget, openProtocol } from '../../src/systems/registry.ts';

const systems: readonly string[] = ['redis', 'zookeeper', 'etcd'];
const shares = [0.5, 0.99];
const warmUp = 500;
/** p99 goal for proxies that frame a plain byte stream. The etcd relay has no goal. */
const framedGoal = { addedMs: 1 };

export const proxies: Bench = {
  name: 'proxies',
  about: 'one question to each lock service, directly and through the proxy of a worker',
  async run({ sizes, ...options }) {
    const rows: Row[] = [];
    for (const system of systems) {
      await withLab(system, async (lab) => {
        const protocol = await openProtocol('unfenced', parseTarget(lab.target).kind);
        for (const share of shares) {
          const name = `${system}, p${share * 100}`;
          const through = await openServiceProxies('A', parseTarget(lab.target), protocol.wire);
          const direct = contestant('directly', protocol, lab.target, sizes.requests, share);
          const proxied = contestant('by its proxy', protocol, through.url, sizes.requests, share);
          const goal = system !== 'etcd' && share === 0.99 ? framedGoal : {};
          rows.push(...(await compare(name, direct, [{ ...proxied, goal }], options)));
          await Promise.all(through.proxies.map((proxy) => proxy.close()));
        }
      });
    }
    return rows;
  },
};

function contestant(
  name: string,
  protocol: LockProtocol,
  url: string,
  requests: number,
  share: number,
): Contestant {
  return {
    name,
    ignoresBuild: true,
    async measure() {
      const target = parseTarget(url);
      const context = { target, requestTimeoutMs: 5000, clientName: 'bench', mutation: undefined };
      const client = await protocol.connect(context);
      const owner = stringToText('bench');
      const request = { lock: 'fencepost-bench', owner, leaseMs: 30_000, waitMs: 0 };
      const taken = await client.acquire(request);
      if (taken.outcome !== 'ok') throw new Error(`no lock to ask for: ${taken.code}`);
      const tookMs: number[] = [];
      for (let count = 0; count < requests + warmUp; count += 1) {
        const requestedMs = performance.now();
        await client.confirm(request);
        if (count >= warmUp) tookMs.push(performance.now() - requestedMs);
      }
      await client.release(request.lock, taken.grant);
      await client.close();
      return { ms: quantile(tookMs, share) };
    },
  };
}
