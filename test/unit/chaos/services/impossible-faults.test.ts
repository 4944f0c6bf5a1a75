import { expect, test } from 'vitest';
import { impossibleFaults } from '../../../../src/chaos/services/server-faults.ts';
import { appSystems, chaosSystems } from '../../../../src/systems/registry.ts';

test.each([
  ['redis-sentinel', ['lose-server', 'lose-vote', 'change-leader']],
  [
    'etcd',
    ['lose-primary', 'lose-server', 'lose-vote', 'crash-primary', 'freeze-primary', 'failover'],
  ],
])('%s cannot have %j', async (kind, faults) => {
  expect(await impossibleFaults(await appSystems(), await chaosSystems(), kind)).toEqual(faults);
});
