/** The Redis protocols where replicas take over, and where keys are spread over slots. */
import { usePatientLab } from '../../../helpers/servers.ts';
import { describeProtocol } from '../../chaos/protocol/protocol.contract.ts';
import { redisProtocol } from './redis-protocols.ts';
import { catalog } from '../../../helpers/chaos.ts';

for (const system of ['redis-sentinel', 'redis-cluster'] as const) {
  const lab = usePatientLab(system);
  for (const id of catalog.protocolIds(system)) {
    describeProtocol({ ...redisProtocol(id), lab, answeredBy: 'one-server' });
  }
}
