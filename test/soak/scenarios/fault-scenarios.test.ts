/** The bundled fault scenarios that test/e2e does not run. */
import { describeFaultScenarios } from '../../helpers/shipped-scenarios.ts';

describeFaultScenarios([
  ['clock-set-back', 'redis', /A CLOCK-JUMP by 1h way back +wall clock off by/],
  ['requests-cut', 'etcd', /A CUT .*to-server: 0 bytes forwarded, [1-9]\d* dropped/],
  ['renewals-late', 'redis', /A DELAY by 4000ms way to-server +to-server: [1-9]\d* bytes delayed/],
  ['reply-lost', 'zookeeper', /A acquires +outcome unknown[^]*A confirms +ok/],
  [
    'pool-exhausted',
    'etcd',
    /A EXHAUST-POOL +the worker started [1-9]\d* requests .* sent 0 bytes/,
  ],
  [
    'retry-herd',
    'redis',
    /A RETRY-HERD .*12 clients: [1-9]\d* attempts refused and [1-9]\d* granted/,
  ],
  [
    'half-open',
    'zookeeper',
    /A HALF-OPEN +[1-9] of [1-9] connections are open only on the worker's side/,
  ],
  ['connections-killed', 'redis', /A KILL-CONNECTIONS +1 connections .* before, 0 of them after/],
  ['primary-crashes', 'redis-cluster', /A CRASH-PRIMARY/],
  ['record-removed', 'redis', /A REMOVE-RECORD +DEL answered 1 with \d+ ms left/],
  ['key-evicted', 'redis', /A EVICT +1 keys evicted, 0 expired/],
  ['server-clock-forward', 'redis', /A SERVER-CLOCK-JUMP .*TIME advanced by 6\d{4} ms/],
  ['redlock-clock-forward', 'redlock', /A SERVER-CLOCK-JUMP .*server 3 +TIME advanced by/],
  ['leader-changed', 'etcd', /A CHANGE-LEADER +the leader changed from etcd-\d to etcd-\d/],
]);
