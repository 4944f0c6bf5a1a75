/** A sample of the bundled scenarios. The soak group `scenarios` runs all of them. */
import { describeScenarios } from '../helpers/shipped-scenarios.ts';

describeScenarios({
  redis: ['check-then-write', 'paid-order-not-closed'],
  sql: ['reply-lost'],
  none: ['stock-released-once'],
  zookeeper: ['reconnect-within-session'],
});
