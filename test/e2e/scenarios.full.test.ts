/** A sample of the bundled scenarios. test/soak runs all of them. */
import { describeScenarios } from '../helpers/shipped-scenarios.ts';

describeScenarios({
  redis: ['batch-half-done', 'check-then-write', 'outbox-relay', 'paid-order-not-closed'],
  sql: ['reply-lost'],
  none: ['stock-released-once'],
  etcd: ['served-in-order'],
  zookeeper: ['reconnect-within-session'],
});
