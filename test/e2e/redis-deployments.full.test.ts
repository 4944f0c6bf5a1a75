/** Redis as it is deployed where replicas take over; test/soak has the other topologies. */
import { describeDeployments } from '../helpers/redis-deployments.ts';

describeDeployments([
  { system: 'redis-sentinel', members: 6, readOnly: 'lists' },
  { system: 'redis-cluster', members: 6, readOnly: 'refused' },
]);
