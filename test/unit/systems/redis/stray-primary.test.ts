/** How long a second primary may go on accepting writes, before the way back makes it a replica. */
import { expect, it } from 'vitest';
import { repairsFor, type Layout } from '../../../../src/systems/redis/faults/repairs.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';

const target = parseTarget('redis+sentinel://127.0.0.1:1/main');
const withWitness = { send: () => Promise.resolve({ outcome: 'ok', value: 1n }) };

const primaryOf = (name: string, replicationId: string, promotedFrom?: string) => ({
  name,
  runId: name,
  role: 'master',
  endpoint: { host: name, port: 6379 },
  connection: withWitness,
  replicationId,
  before: promotedFrom && { replicationId: promotedFrom, offset: 0n },
});

it.each([
  ['that has restarted', primaryOf('n1', 'new'), primaryOf('n2', 'b', 'a'), true],
  ['that was replaced', primaryOf('n1', 'a', 'z'), primaryOf('n2', 'b', 'a'), true],
  ['that is winning a failover', primaryOf('n2', 'b', 'a'), primaryOf('n1', 'a'), false],
  ['that replaces a restarted one', primaryOf('n2', 'b', 'a'), primaryOf('n1', 'new'), false],
])('a stray primary %s', async (_, stray, primary, isUrgent) => {
  const layout = { primaries: [stray, primary], orphans: [], primary } as unknown as Layout;
  const repairs = await repairsFor(target, layout);
  expect(repairs.map(({ member, patienceMs }) => [member.name, patienceMs === 0])).toEqual([
    [stray.name, isUrgent],
  ]);
});
