import { Etcd3 } from 'etcd3';
import { describe, expect, it } from 'vitest';
import { allSavedText, expectExit } from '../../helpers/app-harness.ts';
import { mailerOn } from '../../e2e/app/topology-apps.ts';
import { useLab } from '../../helpers/servers.ts';

describe.each(['redis-sentinel', 'redis-cluster', 'redlock'])('%s', (system) => {
  it('fails a faulty ioredis program', async () => {
    const { findings } = await expectExit(
      1,
      mailerOn(system, 'no-key blind-release'),
      '--max-pairs',
      '4',
    );
    expect(findings.map(({ invariant }) => invariant).sort()).toEqual([
      'no-foreign-release',
      'one-mail',
    ]);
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

describe('etcd with users', () => {
  const server = useLab({ system: 'etcd' });

  it('passes the credentials of the target to the program', async () => {
    const etcd = new Etcd3({ hosts: server.target.replace('etcd://', '') });
    await etcd.role('root').create();
    await (await etcd.user('root').create('etcd-passphrase')).addRole('root');
    await etcd.auth.authEnable();
    etcd.close();
    const target = server.target.replace('//', '//root:etcd-passphrase@');
    const { out } = await expectExit(0, mailerOn('etcd'), '--target', target, '--max-pairs', '1');
    expect(allSavedText(out)).not.toContain('etcd-passphrase');
  });
});
