/** Correct programs of every shape and lock system must pass every fault on an instance. */
import { describe, expect, it } from 'vitest';
import { example, expectExit, fixture, mailer } from '../../helpers/app-harness.ts';
import { mailerOn } from '../../e2e/app/topology-apps.ts';
import { fewTrials } from '../size.ts';

const job = (system: string, file: string, ...args: string[]) =>
  mailer('', {
    app: { command: [process.execPath, fixture(file), ...args], timeout: '10s' },
    lock: { system },
  });
const service = { mode: 'service', timeout: '5s' };

describe.each(
  Object.entries({
    'a service that loops': mailer('loop', { app: service }),
    'a leader': mailer('leader timers', { app: service }),
    'the etcd gateway': job('etcd', 'etcd-gateway.js'),
    'a ZooKeeper queue': job('zookeeper', 'zookeeper-queue.js'),
    'Redlock on several servers': mailerOn('redlock', '', {}, { LEASE_MS: 3000 }),
    'Redis Cluster': mailerOn('redis-cluster', '', {}, { LEASE_MS: 3000 }),
    'the refund job': example('refund-job/fixed'),
  }),
)('%s', (_, spec) => {
  it('passes', async () => {
    const faults = 'overlap,error,stop,pause,crash,lose-reply,cut';
    await expectExit(0, spec, '--fault', faults, ...fewTrials);
  });
});

it('finds a ZooKeeper client that queues behind its own lost node', async () => {
  const spec = job('zookeeper', 'zookeeper-queue.js', 'retry');
  const { findings } = await expectExit(1, spec, '--fault', 'lose-reply', '--fail-fast');
  expect(findings).toMatchObject([
    { invariant: 'no-deadlock', cause: { code: 'waits-for-itself' } },
    { invariant: 'lock-expires', confirmed: true },
  ]);
});
