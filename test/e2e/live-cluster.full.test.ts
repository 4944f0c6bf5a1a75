/** Server faults on clusters that fencepost does not start. The soak groups `live` and `live-safety` have the rest. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { describeConcurrently } from '../helpers/concurrent-suites.ts';
import { fencepost } from '../helpers/fencepost.ts';
import { documentedAccount, expectOn, startOn, stateOf, useStaging } from '../helpers/live-runs.ts';
import { until } from '../helpers/until.ts';

describeConcurrently(
  'Sentinel with the documented accounts, min-replicas-to-write, and no append-only file',
  () => {
    const staging = useStaging('sentinel', {
      ...documentedAccount('sentinel'),
      aof: false,
      config: ['min-replicas-to-write 1'],
    });
    const loss = ['run', 'primary-lost-unreplicated', '--allow', 'lose-primary'];

    test('a dry run lists the commands, and runs none', async () => {
      const { stdout, actions } = await expectOn(staging(), 0, ...loss, '--dry-run', '-o', 'json');
      const commands = 'freeze freeze freeze thaw thaw kill thaw start'
        .split(' ')
        .map((action) => ({ action }));
      expect(JSON.parse(stdout)).toMatchObject({
        serverCommands: { kills: 1, mostDown: 3, writeLossMs: 30_000, scripts: [{ commands }] },
      });
      expect(actions).toEqual([]);
    });

    test('the account passes the audit of dangerous commands', async () => {
      const target = staging().target.replace('fencepost@', 'admin:admin-secret@');
      const { stdout } = await fencepost([
        'audit',
        '--target',
        target,
        '--check',
        'R15',
        '-o',
        'json',
      ]);
      expect(JSON.parse(stdout)).toMatchObject({ checks: [{ id: 'R15', state: 'pass' }] });
    });

    test('loses a lock with its primary, and is whole afterwards', async () => {
      const { cells, cluster, kills, stderr } = await expectOn(staging(), 0, ...loss);
      expect(cells?.[0]?.main?.invariants).toContainEqual(
        expect.objectContaining({ invariant: 'mutual-exclusion:service', verdict: 'violated' }),
      );
      expect([kills, cluster]).toMatchObject([
        1,
        { servers: 3, healthy: 3, kills: 1, problems: [] },
      ]);
      expect(stderr).not.toContain('used the target');
      expect(await staging().admin(['KEYS', '*'])).toBe('fencepost-chaos-until');
    });

    test('keeps its data if the run is cancelled just after the kill', async () => {
      await staging().admin(['SET', 'canary', 'alive']);
      const { child, actions, result } = startOn(
        staging(),
        ...loss,
        '--override',
        'way-back=the test above froze a replica',
      );
      await until('the primary is dead', () => actions().join().includes('kill'), 90_000);
      child.kill('SIGTERM');
      const { code, output } = await result;
      expect([code, await staging().isWhole()], output).toEqual([130, true]);
      for (const { name } of staging().servers)
        expect(await staging().admin(['GET', 'canary'], name)).toBe('alive');
    });
  },
);

describeConcurrently('a start command with a typo', () => {
  const staging = useStaging('moving');
  const crash = ['run', 'primary-crashes', '--allow', 'crash-primary'];

  test('prevents every kill', async () => {
    staging().writeConfig({}, () => ({ start: 'strat-redis' }));
    const { kills, stderr } = await expectOn(staging(), 5, ...crash);
    expect([kills, stderr]).toEqual([0, expect.stringMatching(/REFUSED +way-back/)]);
  });

  test('costs one server if the guard is overridden, and blocks only its own target', async () => {
    const { kills, cluster } = await expectOn(
      staging(),
      7,
      ...crash,
      '--override',
      'way-back=a test',
    );
    expect([kills, cluster?.problems]).toEqual([1, [expect.stringMatching(/^r1 is down/)]]);
    expect((await expectOn(staging(), 7, ...crash)).actions).toEqual([]);
    const lab = [
      'run',
      'busy-skipped',
      '--lab',
      '--no-controls',
      '--out',
      join(staging().folder, 'lab'),
    ];
    expect((await fencepost(lab, stateOf(staging()))).code).toBe(3);
  });

  test('is healed with the corrected context, and not called undone before', async () => {
    const early = await fencepost(['heal', '-o', 'json'], stateOf(staging()));
    expect([early.code, JSON.parse(early.stdout)]).toMatchObject([7, { runs: [{ undone: [] }] }]);
    staging().writeConfig();
    const healed = await fencepost(['heal', '-o', 'json'], stateOf(staging()));
    expect([healed.code, JSON.parse(healed.stdout)]).toMatchObject([
      0,
      { runs: [{ undone: ['server r1 killed'] }] },
    ]);
    await until('the cluster is whole', () => staging().isWhole());
  });
});
