/** E03 on real elections, and the audit of a read-only account. */
import { expect, onTestFinished, test } from 'vitest';
import { fencepost } from '../../helpers/fencepost.ts';
import { startStaging } from '../../helpers/staging.ts';
import { until } from '../../helpers/until.ts';

test.each([false, true])(
  'E03 counts stalls, but not restarts and transfers (newer: %s)',
  async (newer) => {
    const staging = await startStaging('etcd', { newer, rules: "read '' --prefix" });
    onTestFinished(() => staging.stop());
    const audit = (...args: string[]) =>
      fencepost(['audit', '--target', staging.target, '-o', 'json', ...args], staging.env);
    const leader = () => until('there is a leader', async () => (await staging.primaries())[0]);
    const moveLeader = async (to: string): Promise<void> => {
      const members = await staging.admin(['member', 'list']);
      await staging.admin([
        'move-leader',
        new RegExp(`(\\w+), started, ${to},`).exec(members)?.[1] ?? '',
      ]);
    };
    const replaceLeader = async (
      fault: 'kill' | 'freeze',
      undo: 'start' | 'thaw',
    ): Promise<void> => {
      const name = await leader();
      await staging.act(fault, name);
      await until('another member leads', async () => {
        const status = await staging
          .admin(
            ['get', 'x', '--dial-timeout=300ms', '--command-timeout=300ms'],
            name === 'e1' ? 'e2' : 'e1',
          )
          .catch(() => undefined);
        return status !== undefined;
      });
      await staging.act(undo, name);
      await until('the cluster is whole', () => staging.isWhole());
    };

    // E04 needs more writes than a new cluster has had.
    const { checks } = JSON.parse((await audit('--skip', 'X01,E04,E16')).stdout) as {
      checks: { id: string; state: string; sawNoLock?: true }[];
    };
    const unknown = checks.filter(({ state, sawNoLock }) => state === 'unknown' && !sawNoLock);
    expect(unknown.map(({ id }) => id)).toEqual(['E12']);

    // e1 is never killed, so its counter has every change.
    for (let round = 0; round < 4; round += 1) {
      if ((await leader()) === 'e1') await moveLeader('e2');
      await replaceLeader('kill', 'start');
    }
    for (const name of ['e1', 'e2', 'e3', 'e1'])
      if ((await leader()) !== name) await moveLeader(name);
    const afterChaos = await audit('--check', 'E03');
    expect(afterChaos.code, afterChaos.stdout).toBe(0);

    // The member that started last is also credited with up to four transfers from before its start.
    for (let round = 0; round < 7; round += 1) await replaceLeader('freeze', 'thaw');
    const afterStalls = await audit('--check', 'E03');
    expect(afterStalls.code, afterStalls.stdout).toBe(1);
  },
);
