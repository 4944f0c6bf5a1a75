/** A correct program passes one trial of each fault of `test`, with evidence that the fault took effect. */
import { join } from 'node:path';
import { expect, test } from 'vitest';
import type { AppFaultName } from '../../../src/chaos/model/app-faults.ts';
import type { AppReport } from '../../../src/chaos/model/app-report.ts';
import { readRecords, saveRecords } from '../../helpers/known-verdicts.ts';
import { appFile } from '../../helpers/live-runs.ts';
import { nsClusterForTest } from '../../helpers/nscluster-runs.ts';
import { expectExit, mailer, fixture } from '../../helpers/app-harness.ts';
import { mailerOn } from './topology-apps.ts';
import { appFaultNames } from '../../../src/chaos/fault-table/table.ts';

const onSentinel = ['crash-primary', 'freeze-primary', 'failover'];
const onRedlock = ['lose-server', 'lose-vote'];
const notOnRedis = ['waiter', 'change-leader', 'partition', ...onSentinel, ...onRedlock];

/** The faults of a row share their servers and baselines. */
const programs: readonly (readonly [readonly AppFaultName[], object | string])[] = [
  [appFaultNames.filter((name) => !notOnRedis.includes(name)), mailer('')],
  [['waiter'], fixture('waiter.yaml')],
  [onSentinel, mailerOn('redis-sentinel')],
  [onRedlock, mailerOn('redlock')],
  [['change-leader'], mailerOn('etcd')],
];

const oneTrialOf = (fault: string) => ['--fault', fault, '--max-points', '1', '--max-pairs', '0'];

function expectProven({ trials }: Pick<AppReport, 'trials'>, fault: AppFaultName) {
  const trial = trials.find((one) => one.fault === fault);
  expect(trial?.outcome, fault).toBe('passed');
  expect(new Set(trial?.evidence.map(({ holds }) => holds))).toEqual(new Set([true]));
}

/** WRITE_FIXTURES=1 saves the trials for the unit tests of the verdict. */
function save([first = '']: readonly string[], runFolder: string) {
  if (process.env.WRITE_FIXTURES === '1') saveRecords(`faults/${first}`, readRecords(runFolder));
}

test.each(programs)('proves %j', async (faults, program) => {
  const report = await expectExit(0, program, ...oneTrialOf(faults.join()));
  for (const fault of faults) expectProven(report, fault);
  save(faults, join(report.out, 'latest'));
});

test.runIf(process.getuid?.() === 0)('as root: partition is proven', async () => {
  const cluster = await nsClusterForTest('etcd');
  const args = [appFile(cluster.folder, mailerOn('etcd')), ...oneTrialOf('partition')];
  expectProven(await cluster.expectExit(0, 'test', ...args, '--allow', 'partition'), 'partition');
  save(['partition'], join(cluster.folder, 'fencepost-runs/latest'));
});
