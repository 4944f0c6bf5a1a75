import { chmodSync, chownSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { unprivilegedAccount } from '../../../../src/chaos/lab/unprivileged.ts';
import { makeAuthority, makeCertificate } from '../../../helpers/certificates.ts';
import { useLab } from '../../../helpers/servers.ts';
import { forever } from '../../locks/backend/subject.ts';
import { openSql } from './database.ts';

const folder = mkdtempSync(join(tmpdir(), 'fencepost-sql-tls-'));
chmodSync(folder, 0o755);
afterAll(() => {
  rmSync(folder, { recursive: true });
});
const account = await unprivilegedAccount();

function save(name: string, text: string) {
  const file = join(folder, name);
  writeFileSync(file, text, { mode: 0o600 });
  if (account !== undefined) chownSync(file, account.uid, account.gid);
  return file;
}

const authority = makeAuthority('authority');
const server = makeCertificate('server', authority, 'db.example.com');
const [cert, key] = [save('cert', server.cert), save('key', server.key)];
const [ca, otherCa] = [save('ca', authority.cert), save('other', makeAuthority('other').cert)];

describe.each([
  ['postgres', { ssl: 'on', ssl_cert_file: cert, ssl_key_file: key }],
  ['mysql', { 'ssl-cert': cert, 'ssl-key': key, 'require-secure-transport': 'ON' }],
])('%s with TLS', (system, options) => {
  const lab = useLab({ system, options });

  test.each([
    ['127.0.0.1', '', true],
    ['127.0.0.1', 'sslmode=require', true],
    ['127.0.0.1', `sslrootcert=${ca}`, true],
    ['localhost', `sslMode=VERIFY_CA&ca=${ca}`, true],
    ['localhost', `sslmode=verify-full&sslrootcert=${ca}`, false],
    ['127.0.0.1', `sslmode=require&sslrootcert=${otherCa}`, false],
    ['127.0.0.1', 'ssl=true', false],
  ])('%s?%s connects: %s', async (host, query, connects) => {
    const backend = await openSql(`${lab.target.replace('127.0.0.1', host)}?${query}`);
    onTestFinished(() => backend.close());
    const probe = backend.probe(forever);
    if (connects) expect(await probe).toMatchObject({ writable: { can: true } });
    else await expect(probe).rejects.toThrow(/certificate/);
  });
});
