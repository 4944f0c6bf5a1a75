import { removingRecord } from '../../../src/scenario-run/faults/remove-record.ts';
import { revokingLease } from '../../../src/systems/etcd/faults/revoke-lease.ts';
import { etcdLease } from '../../../src/systems/etcd/protocols/lease.ts';
import { etcdSingleKey } from '../../../src/systems/etcd/protocols/single-key.ts';
import { useLab } from '../../helpers/servers.ts';
import { describeIntervention } from '../../contract/scenario-run/faults/interventions.ts';
import { describeWorkerFaults } from '../../contract/scenario-run/faults/worker-faults.ts';

const lab = useLab({ system: 'etcd' });

describeWorkerFaults(lab, etcdLease, false);
for (const protocol of [etcdLease, etcdSingleKey]) {
  describeIntervention(lab, protocol, removingRecord, revokingLease);
  describeIntervention(lab, protocol, revokingLease, removingRecord);
}
