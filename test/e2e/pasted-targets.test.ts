/** URLs and environment variables from an application's configuration, on a real server. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { beforeAll, expect, onTestFinished, test } from 'vitest';
import { tlsOptions } from '../../src/base/platform/tls-options.ts';
import { parseTarget } from '../../src/systems/registry.ts';
import { fencepost, inShell } from '../helpers/fencepost.ts';
import { useLab } from '../helpers/servers.ts';

const password = 's3cretpw';
const redis = useLab({ system: 'redis', tls: true, options: { requirepass: password } });
const address = (): string => new URL(redis.target).host;
const verifiedUrl = (): string => `rediss://${address()}/2${new URL(redis.target).search}`;

beforeAll(async () => {
  const { endpoints, tls = {} } = parseTarget(redis.target);
  const client = new Redis({ ...endpoints[0], password, db: 2, tls: tlsOptions(tls) });
  await client.set('lock:a', 'owner-1', 'PX', 600_000);
  client.disconnect();
});

test('client options select the database, the password and unverified TLS', async () => {
  const url = `valkeys://${address()}?db=2&password=${password}&socket_timeout=5`;
  const ran = await fencepost(['show', 'lock:a', '--target', `${url}&ssl_cert_reqs=none\r`]);
  expect(ran.stdout).toContain('owner-1');
  expect(ran.stderr).toMatch(/warning: the certificate of .* is not verified/);
  expect(ran.stdout + ran.stderr).not.toContain(password);
  const untrusted = await fencepost(['ls', '--target', `${url}&ssl_check_hostname=false`]);
  expect(untrusted.code).not.toBe(0);
  expect(untrusted.stdout).not.toContain('lock:a');
});

test('REDIS_URL and REDISCLI_AUTH are used only after following the hints', async () => {
  const env = { REDIS_URL: verifiedUrl(), REDISCLI_AUTH: password };
  const noTarget = await fencepost(['ls'], env);
  expect(noTarget.code).toBe(2);
  const [flag = ''] = /--target "\S+"/.exec(noTarget.stderr) ?? [];
  const noPassword = await inShell(`fencepost ls ${flag}`, env);
  const [assignment = ''] = /export \S+/.exec(noPassword.stderr) ?? [];
  expect((await inShell(`${assignment}; fencepost ls ${flag}`, env)).stdout).toContain('lock:a');
});

test('a production server is protected under another spelling', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-pasted-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const config = join(folder, 'config.yaml');
  const { port } = new URL(redis.target);
  writeFileSync(
    config,
    `version: 1\ncontexts: { live: { target: "rediss://localhost:${port}", production: true } }`,
  );
  const url = `"Valkey://LOCALHOST:${port}?ssl=true&db=2"\r`;
  const ran = await fencepost(['run', 'unlock-after-expiry', '--target', url, '--config', config]);
  expect(ran.code).not.toBe(0);
  expect(ran.stderr).toContain('is production');
});
