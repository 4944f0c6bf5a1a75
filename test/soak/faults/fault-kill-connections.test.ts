import { redisFenced } from '../../../src/systems/redis/protocols/fenced.ts';
import { useLab } from '../../helpers/servers.ts';
import { describeKillConnections } from '../../contract/scenario-run/faults/kill-connections.ts';

for (const system of ['redis', 'redis-cluster'] as const) {
  describeKillConnections(useLab({ system }), redisFenced);
}
