/** Redis deployments with failover. test/soak covers the other topologies. */
import { describeDeployments } from '../../helpers/redis-deployments.ts';

describeDeployments([
  { system: 'redis-sentinel', members: 6, readOnly: 'lists' },
  { system: 'redis-cluster', members: 6, readOnly: 'refused' },
]);
