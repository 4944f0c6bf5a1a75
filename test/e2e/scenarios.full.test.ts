/**
 * Shipped scenarios, each once on the cheapest servers that show it: for every invariant and every
 * kind of policy one. test/soak has all of them.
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
