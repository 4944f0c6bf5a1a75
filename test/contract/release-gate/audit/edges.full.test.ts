/** Audit check states that lab servers reach only with overrides, a profile or extra setup. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Etcd3 } from 'etcd3';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { findCheck } from '../../../helpers/audit-checks.ts';
import { versionNumber, type LockGroup } from '../../../../src/locks/model/audit/profile.ts';
import type { Endpoint } from '../../../../src/base/domain/target.ts';
import { stringToText } from '../../../../src/base/domain/text.ts';
import { soundGroup } from '../../../helpers/audit-facts.ts';
import { makeAuthority, makeCertificate } from '../../../helpers/certificates.ts';
import { useLab } from '../../../helpers/servers.ts';
import {
  all,
  auditOf,
  judgementsOf,
  statesOf,
  testClaims,
  withThresholds,
  type AuditLimits,
  type ThresholdValues,
} from './stage.ts';
import {
  enableUsers,
  grantLease,
  openTarget as openEtcd,
  rawEtcd,
} from '../../systems/etcd/etcd-seeder.ts';
import { openTarget as openRedis, rawRedis } from '../../systems/redis/redis-seeder.ts';
import { parseTarget } from '../../../../src/systems/registry.ts';

const redis = useLab({ system: 'redis' });
const three = useLab({ system: 'etcd', members: 3 });
const other = useLab({ system: 'etcd' });
const usual: AuditLimits = { leaseMs: 10_000 };

type States = Readonly<Record<string, string | undefined>>;

async function states(ids: readonly string[], url: string, limits = usual): Promise<States> {
  const opening = url.startsWith('etcd') ? openEtcd(url) : openRedis(url);
  return statesOf(judgementsOf(await auditOf(opening, ids.map(findCheck), limits)), ids);
}

describe('threshold overrides', () => {
  test('set the limits for version, election rate and disk latency', async () => {
    const generous: ThresholdValues = {
      R21: { oldest: versionNumber('5.0') },
      E03: { maxChangesPerHour: 1000 },
      E04: { maxFsync: 60_000, maxCommit: 60_000, minSamples: 1 },
      E14: { oldest: versionNumber('3.0') },
    };
    const strict: ThresholdValues = {
      R21: { oldest: versionNumber('99.0') },
      E03: { maxChangesPerHour: 0.001 },
      E04: { maxFsync: 0.001, maxCommit: 0.001, minSamples: 1 },
      // The idle lab has no lag, so only a negative limit fails.
      E13: { maxBehind: -1 },
      E14: { oldest: versionNumber('99.0') },
    };
    for (const [state, values] of [
      ['pass', generous],
      ['fail', strict],
    ] as const) {
      const ids = Object.keys(values).filter((id) => id.startsWith('E'));
      expect(await states(ids, three.target, withThresholds(usual, values))).toEqual(
        all(state, ids),
      );
      expect(await states(['R21'], redis.target, withThresholds(usual, values))).toEqual({
        R21: state,
      });
    }
  });
});

describe('profile declarations', () => {
  const undeclared: LockGroup = { ...soundGroup, checkedBy: undefined };

  test('about fencing determine X01 and E16 for real locks', async () => {
    const raw = rawRedis(redis.target);
    await raw.set('a:lock', '8f14e45fceea167a5a36dedd4bea2543', 'PX', 60_000);
    raw.disconnect();
    const etcd = rawEtcd(three.target);
    const lease = await grantLease(etcd, 60);
    await etcd.kv.put({ key: Buffer.from('/locks/a/1'), value: Buffer.from('host-1'), lease });
    etcd.close();
    for (const [id, url] of [
      ['X01', redis.target],
      ['E16', three.target],
    ] as const) {
      const declared = (group: LockGroup) => states([id], url, { ...usual, groups: [group] });
      expect(await states([id], url)).toEqual({ [id]: 'unknown' });
      // The plain Redis lock has no counter, whereas every etcd key has a revision.
      expect(await declared(soundGroup)).toEqual({ [id]: id === 'X01' ? 'fail' : 'pass' });
      expect(await declared({ ...soundGroup, fenceSource: 'sql-column' })).toEqual({
        [id]: 'pass',
      });
      expect(await declared(undeclared)).toEqual({ [id]: 'fail' });
    }
  });
});

test('detects members of two clusters in one target', async () => {
  const second = rawEtcd(other.target);
  await grantLease(second, 60);
  second.close();
  const [first = ''] = three.target.split(',');
  const mixed = `${first},${other.target.replace('etcd://', '')}`;
  const apart = ['E02', 'E10'];
  expect(await states(apart, mixed)).toEqual(all('fail', apart));
});

describe('an application account', () => {
  const rights = async (user: string) => {
    const opening = openRedis(redis.target);
    const found = await auditOf(opening, [findCheck('R23')], usual, stringToText(user));
    return judgementsOf(found).get('R23');
  };

  test('must be able to release the locks it can acquire, and must lack dangerous commands', async () => {
    const raw = rawRedis(redis.target);
    await raw.flushall();
    const user = (name: string, ...rules: readonly string[]) =>
      raw.call('ACL', 'SETUSER', name, 'on', 'nopass', '&*', ...rules);
    await user('own', '~own:*', '+@all', '-@dangerous');
    await user('taker', '~own:*', '+set', '+get');
    await user('wide', '~*', '+@all');
    expect(await rights('own')).toMatchObject({
      state: 'unknown',
      reason: 'no lock exists on which to test the permissions of own',
    });
    for (const name of ['own:lock', 'other:lock']) {
      await raw.set(name, '8f14e45fceea167a5a36dedd4bea2543', 'PX', 60_000);
    }
    raw.disconnect();
    const may = 'take: own is allowed; renew: own is allowed; release: own is allowed';
    expect(await rights('own')).toMatchObject({ state: 'pass', found: may });
    const partly = /^take: taker is allowed; renew: taker lacks permission for PEXPIRE own:lock/;
    expect(await rights('taker')).toMatchObject({
      state: 'fail',
      found: expect.stringMatching(partly) as string,
    });
    expect(await rights('wide')).toMatchObject({
      state: 'fail',
      found: expect.stringMatching(
        /; destructive permissions: wide can run FLUSHALL, KEYS, CONFIG, DEBUG$/,
      ) as string,
    });
    expect(await rights('nobody')).toMatchObject({
      state: 'unknown',
      reason: 'there is no user nobody',
    });
  });
});

describe('TLS and users', () => {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-audit-tls-'));
  const file = (name: string): string => join(folder, name);
  const ca = makeAuthority('ca');
  // Must run before the lab's hook, because the server reads the files at startup.
  beforeAll(() => {
    for (const { name, cert, key } of [ca, makeCertificate('server', ca, 'localhost')]) {
      writeFileSync(file(`${name}.pem`), cert);
      writeFileSync(file(`${name}.key`), key);
    }
  });
  const lab = useLab({
    system: 'etcd',
    options: { 'cert-file': file('server.pem'), 'key-file': file('server.key') },
  });
  afterAll(() => {
    rmSync(folder, { recursive: true, force: true });
  });

  test('pass E11 together, but TLS alone fails', async () => {
    const url = `${lab.target}?ca=${file('ca.pem')}`;
    expect(await states(['E11'], url)).toEqual({ E11: 'fail' });
    const [{ host, port }] = parseTarget(lab.target).endpoints as [Endpoint];
    const raw = new Etcd3({
      hosts: `https://${host}:${port}`,
      credentials: { rootCertificate: Buffer.from(ca.cert) },
    });
    await enableUsers(raw, 'pw');
    raw.close();
    const signedIn = url.replace('etcds://', 'etcds://root:pw@');
    expect(await states(['E11'], signedIn)).toEqual({ E11: 'pass' });
  });
});

testClaims('audit-edges');
