/** Replicated Redis and Redlock deployments. test/e2e covers Sentinel and Cluster. */
import { describeDeployments } from '../../helpers/redis-deployments.ts';

describeDeployments([
  { system: 'redis', members: 3, readOnly: 'lists' },
  { system: 'redlock', members: 5, readOnly: 'lists' },
]);
