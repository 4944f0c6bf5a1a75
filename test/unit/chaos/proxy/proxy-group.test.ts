import { expect, it } from 'vitest';
import { openProxyGroup } from '../../../../src/chaos/proxy/proxy-group.ts';
import type { RequestValve, WireRequest } from '../../../../src/chaos/proxy/wire.ts';

it('asks whether to fail the same copy of a request that it admitted', async () => {
  const admitted = new Set<WireRequest>();
  const valves: RequestValve[] = [];
  await openProxyGroup(
    {
      seeds: [
        { host: 'a', port: 1 },
        { host: 'b', port: 1 },
      ],
      independent: true,
    },
    {
      admit(request) {
        admitted.add(request);
        return Promise.resolve(undefined);
      },
      fails: (request) => admitted.has(request),
      undecodable: () => undefined,
    },
    (valve, { server }) => {
      valves.push(valve);
      return Promise.resolve({
        endpoint: server,
        refuse: () => 0,
        close: () => Promise.resolve(),
      });
    },
  );
  for (const valve of valves) {
    const request = { text: 'SET a', effect: 'write' } as const;
    await valve.admit(request);
    expect(valve.fails?.(request)).toBe(true);
  }
});
