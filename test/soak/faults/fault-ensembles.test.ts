import { createChangeLeader, changeLeader } from '../../../src/chaos/server-faults/change-leader.ts';
import { createLoseQuorum, loseQuorum } from '../../../src/scenario-run/faults/lose-quorum.ts';
import { etcdLease } from '../../../src/systems/etcd/protocols/lease.ts';
import type { LockProtocol } from '../../../src/chaos/protocol/protocol.ts';
import { zooKeeperSequential } from '../../../src/systems/zookeeper/protocols/sequential.ts';
import { useLab, type LabHandle } from '../../helpers/servers.ts';
import { describeServerFault } from '../../contract/scenario-run/faults/server-faults.ts';

const impatientMs = 1000;
const nothing = (): Promise<void> => Promise.resolve();

function describeEnsemble(lab: LabHandle, protocol: LockProtocol, withMutants: boolean): void {
  describeServerFault(lab, protocol, {
    fault: changeLeader,
    mutants: withMutants
      ? { 'does nothing': createChangeLeader({ end: nothing, bringBack: nothing }, impatientMs) }
      : {},
  });
  describeServerFault(lab, protocol, {
    fault: loseQuorum,
    options: { for: '300ms' },
    mutants: withMutants
      ? { 'does nothing': createLoseQuorum({ end: nothing, bringBack: nothing }, impatientMs) }
      : {},
  });
}

describeEnsemble(useLab({ system: 'etcd', members: 3 }), etcdLease, true);
describeEnsemble(useLab({ system: 'zookeeper', members: 3 }), zooKeeperSequential, false);
