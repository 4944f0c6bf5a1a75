/** Benchmarks one `partition` against a plain script's partition, election and rejoin. Requires root. */
import { nsContext, startNsCluster, type NsKind } from '../helpers/nscluster.ts';
import { compare, type Bench, type Row, type Sample } from './bench.ts';
import { measure } from './child.ts';

export const partition: Bench = {
  name: 'partition',
  about: 'run split-brain in network namespaces, beside a script of the same partition',
  async run(options) {
    const rows: Row[] = [];
    for (const kind of ['sentinel', 'etcd'] as const) {
      const args = ['run', 'split-brain', '--allow', 'partition', '--no-controls', ...nsContext];
      // On etcd, the control would be a second partition, and the run is inconclusive without it.
      const exitCode = kind === 'etcd' ? 3 : 0;
      const found = await compare(
        'partition',
        {
          name: `a plain script on ${kind}`,
          measure: () => onNewCluster(kind, ['split-by-hand'], 0),
        },
        [
          {
            name: `run on ${kind}`,
            goal: { ratio: 1.5 },
            measure: ({ program }) =>
              onNewCluster(kind, [process.execPath, program, ...args], exitCode),
          },
        ],
        options,
      );
      rows.push(...found);
    }
    return rows;
  },
};

async function onNewCluster(
  kind: NsKind,
  command: readonly string[],
  exitCode: number,
): Promise<Sample> {
  const { folder, env, read, stop } = await startNsCluster(kind);
  try {
    const sample = await measure({
      file: 'nscluster',
      args: ['x', ...command],
      cwd: folder,
      env,
      exitCode,
    });
    if (exitCode !== 0 && !/"proven": ?true/.test(read('fencepost-runs/latest/run.json')))
      throw new Error('the partition was not proven');
    return sample;
  } finally {
    await stop();
  }
}
