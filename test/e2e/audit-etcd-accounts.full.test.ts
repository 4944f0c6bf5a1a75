/** Audits of etcd by users who authenticate with a certificate, and by roles limited to a prefix. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Etcd3 } from 'etcd3';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { addUser, enableUsers, grantLease, hex } from '../contract/systems/etcd/etcd-seeder.ts';
import { makeAuthority, makeCertificate } from '../helpers/certificates.ts';
import { fencepost } from '../helpers/fencepost.ts';
import { useLab } from '../helpers/servers.ts';

const folder = mkdtempSync(join(tmpdir(), 'fencepost-etcd-accounts-'));
const file = (name: string): string => join(folder, name);
const ca = makeAuthority('ca');
const root = makeCertificate('root', ca, 'etcd.test');
const others = ['app', 'reader'].map((name) => makeCertificate(name, ca, 'client.test'));
for (const { name, cert, key } of [ca, root, ...others]) {
  writeFileSync(file(`${name}.pem`), cert);
  writeFileSync(file(`${name}.key`), key);
}
const etcd = useLab({
  system: 'etcd',
  options: {
    'cert-file': file('root.pem'),
    'key-file': file('root.key'),
    'trusted-ca-file': file('ca.pem'),
    'client-cert-auth': 'true',
  },
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

async function auditAs(user: string): Promise<Record<string, unknown>> {
  const target = `${etcd.target}?ca=${file('ca.pem')}&cert=${file(`${user}.pem`)}&key=${file(`${user}.key`)}`;
  const { stdout } = await fencepost(['audit', '--target', target, '-o', 'json']);
  const { checks } = JSON.parse(stdout) as { checks: { id: string }[] };
  return Object.fromEntries(checks.map((check) => [check.id, check]));
}

const [pass, fail] = [{ state: 'pass' }, { state: 'fail' }];

test('a certificate does not imply that authentication is enabled', async () => {
  expect(await auditAs('root')).toMatchObject({ E11: { state: 'unknown' }, X03: fail });
});

describe('with authentication enabled', () => {
  beforeAll(async () => {
    const admin = new Etcd3({
      hosts: etcd.target.replace('etcds', 'https'),
      credentials: {
        rootCertificate: Buffer.from(ca.cert),
        certChain: Buffer.from(root.cert),
        privateKey: Buffer.from(root.key),
      },
      grpcOptions: { 'grpc.ssl_target_name_override': 'etcd.test' },
    });
    const range = (permType: 'Read' | 'Readwrite', from: string, end: string) => ({
      permType,
      key: Buffer.from(from),
      range_end: Buffer.from(end),
    });
    await addUser(admin, { name: 'app', password: 'pw' }, range('Readwrite', '/locks/', '/locks0'));
    await addUser(admin, { name: 'wide', password: 'pw' }, range('Readwrite', '\0', '\0'));
    await addUser(admin, { name: 'reader', password: 'pw' }, range('Read', '/locks/', '/locks0'));
    await admin.auth.roleGrantPermission({
      name: 'app',
      perm: range('Read', '/locks/a', '/locks/b'),
    });
    await admin.auth.roleGrantPermission({
      name: 'reader',
      perm: range('Read', '/mutex/a', '/mutex/z'),
    });
    const lease = await grantLease(admin, 300);
    await admin.kv.put({ key: Buffer.from(`/locks/a/${hex(lease)}`), lease });
    await admin.kv.put({ key: Buffer.from(`/mutex/b/${hex(lease)}`) });
    await enableUsers(admin, 'pw');
    admin.close();
  });

  test('the common name is the account', async () => {
    expect(await auditAs('root')).toMatchObject({ E11: pass, E12: fail, X03: fail });
  });

  test('a prefix role is audited on its range, and overlapping grants count a lock once', async () => {
    const found = expect.stringMatching(/^1 .*\/locks\/\*/) as unknown;
    expect(await auditAs('app')).toMatchObject({ E07: { ...pass, found }, E11: pass, X03: fail });
  });

  test('a lock without a lease is found in any readable range', async () => {
    expect(await auditAs('reader')).toMatchObject({ E07: fail, X03: pass });
  });
});
