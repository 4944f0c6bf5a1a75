import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { composeFile } from '../../helpers/container-engine.ts';
import { useEngine } from '../../helpers/compose-runs.ts';

const { expectExit, newFolder } = useEngine();

function changed(name: string, before: string, after: string) {
  const file = join(newFolder(), 'compose.yaml');
  const text = readFileSync(composeFile(name), 'utf8');
  writeFileSync(file, text.replaceAll('host.yaml', composeFile('host')).replace(before, after));
  return ['--compose', file];
}

it.each([
  ['quorum is 4', 'sentinel', '6379 2', '6379 4'],
  ['replica-priority 0', 'sentinel', '--replicaof', '--replica-priority 0 --replicaof'],
  ['cluster-replica-no-failover', 'cluster', '--port', '--cluster-replica-no-failover yes --port'],
  ['1 of 2 voters', 'zookeeper', 'zoo3:2888:3888', 'zoo3:2888:3888:observer'],
])('refuses a fault that needs an election: %s', async (reason, file, before, after) => {
  const scenario = file === 'zookeeper' ? 'leader-changed' : 'primary-lost-unreplicated';
  const { output } = await expectExit(2, 'run', scenario, ...changed(file, before, after));
  expect(output.replaceAll(/\s+/g, ' ')).toMatch(new RegExp(`cannot run.*${reason}`));
});
