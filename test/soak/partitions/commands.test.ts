/** `isolate` and `rejoin` commands that are wrong, late or interrupted. No partition may pass unproven, or be left unreported. */
import { expect, test } from 'vitest';
import { listJournals } from '../../../src/chaos/recovery/undo-journal.ts';
import type { NsKind } from '../../helpers/nscluster.ts';
import { nsClusterForTest } from '../../helpers/nscluster-runs.ts';
import { until } from '../../helpers/until.ts';

const splitBrain = ['run', 'split-brain', '--allow', 'partition'];

async function withCommand(kind: NsKind, key: 'isolate' | 'rejoin', command: string) {
  const cluster = await nsClusterForTest(kind);
  const original = cluster.read('config.yaml');
  cluster.edit('config.yaml', (text) =>
    text
      .replaceAll(new RegExp(`${key}: [^,}]*`, 'g'), () => `${key}: '${command}'`)
      .replace('destructive', `$&\n    recovery: ${kind === 'etcd' ? 12 : 30}s`),
  );
  return { ...cluster, original };
}

test.each<[string, NsKind, string, number]>([
  ['does nothing', 'sentinel', 'true', 3],
  ['fails', 'etcd', 'false', 3],
  ['fails after acting', 'etcd', 'nscluster split; false', 0],
  ['acts after it has exited', 'sentinel', '(sleep 3; nscluster split) &', 0],
  ['cuts the clients off too', 'etcd', 'nscluster freeze', 3],
  ['hits every member', 'etcd', 'for n in n1 n2 n3; do nscluster split $n; done', 3],
  ['ends by itself', 'sentinel', 'nscluster split; (sleep 1.5; nscluster thaw) &', 3],
  ['meets Ctrl-C', 'etcd', 'kill -INT $PPID; sleep 1; nscluster split', 130],
  ['is followed by Ctrl-C', 'sentinel', 'nscluster split; (sleep 2; kill -INT $PPID) &', 130],
])('an isolate that %s on %s', async (...[, kind, command, exitCode]) => {
  const { expectExit, env } = await withCommand(kind, 'isolate', command);
  await expectExit(exitCode, ...splitBrain);
  expect(listJournals(env)).toEqual([]);
});

test('a rejoin that fails prevents the partition', async () => {
  const { fencepost, read } = await withCommand('etcd', 'rejoin', 'false');
  expect((await fencepost(...splitBrain)).code).toBe(5);
  expect(read('commands.log')).not.toContain('split');
});

test('a rejoin without effect is reported until heal has a working one', async () => {
  const { expectExit, bare, edit, read, original, isWhole } = await withCommand(
    'etcd',
    'rejoin',
    'true',
  );
  await expectExit(7, ...splitBrain);
  expect(read('commands.log').match(/split/g)).toHaveLength(1);
  expect((await bare('heal')).code).toBe(7);
  edit('config.yaml', () => original);
  expect([(await bare('heal')).code, await isWhole()]).toEqual([0, true]);
});

test.each(['sentinel', 'zk'] as const)(
  'the watchdog ends a partition of %s if the run is killed',
  async (kind) => {
    const { fencepost, env, isWhole, read } = await withCommand(
      kind,
      'isolate',
      'kill -KILL $PPID; sleep 1; nscluster split',
    );
    await fencepost(...splitBrain);
    await until('nothing is left', () => listJournals(env).length === 0, 120_000);
    expect(read('commands.log')).toMatch(/split n\d\n.* thaw n\d\n$/);
    await until('it is whole', isWhole, 60_000);
  },
);
