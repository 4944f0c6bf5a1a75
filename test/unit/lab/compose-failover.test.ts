import { expect, it } from 'vitest';
import { whyUnavailable } from '../../../src/chaos/server-faults/fault.ts';
import { whyNoFailover } from '../../../src/lab/compose/failover.ts';
import type { ServerAnswer } from '../../../src/lab/compose/support.ts';
import { openProtocol } from '../../../src/systems/registry.ts';
import { catalog } from '../../helpers/chaos.ts';

const primary: ServerAnswer = { product: '', role: 'primary' };
const replica: ServerAnswer = { product: '', role: 'replica', follows: true };
const sentinel: ServerAnswer = { product: '', role: 'sentinel' };
const voter: ServerAnswer = { product: '', role: 'node', votes: true };
const unable = (server: ServerAnswer) => ({ ...server, failoverObstacle: 'unable' });

it.each([
  ['no sentinel is able', true, [primary, replica, unable(sentinel)]],
  ['one sentinel is able', false, [primary, replica, unable(sentinel), sentinel]],
  ['there is no replica to wait for', false, [primary, unable(sentinel)]],
  ['fencepost promotes the replica', false, [primary, replica]],
  ['no replica is able', true, [voter, voter, voter, unable(replica)]],
  ['one replica is able', false, [voter, voter, voter, unable(replica), replica]],
  ['two servers vote', true, [voter, voter, replica, replica]],
])('if %s, a failover is ruled out: %s', (_, isRuledOut, servers) => {
  expect(whyNoFailover(servers) !== undefined).toBe(isRuledOut);
});

it.each([
  ['lose-primary', 'redis-sentinel', 'unable'],
  ['crash-primary', 'redis-sentinel', 'unable'],
  ['freeze-primary', 'redis-cluster', 'unable'],
  ['partition', 'redis-sentinel', 'unable'],
  ['change-leader', 'zookeeper', 'unable'],
  ['failover', 'redis-sentinel', undefined],
  ['lose-replica', 'redis-sentinel', undefined],
] as const)('%s on a %s copy that cannot fail over is refused: %s', async (name, kind, reason) => {
  const place = {
    support: catalog.supportOf(kind),
    protocol: await openProtocol('fenced', kind),
    kind,
    live: undefined,
    copy: { servers: 3, hasReplicas: true, sharesContainers: false, whyNoFailover: 'unable' },
  };
  expect(whyUnavailable(catalog.findFault(name) ?? expect.unreachable(), place, {})).toBe(reason);
});
