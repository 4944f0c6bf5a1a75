import { expect, test } from 'vitest';
import type { Reply } from '../../../../src/chaos/protocol/protocol.ts';
import { throughFailover } from '../../../../src/scenario-run/workers/worker-acquire.ts';

const ok = { outcome: 'ok' } as const;
const refused = { outcome: 'fail', code: 'CLUSTERDOWN' } as const;

test.each<Reply<object>>([
  ok,
  { outcome: 'fail', code: 'busy' },
  { outcome: 'fail', code: 'NOREPLICAS' },
  { outcome: 'unknown', code: 'timeout' },
  { outcome: 'unknown', code: 'target-unreachable' },
])('repeats a refusal during a failover, but not %j', async (final) => {
  const replies = [refused, final];
  expect(await throughFailover(() => Promise.resolve(replies.shift() ?? ok), 60_000)).toBe(final);
});

test('reports a refusal that outlasts the wait', async () => {
  expect(await throughFailover(() => Promise.resolve(refused), 150)).toBe(refused);
});
