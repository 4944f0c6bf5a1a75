/** Unusable certificate and key files must give the same error wherever a target is opened. */
import { createPrivateKey } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import { openServiceProxies } from '../../../../src/scenario-run/workers/open-proxy.ts';
import { readTlsFiles } from '../../../../src/base/platform/tls-files.ts';
import { makeAuthority, makeCertificate } from '../../../helpers/certificates.ts';
import { collect, everyLock, forever } from '../../../contract/locks/backend/subject.ts';
import { parseTarget, openBackend, openProtocol } from '../../../../src/systems/registry.ts';

const folder = mkdtempSync(join(tmpdir(), 'fencepost-tls-files-'));
afterAll(() => {
  rmSync(folder, { recursive: true });
});

function file(name: string, text: string): string {
  const path = join(folder, name);
  writeFileSync(path, text);
  return path;
}

const authority = makeAuthority('ca');
const [own, other] = [makeCertificate('own', authority, 'a'), makeCertificate('b', authority, 'b')];
const caFile = file('ca.pem', authority.cert);
const certFile = file('own.pem', own.cert);
const keyFile = file('own.key', own.key);
const garbage = file('garbage.pem', 'no certificate\n');
const encrypted = createPrivateKey(own.key).export({
  type: 'pkcs8',
  format: 'pem',
  cipher: 'aes-256-cbc',
  passphrase: 'secret',
});
const missing = join(folder, 'none.pem');

test('reads valid files', () => {
  const files = readTlsFiles({ caFile, certFile, keyFile });
  expect(String(files.ca)).toBe(authority.cert);
  expect(String(files.cert)).toBe(own.cert);
  expect(String(files.key)).toBe(own.key);
  expect(readTlsFiles({})).toEqual({});
});

test.each([
  [{ caFile: missing }, `cannot use ca="${missing}": there is no such file`],
  [{ caFile: folder }, `cannot use ca="${folder}": it is a folder`],
  [{ caFile: '/dev/zero' }, 'cannot use ca="/dev/zero": it is a device'],
  [{ caFile: garbage }, `cannot use ca="${garbage}": it contains no PEM certificate`],
  [{ caFile: keyFile }, `cannot use ca="${keyFile}": it contains no PEM certificate`],
  [
    { caFile: file('cut.pem', authority.cert.slice(0, 200)) },
    `cannot use ca="${join(folder, 'cut.pem')}": it contains no PEM certificate`,
  ],
  [{ certFile, keyFile: garbage }, `cannot use key="${garbage}": it contains no PEM key`],
  [
    { certFile, keyFile: file('encrypted.key', String(encrypted)) },
    `cannot use key="${join(folder, 'encrypted.key')}": its key needs a passphrase`,
  ],
  [{ certFile }, 'a client certificate needs both cert= and key='],
  [
    { certFile, keyFile: file('other.key', other.key) },
    `the key in "${join(folder, 'other.key')}" does not match the certificate in "${certFile}"`,
  ],
])('rejects %o with a specific error', (files, message) => {
  expect(() => readTlsFiles(files)).toThrow(
    expect.objectContaining({ message, code: 'bad-tls-file', exitCode: 2 }) as Error,
  );
});

const schemes = ['rediss', 'rediss+sentinel', 'rediss+cluster', 'rediss+redlock', 'etcds'];

describe.each(schemes)('%s', (scheme) => {
  const path = scheme === 'rediss+sentinel' ? '/main' : '';
  const target = parseTarget(`${scheme}://127.0.0.1:1${path}?ca=${missing}`);
  const told = {
    code: 'bad-tls-file',
    message: `cannot use ca="${missing}": there is no such file`,
  };
  const context = { target, requestTimeoutMs: 1000, clientName: 'fencepost-test' };

  test('listing reports a missing CA file', async () => {
    const look = async () => {
      const backend = await openBackend(target, { ...context, connectTimeoutMs: 1000 });
      await collect(backend.list(everyLock, forever).locks).finally(() => backend.close());
    };
    await expect(look()).rejects.toMatchObject(told);
  });

  test('the scenario observer, worker and proxies report a missing CA file', async () => {
    const protocol = await openProtocol('fenced', target.kind);
    await expect(protocol.observe(context)).rejects.toMatchObject(told);
    const worker = protocol.connect({ ...context, mutation: undefined });
    await expect(worker).rejects.toMatchObject(told);
    const proxies = openServiceProxies('A', target, protocol.wire);
    await expect(proxies).rejects.toMatchObject(told);
  });
});
