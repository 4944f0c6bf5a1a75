/** `run core` on clusters whose members have a network namespace each. */
import { expect, test } from 'vitest';
import { nsClusterForTest } from '../../helpers/nscluster-runs.ts';
import { nsKinds } from '../../helpers/nscluster.ts';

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
    ['paused-holder-resumes', 'replica-lost', scenario].map((name) => [name, 'passed']),
  );
  // Each execution of a server fault kills one server. Only the loss of the primary has no control.
  expect((await commands()).output.match(/ kill /g)).toHaveLength(isRedis ? 3 : 4);

  const lines = (await cluster.bare('report')).output.trimEnd().split('\n');
  expect(lines.length).toBeLessThanOrEqual(22);
  expect(lines.filter((line) => line.length > 80)).toEqual([]);
  expect(lines.find((line) => line.includes(' mutual-exclusion:service  '))).toMatch(
    isRedis ? /held +held +violated \*$/ : /held +held +held$/,
  );
});
