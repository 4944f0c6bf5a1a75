import { expect, it } from 'vitest';
import { clusterVoters } from '../../../../src/systems/redis/faults/elections.ts';
import { gossipProblem } from '../../../../src/systems/redis/faults/health.ts';
import { stringToText } from '../../../../src/base/domain/text.ts';

const line = (flags: string, link = 'connected') =>
  `07c3 127.0.0.1:7001@17001 ${flags} - 0 1426238317239 4 ${link}\n`;

it.each([
  [line('master') + line('slave'), true],
  [line('master') + line('slave') + line('master,fail,noaddr', 'disconnected'), true],
  [line('master,fail?') + line('slave'), false],
  [line('master', 'disconnected') + line('slave'), false],
  [line('master') + line('slave', 'disconnected'), false],
  [line('master') + line('master'), false],
])('a node whose peers are %j sees a whole Cluster: %s', (peers, isWhole) => {
  expect(gossipProblem(stringToText(line('myself,master') + peers), 3, 1) === undefined).toBe(
    isWhole,
  );
});

it.each([
  [line('slave,nofailover'), 'known'],
  [line('slave,fail'), 'partial'],
  [line('slave', 'disconnected'), 'partial'],
  [line('handshake'), 'partial'],
  [line('master,arbiter'), 'partial'],
])('with the peer %j, the members are %s', (peer, kind) => {
  expect(clusterVoters(['a'], [stringToText(line('myself,master') + peer)]).kind).toBe(kind);
});
