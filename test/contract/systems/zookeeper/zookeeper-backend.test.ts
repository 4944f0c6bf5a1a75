/**
 * The backend contract for each ZooKeeper release procedure: names with a GUID and plain sequence
 * numbers. Nodes are world-readable and writable by one user.
 */
import { parseText } from '../../../../src/base/domain/text.ts';
import { useLab } from '../../../helpers/servers.ts';
import { describeBackend } from '../../locks/backend/backend.contract.ts';
import { aclOf, openTarget, queueSeeder } from './zookeeper-seeder.ts';

// The default maximum session timeout is 20 ticks.
const lab = useLab({ system: 'zookeeper', options: { maxSessionTimeout: '60000' } });
const as = (user: string): string => lab.target.replace('zk://', `zk://${user}:pw@`);

for (const names of ['guid', 'plain'] as const) {
  describeBackend(`ZooKeeper, ${names === 'guid' ? 'names with a GUID' : 'plain numbers'},`, {
    facts: {
      names: 'printable-text',
      holderIs: 'owner-value',
      lease: 'session',
      whenFree: 'free',
      hold: 'refused',
      history: 'present-holder',
      fence: 'every-grant',
      readOnlyAccount: 'refused',
    },
    open: () => openTarget(as('app')),
    openAt: (port) => openTarget(`zk://127.0.0.1:${port}?admin=off`),
    openReadOnly: () => openTarget(as('reader')),
    seed: () =>
      queueSeeder(lab.target, names, { auth: 'app:pw', acl: aclOf('app:pw', 'world-reads') }),
    pattern: (beginning) => parseText(`/contract/${names}/${beginning}*`),
  });
}
