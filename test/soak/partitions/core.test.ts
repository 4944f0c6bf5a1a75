/** `run core` on clusters whose members have a network namespace each. */
import { expect, test } from 'vitest';
import { nsClusterForTest } from '../../helpers/nscluster-runs.ts';
import { nsKinds } from '../../helpers/nscluster.ts';
import { sampleOf } from '../size.ts';

test.each(nsKinds)('core on %s kills only with permission, and fits on a screen', async (kind) => {
  const cluster = await nsClusterForTest(kind);
  const isRedis = kind === 'sentinel' || kind === 'cluster';
  const [scenario, fault] = isRedis
    ? ['primary-lost-unreplicated', 'lose-primary']
    : ['leader-changed', 'change-leader'];
  const commands = () => cluster.act('x', 'sh', '-c', 'cat commands.log 2>/dev/null');
  const before = await commands();

  const refused = await cluster.expectExit(3, 'run', 'core');
  expect(refused.cells.map((cell) => cell.scenario)).toEqual(['paused-holder-resumes']);
  expect(refused.output).toContain('Replica loss is not permitted: add --allow lose-replica.');
  expect(refused.output).toContain(`loss is not permitted: add --allow ${fault}.`);
  expect((await commands()).output).toBe(before.output);

  const ran = await cluster.expectExit(0, 'run', 'core', '--allow', `lose-replica,${fault}`);
  expect(ran.cells.map((cell) => [cell.scenario, cell.outcome])).toEqual(
    ['paused-holder-resumes', 'replica-lost', scenario]
      .concat(isRedis ? 'fence-survives-primary' : [])
      .map((name) => [name, 'passed']),
  );
  // Each execution of a server fault kills one server. Only primary-lost-unreplicated has no control.
  expect((await commands()).output.match(/ kill /g)).toHaveLength(isRedis ? 5 : 4);

  const lines = (await cluster.bare('report')).output.trimEnd().split('\n');
  expect(lines.length).toBeLessThanOrEqual(22);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
  expect(lines[2]).toMatch(/^order-closed-once .* held +held +held$/);
  for (const name of ['mutual-exclusion:service', 'fence-strictly-grows'])
    expect(lines.find((line) => line.startsWith(`${name} `))).toMatch(
      isRedis ? /held +held +violated \*$/ : /held +held +held$/,
    );
});

test.each(sampleOf(nsKinds, 2))('core on %s puts the wallet in its table', async (kind) => {
  const cluster = await nsClusterForTest(kind);
  const isRedis = kind === 'sentinel' || kind === 'cluster';
  const allowed = `lose-replica,${isRedis ? 'lose-primary' : 'change-leader'}`;
  await cluster.bare('run', 'init');

  await cluster.expectExit(isRedis ? 1 : 0, 'run', 'core', 'wallet.yaml', '--allow', allowed);
  const lines = (await cluster.bare('report')).output.trimEnd().split('\n');
  expect(lines.length).toBeLessThanOrEqual(22);
  expect(lines[2]?.split(/ +/)).toEqual([
    'balance-matches-credits',
    ...['held', 'held', isRedis ? 'VIOLATED' : 'held'],
  ]);
});
