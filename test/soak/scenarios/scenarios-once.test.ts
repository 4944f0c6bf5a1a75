/**
 * Runs one built-in scenario for each invariant and policy type, those with a SQL lock or no lock,
 * and paused-holder-resumes on every Redis topology. scenarios.test.ts covers the rest.
 */
import { describeScenarios } from '../../helpers/shipped-scenarios.ts';

describeScenarios({
  redis: [
    'acquire-abandoned',
    'deadline-from-send',
    'full-server-refuses',
    'lost-update-refused',
    'renewal-after-end',
    'restored-from-snapshot',
    'retry-jitter',
    'service-down-refused',
    'task-taken-over',
    'too-late-to-begin',
    'written-twice',
  ],
  etcd: ['waiter-stopped'],
  sql: ['paused-holder-resumes', 'requests-cut', 'check-then-delete'],
  'redis-sentinel': ['paused-holder-resumes'],
  'redis-cluster/redis-wait-fenced': ['paused-holder-resumes'],
  'redis-wait-fenced': ['paused-holder-resumes'],
  redlock: ['paused-holder-resumes', 'redlock-minority-renewal'],
  'redis-cluster': ['failover-clean', 'primary-lost-unreplicated', 'slot-migrates'],
  none: ['paused-holder-resumes', 'batch-half-done'],
});
