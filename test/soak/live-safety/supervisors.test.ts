/** What ends or restarts processes around a run: a health check, and a CI runner that cancels a step. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { describeConcurrently } from '../../helpers/concurrent-suites.ts';
import { program } from '../../helpers/fencepost.ts';
import {
  exclusionVerdict,
  expectOn,
  startOn,
  stateOf,
  useStaging,
} from '../../helpers/live-runs.ts';
import { until } from '../../helpers/until.ts';

const loss = ['run', 'primary-lost-unreplicated', '--allow', 'lose-primary'];

describeConcurrently('Sentinel without an append-only file', () => {
  const staging = useStaging('sentinel', { aof: false });
  const expectCanary = async () => {
    for (const { name } of staging().servers)
      expect(await staging().admin(['GET', 'canary'], name), name).toBe('alive');
  };

  test('is refused if a health check restarts a frozen server', async () => {
    await staging().admin(['SET', 'canary', 'alive']);
    const { actions, result } = startOn(staging(), ...loss);
    const freeze = await until('a replica is frozen', () =>
      actions().find((action) => action.startsWith('freeze')),
    );
    const name = freeze.replace('freeze ', '');
    await staging().act('kill', name);
    await staging().act('start', name);
    const { code, output } = await result;
    expect([code, await staging().primaries()], output).toEqual([5, ['r1']]);
    expect(actions().filter((action) => action.startsWith('freeze'))).toEqual([freeze]);
    await expectCanary();
  });

  test('loses the lock and keeps its data if each kill is followed by a restart', async () => {
    staging().writeConfig({}, (name) => ({
      kill: `${staging().command('kill', name)}; ${staging().command('start', name)}`,
    }));
    const { kills, cells } = await expectOn(staging(), 0, ...loss);
    expect([kills, exclusionVerdict(cells)]).toEqual([1, 'violated']);
    await expectCanary();
  });
});

describeConcurrently('a CI step whose shell is killed', () => {
  const staging = useStaging('sentinel');

  test('stops its run, which restores the cluster', async () => {
    const context = ['--context', 'staging', '--config', join(staging().folder, 'config.yaml')];
    const run = [process.execPath, program, 'run', 'replica-lost', '--allow', 'lose-replica'];
    const step = spawn('sh', ['-c', '"$@"; exit', 'sh', ...run, ...context], {
      cwd: staging().folder,
      env: { ...process.env, ...stateOf(staging()), CI: 'true' },
    });
    step.stdout.resume();
    step.stderr.resume();
    const kills = () =>
      staging()
        .actions()
        .filter((action) => action.startsWith('kill'));
    await until('a replica is dead', () => kills().length > 0, 90_000);
    step.kill('SIGKILL');
    // The run keeps the pipes of the step open until it ends.
    await new Promise((resolve) => step.once('close', resolve));
    expect([kills().length, await staging().isWhole()]).toEqual([1, true]);
  });
});
