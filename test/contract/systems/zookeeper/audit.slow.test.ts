/** Passing and failing cases of each ZooKeeper audit check, against lab servers. */
import { randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest';
import { checksOf, findCheck } from '../../../helpers/audit-checks.ts';
import type { Lab } from '../../../../src/chaos/lab/lab.ts';
import { reservePorts } from '../../../../src/chaos/lab/ports.ts';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { makeAuthority, makeCertificate } from '../../../helpers/certificates.ts';
import { labSpec, useLab } from '../../../helpers/servers.ts';
import { until } from '../../../helpers/until.ts';
import {
  all,
  auditOf,
  judgementsOf,
  statesOf,
  testClaims,
  withThresholds,
  type Judgements,
  type ThresholdValues,
} from '../../release-gate/audit/stage.ts';
import { aclOf, openTarget, RawZooKeeper } from './zookeeper-seeder.ts';
import { startTestLab } from '../../../helpers/lab.ts';

const three = useLab({ system: 'zookeeper', members: 3, options: { forceSync: 'yes' } });
const silent = useLab({
  system: 'zookeeper',
  options: { '4lw': 'off', 'admin.enableServer': 'false' },
});

/** Request latency and fsync time depend on the machine, so tests that expect a pass allow any. */
const anyLatency: ThresholdValues = {
  Z06: { maxLatency: 100 },
  Z13: { maxSync: 600_000, minSamples: 0 },
};

async function judgements(
  url: string,
  leaseMs = 8000,
  thresholds: ThresholdValues = {},
): Promise<Judgements> {
  const limits = withThresholds({ leaseMs }, thresholds);
  return judgementsOf(await auditOf(openTarget(url), checksOf('zookeeper'), limits));
}

const contender = (): string => `_c_${randomUUID()}-lock-`;

describe('a misconfigured server', () => {
  const files = mkdtempSync(join(tmpdir(), 'fencepost-audit-'));
  let lab: Lab;
  let raw: RawZooKeeper;
  let waiter: RawZooKeeper;
  let app: RawZooKeeper;

  beforeAll(async () => {
    const { cert, key } = makeCertificate('zookeeper', makeAuthority('tests'), 'localhost');
    const store = join(files, 'store.pem');
    writeFileSync(store, key + cert);
    const [securePort] = await reservePorts(files);
    const options = {
      maxSessionTimeout: '60000',
      maxClientCnxns: '20',
      serverCnxnFactory: 'org.apache.zookeeper.server.NettyServerCnxnFactory',
      secureClientPort: String(securePort),
      'ssl.keyStore.location': store,
      'ssl.trustStore.location': store,
    };
    lab = await startTestLab(labSpec({ system: 'zookeeper', options }));
    raw = await RawZooKeeper.open(lab.target, { sessionTimeoutMs: 60_000 });
    waiter = await RawZooKeeper.open(lab.target, { sessionTimeoutMs: 8000 });
    const acl = aclOf('app:pw', 'world-reads');
    app = await RawZooKeeper.open(lab.target, { auth: 'app:pw', acl, sessionTimeoutMs: 8000 });
  });
  beforeEach(() => app.removeAll());
  afterAll(async () => {
    await Promise.all([raw, waiter, app].map((session) => session.close()));
    await lab.stop();
    rmSync(files, { recursive: true });
  });

  test('fails for its configuration and for persistent lock nodes', async () => {
    await raw.makePath('/locks/a');
    await raw.create(`/locks/a/${contender()}`, 'web-1', 'sequential');
    await raw.create('/some-lock', 'what');
    const bad = ['Z01', 'Z03', 'Z09', 'Z13', 'X03'];
    const found = await judgements(lab.target);
    expect(statesOf(found, [...bad, 'Z02'])).toEqual({
      ...all('fail', bad),
      Z02: 'not-applicable',
    });
  });

  test('fails a long session, an empty node, a sequence near overflow and a waiter without a watch', async () => {
    await raw.makePath('/locks/a');
    const first = await raw.create(`/locks/a/${contender()}2000000001`, '', 'ephemeral');
    await waiter.create(`/locks/a/${contender()}2000000002`, '', 'ephemeral');
    const bad = ['Z04', 'Z07', 'Z10', 'Z14'];
    expect(statesOf(await judgements(lab.target), bad)).toEqual(all('fail', bad));
    await waiter.watch(first);
    expect((await judgements(lab.target)).get('Z07')?.state).toBe('pass');
  });

  test('does not pass Z07 for a waiter whose watch cannot be seen', async () => {
    await raw.makePath('/locks/a');
    await raw.create(`/locks/a/${contender()}`, 'a', 'ephemeral-sequential');
    await raw.create(`/locks/a/${contender()}2000000002`, 'b', 'persistent');
    const report = await auditOf(openTarget(lab.target), [findCheck('Z07')], { leaseMs: 8000 });
    expect(report.results[0]?.judgement.state).toBe('unknown');
  });

  test('passes well-formed locks', async () => {
    await app.makePath('/locks/a');
    await app.create(`/locks/a/${contender()}`, '10.0.3.7', 'ephemeral-sequential');
    const good = [
      'Z03',
      'Z04',
      'Z05',
      'Z06',
      'Z08',
      'Z09',
      'Z10',
      'Z11',
      'Z12',
      'Z14',
      'X02',
      'X03',
    ];
    expect(statesOf(await judgements(lab.target, 8000, anyLatency), good)).toEqual(
      all('pass', good),
    );
  });

  test("reports an application's permissions from the ACLs of the lock parents", async () => {
    const rights = async (user: string) => {
      const how = { leaseMs: 8000 };
      const found = await auditOf(
        openTarget(lab.target),
        [findCheck('Z16')],
        how,
        stringToText(user),
      );
      return judgementsOf(found).get('Z16');
    };
    expect(await rights('app')).toMatchObject({ state: 'unknown' });
    await app.makePath('/locks/a');
    await app.create(`/locks/a/${contender()}`, '10.0.3.7', 'ephemeral-sequential');
    const may = 'take: app is allowed; renew: app is allowed; release: app is allowed';
    expect(await rights('app')).toMatchObject({ state: 'pass', found: may });
    expect(await rights('stranger')).toMatchObject({
      state: 'fail',
      found: expect.stringContaining(
        'release: stranger lacks permission for delete in /locks/a (its ACL gives stranger r)',
      ) as string,
    });
    await raw.makePath('/open/b');
    await raw.create(`/open/b/${contender()}`, '10.0.3.7', 'ephemeral-sequential');
    expect(await rights('app')).toMatchObject({
      state: 'fail',
      found: expect.stringContaining('destructive permissions: any client may delete') as string,
    });
  });

  test('fails a session timeout above the server maximum', async () => {
    const found = await judgements(lab.target, 120_000);
    expect(found.get('Z05')).toMatchObject({
      state: 'fail',
      found: 'a requested session timeout of 2m becomes 1m',
    });
  });

  test('fails a latency beyond a third of the lease', async () => {
    // The check requires at least one earlier request with nonzero latency.
    await until('a request took a while', async () => {
      await raw.setData('/zookeeper', '').catch(() => undefined);
      return (await judgements(lab.target, 0.001)).get('Z06')?.state === 'fail';
    });
  });

  test('fails an address that is near its connection limit', async () => {
    const many = await Promise.all(Array.from({ length: 14 }, () => RawZooKeeper.open(lab.target)));
    const found = await judgements(lab.target);
    await Promise.all(many.map((session) => session.close()));
    expect(found.get('Z12')).toMatchObject({ state: 'fail' });
  });

  test('fails a folder of more than ten thousand empty parents', async () => {
    await app.makePath('/locks');
    for (let thousand = 0; thousand < 11; thousand += 1) {
      await Promise.all(
        Array.from({ length: 1000 }, (_, one) => app.create(`/locks/${thousand}-${one}`, '')),
      );
    }
    await app.makePath('/locks/a');
    await app.create(`/locks/a/${contender()}`, '10.0.3.7', 'ephemeral-sequential');
    expect((await judgements(lab.target)).get('Z08')).toMatchObject({ state: 'fail' });
  });
});

test('a member with diagnostics disabled fails Z11, and dependent checks are unknown', async () => {
  const found = await judgements(silent.target);
  expect(found.get('Z11')?.state).toBe('fail');
  const hidden = ['Z05', 'Z06', 'Z12', 'Z13', 'Z15'];
  expect(statesOf(found, hidden)).toEqual(all('unknown', hidden));
});

describe('an ensemble of three', () => {
  test('a missing watch fails Z07 only if every member is queried', async () => {
    const [own = '', other = ''] = three.lab.servers.map(
      ({ port }) => `zk://127.0.0.1:${port}?admin=off`,
    );
    const [holder, waiter] = await Promise.all([RawZooKeeper.open(own), RawZooKeeper.open(own)]);
    onTestFinished(async () => {
      await Promise.all([holder.close(), waiter.close()]);
    });
    await holder.makePath('/locks/a');
    const first = await holder.create(`/locks/a/${contender()}`, 'a', 'ephemeral-sequential');
    await waiter.create(`/locks/a/${contender()}`, 'b', 'ephemeral-sequential');
    const stateAt = async (url: string) =>
      (await auditOf(openTarget(url), [findCheck('Z07')], { leaseMs: 8000 })).results[0]?.judgement
        .state;
    expect(await stateAt(three.target)).toBe('fail');
    await waiter.watch(first);
    expect([await stateAt(own), await stateAt(other)]).toEqual(['pass', 'unknown']);
  });

  test('passes while all serve, and fails when one is down', async () => {
    const found = await judgements(three.target, 8000, anyLatency);
    const good = ['Z01', 'Z02', 'Z13'];
    expect(statesOf(found, good)).toEqual(all('pass', good));
    expect(found.get('Z15')?.state).toBe('fail');
    const slowDisk = await judgements(three.target, 8000, { Z13: { maxSync: -1 } });
    expect(slowDisk.get('Z13')?.state).toBe('fail');
    const down = three.lab.servers.find(({ name }) => name === 'zookeeper-1');
    if (down === undefined) throw new Error('no such server');
    process.kill(down.pid, 'SIGKILL');
    await until(
      'its port is closed',
      async () => (await judgements(three.target)).get('Z02')?.state === 'fail',
    );
  });

  test('does not pass Z02 when only one member is queried', async () => {
    const one = `zk://127.0.0.1:${three.lab.servers[2]?.port ?? 0}?admin=off`;
    expect((await judgements(one)).get('Z02')?.state).not.toBe('pass');
  });
});

testClaims('zookeeper/audit');
