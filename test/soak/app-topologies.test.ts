import { describe, expect, it } from 'vitest';
import { expectExit } from '../e2e/app/harness.ts';
import { mailerOn } from '../e2e/app/topology-apps.ts';

describe.each(['redis-sentinel', 'redis-cluster', 'redlock'])('%s', (system) => {
  it('fails a faulty ioredis program', async () => {
    const { findings } = await expectExit(1, mailerOn(system, 'no-key blind-release'));
    expect(findings.map(({ invariant }) => invariant)).toEqual(['one-mail', 'no-foreign-release']);
  });

  it('passes the fixed program', async () => {
    const { points } = await expectExit(0, mailerOn(system, 'renew'), '--max-pairs', '3');
    expect(points.map(({ lockEffect }) => lockEffect ?? 'mail')).toEqual([
      'renew',
      'mail',
      'release',
    ]);
  });
});

it.each(['etcd', 'zookeeper'])(
  'passes a correct program on three members of %s',
  async (system) => {
    await expectExit(0, mailerOn(system, '', { members: 3 }), '--max-pairs', '2');
  },
);
