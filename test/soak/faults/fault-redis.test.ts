import { removingRecord } from '../../../src/scenario-run/faults/remove-record.ts';
import { redisFenced } from '../../../src/systems/redis/protocols/fenced.ts';
import { redisSetNx } from '../../../src/systems/redis/protocols/set-nx.ts';
import { useLab } from '../../helpers/servers.ts';
import { describeIntervention } from '../../contract/scenario-run/faults/interventions.ts';
import { describeWorkerFaults } from '../../contract/scenario-run/faults/worker-faults.ts';

const lab = useLab({ system: 'redis' });

describeWorkerFaults(lab, redisFenced, true);
describeIntervention(lab, redisFenced, removingRecord);
describeIntervention(lab, redisSetNx, removingRecord);
