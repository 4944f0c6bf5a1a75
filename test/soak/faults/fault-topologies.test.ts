/** Fault contracts on Sentinel, Cluster and Redlock. test/contract/scenario-run/faults covers the rest. */
import { crashPrimary } from '../../../src/systems/redis/faults/crash-primary.ts';
import { evict } from '../../../src/systems/redis/faults/evict.ts';
import { failover } from '../../../src/systems/redis/faults/failover.ts';
import { fillMemory } from '../../../src/systems/redis/faults/fill-memory.ts';
import { keepDataFault } from '../../../src/systems/redis/faults/keep-data.ts';
import { pauseWrites } from '../../../src/systems/redis/faults/pause-writes.ts';
import { removingRecord } from '../../../src/scenario-run/faults/remove-record.ts';
import { serverClockJump } from '../../../src/systems/redis/faults/server-clock-jump.ts';
import { startLabWithMovableClocks } from '../../helpers/lab.ts';
import { restartEmpty } from '../../../src/systems/redis/faults/restart-empty.ts';
import { restartOlder } from '../../../src/systems/redis/faults/restart-older.ts';
import { redisFenced } from '../../../src/systems/redis/protocols/fenced.ts';
import { redlockFenced } from '../../../src/systems/redis/protocols/redlock.ts';
import { describeIntervention } from '../../contract/scenario-run/faults/interventions.ts';
import { describeKillConnections } from '../../contract/scenario-run/faults/kill-connections.ts';
import { describeLostPrimary } from '../../contract/scenario-run/faults/replication.ts';
import {
  describeServerFault,
  type ServerFaultFacts,
} from '../../contract/scenario-run/faults/server-faults.ts';
import { describeWorkerFaults } from '../../contract/scenario-run/faults/worker-faults.ts';
import { useLab, type LabHandle } from '../../helpers/servers.ts';

const none = { mutants: {} };

function describeServerFaults(
  lab: LabHandle,
  faults: readonly Omit<ServerFaultFacts, 'mutants'>[],
): void {
  const protocol = lab.system === 'redlock' ? redlockFenced : redisFenced;
  for (const facts of faults) describeServerFault(lab, protocol, { ...facts, ...none });
}

for (const system of ['redis-sentinel', 'redis-cluster'] as const) {
  const lab = useLab({ system });
  describeWorkerFaults(lab, redisFenced, false);
  describeIntervention(lab, redisFenced, removingRecord);
  if (system === 'redis-sentinel') describeKillConnections(lab, redisFenced);
  describeServerFaults(lab, [
    { fault: pauseWrites, options: { for: '600ms' } },
    { fault: fillMemory },
    { fault: evict },
    { fault: restartEmpty },
    { fault: keepDataFault, minEvidence: 1 },
    { fault: restartOlder, options: { from: 'snapshot' }, before: keepDataFault },
    ...(system === 'redis-sentinel' ? [{ fault: failover }, { fault: crashPrimary }] : []),
  ]);
  describeLostPrimary(useLab({ system }));
}

const redlock = useLab({ system: 'redlock' });
describeWorkerFaults(redlock, redlockFenced, false);
describeKillConnections(redlock, redlockFenced);
describeServerFaults(redlock, [
  { fault: pauseWrites, options: { for: '600ms', server: 1 } },
  { fault: restartEmpty, options: { server: 1 } },
]);
describeServerFaults(useLab({ system: 'redlock' }, startLabWithMovableClocks), [
  { fault: serverClockJump, options: { by: '1m', server: 1 } },
]);
