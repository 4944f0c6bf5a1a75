/** Runs fencepost on a cluster in network namespaces that lasts for one test. */
import { expect, onTestFinished } from 'vitest';
import type { AppReport } from '../../src/chaos/model/app-report.ts';
import type { RunReport } from '../../src/chaos/model/run-report.ts';
import { program } from './fencepost.ts';
import { nsContext, startNsCluster, type NsKind, type NsOptions } from './nscluster.ts';
import { withFaults } from './shipped-scenarios.ts';

export async function nsClusterForTest(kind: NsKind, options?: NsOptions) {
  const cluster = await startNsCluster(kind, options);
  onTestFinished(cluster.stop);
  const bare = (...args: string[]) => cluster.act('x', process.execPath, program, ...args);
  const fencepost = (...args: string[]) => bare(...args, ...nsContext);
  /** Uses no code of the product. */
  const isWhole = async () => {
    const { output } = await cluster.act('status');
    return (
      !/DOWN|CUT/.test(output) &&
      output.match(/master|leader/g)?.length === (kind === 'cluster' ? 3 : 1)
    );
  };
  /** Requires this exit code and, unless it is 7, a cluster that is whole at once. */
  const expectExit = async (exitCode: number, ...args: string[]) => {
    const { code, output } = await fencepost(...args);
    expect([code, await isWhole()], output).toEqual([exitCode, exitCode !== 7]);
    const report = JSON.parse(cluster.read('fencepost-runs/latest/run.json')) as Pick<
      RunReport,
      'cells' | 'cluster'
    > &
      Pick<AppReport, 'trials' | 'findings'>;
    return { ...report, output };
  };
  /** @returns the outcomes of the partitions */
  const partitionWallet = async (exitCode: number) => {
    await bare('run', 'init');
    cluster.edit('wallet.yaml', (text) => withFaults(text, 'partition'));
    const { cells, output } = await expectExit(
      exitCode,
      'run',
      'wallet.yaml',
      '--allow',
      'partition',
    );
    const partitioned = cells.filter(({ situation }) => situation?.fault === 'partition');
    for (const { main } of partitioned)
      expect(main, output).toMatchObject({
        problems: [],
        faults: [{ proven: true, isolation: {} }],
      });
    // The last cell stands for all orders.
    expect(partitioned.at(-1)?.outcome).toBe(exitCode === 0 ? 'passed' : 'failed');
    return partitioned.slice(0, -1).map(({ outcome }) => outcome);
  };
  return { ...cluster, bare, fencepost, isWhole, expectExit, partitionWallet };
}
