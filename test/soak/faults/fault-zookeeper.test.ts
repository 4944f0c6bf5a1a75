import { expiringSession } from '../../../src/systems/zookeeper/faults/expire-session.ts';
import { removingRecord } from '../../../src/scenario-run/faults/remove-record.ts';
import { zooKeeperPlainEphemeral } from '../../../src/systems/zookeeper/protocols/plain-ephemeral.ts';
import { zooKeeperSequential } from '../../../src/systems/zookeeper/protocols/sequential.ts';
import { useLab } from '../../helpers/servers.ts';
import { describeIntervention } from '../../contract/scenario-run/faults/interventions.ts';
import { describeWorkerFaults } from '../../contract/scenario-run/faults/worker-faults.ts';

const lab = useLab({ system: 'zookeeper' });

describeWorkerFaults(lab, zooKeeperSequential, false);
for (const protocol of [zooKeeperSequential, zooKeeperPlainEphemeral]) {
  describeIntervention(lab, protocol, removingRecord, expiringSession);
  describeIntervention(lab, protocol, expiringSession, removingRecord);
}
