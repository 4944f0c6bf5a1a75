import { expect, test } from 'vitest';
import { planRedisSentinel } from '../../../../src/systems/redis/lab/sentinel.ts';
import { labSpec } from '../../../helpers/servers.ts';

test.each([
  ['payments', 'payments'],
  ['eu.payments-1/2', 'eu.payments-1'],
  ['', 'mymaster'],
  ['a\nport 1', 'mymaster'],
])('a lab that stands in for %j names its primary %s', async (targetPath, name) => {
  const { target } = await planRedisSentinel({
    id: 'lab',
    folder: 'lab',
    spec: labSpec({ system: 'redis-sentinel', targetPath }),
    env: process.env,
    port: () => Promise.resolve(1),
    tls: undefined,
  });
  expect(target.split('/').at(-1)).toBe(name);
});
