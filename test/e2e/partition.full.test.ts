/** One real partition. The soak group `partitions` has the other systems. */
import { expect, test } from 'vitest';
import { nsClusterForTest } from '../helpers/nscluster-runs.ts';

const isRoot = process.getuid?.() === 0;

test.runIf(isRoot)(
  'as root: the wallet loses an update on Sentinel, in spite of min-replicas-to-write',
  async () => {
    const { partitionWallet } = await nsClusterForTest('sentinel', {
      redisConfig: 'min-replicas-to-write 1',
    });
    expect(await partitionWallet(1)).toEqual([
      'passed',
      'failed',
      'passed',
      'passed',
      'failed',
      'failed',
    ]);
  },
  600_000,
);
