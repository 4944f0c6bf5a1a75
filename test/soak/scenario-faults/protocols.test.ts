/** The protocol contract on every topology except a single Redis, which test/contract covers. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest';
import type { LockClient, LockObserver } from '../../../src/chaos/protocol/protocol.ts';
import { stringToText } from '../../../src/base/domain/text.ts';
import type { WorkerProxy } from '../../../src/chaos/proxy/proxy.ts';
import { openServiceProxies } from '../../../src/scenario-run/workers/open-proxy.ts';
import { parseTarget, openProtocol } from '../../../src/systems/registry.ts';
import { describeProtocol } from '../../contract/chaos/protocol/protocol.contract.ts';
import { redisProtocol } from '../../contract/systems/redis/redis-protocols.ts';
import { describeConcurrently } from '../../helpers/concurrent-suites.ts';
import { useLab, usePatientLab } from '../../helpers/servers.ts';

describeConcurrently('etcd', () => {
  const lab = useLab({ system: 'etcd' });
  const shared = {
    lab,
    leaseMs: 2000,
    releaseIsSeenAs: 'released',
    silenceIsSeenAs: 'expired',
    endsWithinMs: 4500,
  } as const;

  describeProtocol({ ...shared, id: 'etcd-lease', repeatedAcquire: 'same-grant' });
  describeProtocol({ ...shared, id: 'etcd-single-key', repeatedAcquire: 'busy' });
});

describeConcurrently('ZooKeeper', () => {
  // The default maximum of 20 ticks is too short for some tests.
  const lab = useLab({ system: 'zookeeper', options: { maxSessionTimeout: '60000' } });
  const shared = {
    lab,
    leaseMs: 1000,
    releaseIsSeenAs: 'released',
    silenceIsSeenAs: 'expired',
    // A session expires on the first tick after its timeout. A lab tick is 500 ms.
    endsWithinMs: 2500,
  } as const;

  describeProtocol({ ...shared, id: 'zookeeper-sequential', repeatedAcquire: 'same-grant' });
  describeProtocol({ ...shared, id: 'zookeeper-plain-ephemeral', repeatedAcquire: 'busy' });
});

// Sentinel only finds the primary. A Cluster also routes each key, and sends WAIT to one node.
for (const [system, ids] of [
  ['redis-sentinel', ['redis-wait-fenced']],
  ['redis-cluster', ['redis-set-nx', 'redis-wait-fenced']],
] as const) {
  describeConcurrently(system, () => {
    const lab = usePatientLab(system);
    for (const id of ids) describeProtocol({ ...redisProtocol(id), lab, answeredBy: 'one-server' });
  });
}

describeConcurrently('Redis with replicas', () => {
  const lab = useLab({ system: 'redis', members: 3 });

  describeProtocol({ ...redisProtocol('redis-wait'), lab });

  describe.each(['redis-wait-fenced', 'redis-wait'])('protocol %s without its replicas', (id) => {
    const lock = `fp-test-${id}/expire-order`;
    const request = { lock, owner: stringToText('a'), leaseMs: 30_000, waitMs: 0 };
    let client: LockClient;
    let observer: LockObserver;
    let proxies: readonly WorkerProxy[];

    const signalReplicas = (name: 'SIGSTOP' | 'SIGCONT') => {
      const replicas = lab.lab.servers.filter((server) => server.name.startsWith('replica'));
      for (const { pid } of replicas) process.kill(pid, name);
    };

    beforeEach(async () => {
      const target = parseTarget(lab.target);
      const protocol = await openProtocol(id, target.kind);
      const opened = await openServiceProxies('A', target, protocol.wire);
      proxies = opened.proxies;
      const context = { requestTimeoutMs: 1000, clientName: 'fencepost-test', mutation: undefined };
      client = await protocol.connect({ ...context, target: parseTarget(opened.url) });
      observer = await protocol.observe({ ...context, target });
    });
    afterEach(async () => {
      signalReplicas('SIGCONT');
      await observer.cleanUp('fp-test-');
      await observer.close();
      await client.close();
      await Promise.all(proxies.map((proxy) => proxy.close()));
    });

    test('an acquire that no replica confirms fails, and leaves no lock', async () => {
      signalReplicas('SIGSTOP');
      const reply = await client.acquire(request);
      expect(reply).toMatchObject({
        outcome: 'fail',
        code: 'too-few-replicas',
        detail: '0 of 1 replicas confirmed within 500 ms; released',
      });
      expect(await observer.state(lock)).toEqual({ kind: 'absent' });
      signalReplicas('SIGCONT');
      expect(await client.acquire(request)).toMatchObject({ outcome: 'ok' });
    });

    test('a renewal that no replica confirms is unknown, and the lock stays held', async () => {
      const taken = await client.acquire(request);
      if (taken.outcome !== 'ok') throw new Error(`acquire: ${JSON.stringify(taken)}`);
      expect(await client.renew(lock, taken.grant, 60_000)).toMatchObject({ outcome: 'ok' });
      signalReplicas('SIGSTOP');
      expect(await client.renew(lock, taken.grant, 90_000)).toMatchObject({
        outcome: 'unknown',
        code: 'too-few-replicas-renewed',
      });
      expect(await observer.state(lock)).toMatchObject({ kind: 'held', owner: taken.grant.owner });
    });

    test('an unconfirmed acquire is unknown if the reply to its cleanup release is lost', async () => {
      signalReplicas('SIGSTOP');
      const lost = proxies[0]?.arm({ what: 'reply', action: 'release', nth: 1 });
      expect(await client.acquire(request)).toMatchObject({
        outcome: 'unknown',
        code: 'too-few-replicas-release-unknown',
      });
      expect(await lost?.hit).toBeDefined();
    });

    test('a grant recovered on a new connection also requires replica confirmation', async () => {
      expect(await client.acquire(request)).toMatchObject({ outcome: 'ok' });
      proxies[0]?.cut('to-worker');
      expect(await client.confirm(request)).toMatchObject({ outcome: 'unknown' });
      proxies[0]?.heal();
      expect(await client.confirm(request)).toMatchObject({ outcome: 'ok' });
      signalReplicas('SIGSTOP');
      const reply = await client.confirm(request);
      expect(reply).toMatchObject({ outcome: 'fail', code: 'too-few-replicas' });
      expect(await observer.state(lock)).toEqual({ kind: 'absent' });
    });
  });
});

// Redlock gives each server a third of the request timeout, which other suites could use up.
describe('Redlock', () => {
  const lab = useLab({ system: 'redlock' });
  const shared = {
    lab,
    leaseMs: 1000,
    repeatedAcquire: 'same-grant',
    silenceIsSeenAs: 'expired',
    afterNoAnswer: 'clean-up',
    endsWithinMs: 1050,
  } as const;

  describeProtocol({ ...shared, id: 'redlock-fenced', releaseIsSeenAs: 'released' });

  // A plain DEL leaves no trace.
  describeProtocol({ ...shared, id: 'redlock-plain', releaseIsSeenAs: 'removed-early' });
});
