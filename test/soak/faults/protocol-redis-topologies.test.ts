/** Runs the Redis protocol contract on Sentinel and Cluster. */
import { usePatientLab } from '../../helpers/servers.ts';
import { describeProtocol } from '../../contract/chaos/protocol/protocol.contract.ts';
import { redisProtocol } from '../../contract/systems/redis/redis-protocols.ts';
import { catalog } from '../../helpers/chaos.ts';

for (const system of ['redis-sentinel', 'redis-cluster'] as const) {
  const lab = usePatientLab(system);
  for (const id of catalog.protocolIds(system)) {
    describeProtocol({ ...redisProtocol(id), lab, answeredBy: 'one-server' });
  }
}
