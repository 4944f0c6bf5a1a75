/**
 * One bundled scenario per invariant and policy type, each on the cheapest suitable topology.
 * test/soak runs all scenarios.
 */
import { describeScenarios } from '../helpers/shipped-scenarios.ts';

describeScenarios({
  redis: [
    'acquire-abandoned',
    'batch-half-done',
    'check-then-write',
    'deadline-from-send',
    'full-server-refuses',
    'lost-update-refused',
    'outbox-relay',
    'paid-order-not-closed',
    'renewal-after-end',
    'restored-from-snapshot',
    'retry-jitter',
    'service-down-refused',
    'task-taken-over',
    'too-late-to-begin',
    'written-twice',
  ],
  sql: ['reply-lost'],
  none: ['stock-released-once'],
  redlock: ['redlock-minority-renewal'],
  'redis-cluster': ['failover-clean', 'primary-lost-unreplicated', 'slot-migrates'],
  etcd: ['served-in-order', 'waiter-stopped'],
  zookeeper: ['reconnect-within-session'],
});
