/** Each lock system gets the three situations that fit it. One that cannot run is kept, with its reason. */
import { expect, it } from 'vitest';
import { stringify } from 'yaml';
import { selectCore, selectFaults } from '../../../src/app-test/baseline/fault-selection.ts';
import { parseAppFile } from '../../../src/app-test/file/read.ts';
import type { ServersRequest } from '../../../src/app-test/testbed/servers.ts';
import { isServerFault } from '../../../src/chaos/fault-table/table.ts';
import { appSystems, labRecipe } from '../../../src/systems/registry.ts';
import { catalog } from '../../helpers/chaos.ts';

const systems = await appSystems();

function requestFor(lock: { system: string; members?: number }): ServersRequest {
  const text = stringify({ version: 1, name: 'job', app: { command: ['job'] }, lock });
  const file = parseAppFile(text, 'app.yaml', { env: {}, systems });
  const known = { file, systems, labRecipe, chaos: catalog, lockSystem: lock.system };
  return known as Partial<ServersRequest> as ServersRequest;
}

const onRedis = ['lose-replica', 'lose-primary'];
const onRedlock = ['lose-server', 'lose-vote'];

it.each([
  ['core', { system: 'redlock' }, onRedlock, []],
  ['test', { system: 'redlock' }, onRedlock, []],
  ['core', { system: 'redis' }, onRedis, []],
  ['test', { system: 'redis' }, [], onRedis],
  ['core', { system: 'etcd', members: 1 }, [], ['lose-replica', 'change-leader']],
  ['core', { system: 'postgres' }, [], onRedis],
  ['test', { system: 'postgres' }, [], onRedis],
])('%s on %j runs %j, and keeps the columns of %j', async (command, lock, run, kept) => {
  const request = requestFor(lock);
  const { faults, skippedFaults } = await (command === 'core'
    ? selectCore(request)
    : selectFaults(undefined, request));
  const shown = skippedFaults.filter(({ isInapplicable }) => isInapplicable !== true);
  expect([faults.filter(isServerFault), shown.map(({ fault }) => fault)]).toEqual([run, kept]);
});
