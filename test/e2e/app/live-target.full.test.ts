import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, expect, it } from 'vitest';
import { readProcesses } from '../../../src/base/platform/processes/pause-evidence.ts';
import { useLab } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';
import {
  allSavedText,
  expectExit,
  fixture,
  mailer,
  scratchFolder,
  startTest,
} from '../../helpers/app-harness.ts';

const server = useLab({ system: 'redis' });
const password = 'redis-passphrase';
let redis: Redis;
let target: string;

beforeAll(async () => {
  redis = new Redis(server.target);
  await redis.config('SET', 'requirepass', password);
  target = server.target.replace('//', `//:${password}@`);
});
beforeEach(() => redis.flushall());
afterAll(() => redis.quit());

it('leaves other data alone, and saves no credential', async () => {
  await redis.set('lock:other', 'theirs', 'EX', 600);
  const env = { API_TOKEN: 'mail-credential', LEASE_MS: 600_000 };
  const { out, stdout, stderr } = await expectExit(
    0,
    mailer('log-secrets', { env, app: { maxPause: '100ms' } }),
    '--target',
    target,
    '--allow-writes',
    'lock',
  );
  expect(await redis.keys('*')).toEqual(['lock:other']);
  expect(allSavedText(out)).toContain('connected to');
  expect(allSavedText(out) + stdout + stderr).not.toMatch(/redis-passphrase|mail-credential/);
});

it.each([{ name: 'busy:42' }, { name: 'busy:*' }, {}])(
  'refuses a lock that is in use, with %o',
  async (lock) => {
    await redis.set('busy:42', 'theirs', 'EX', 600);
    const { code } = await startTest(
      mailer('no-lock blind-release', { lock }),
      '--target',
      target,
      '--allow-writes',
      'lock',
    ).ended;
    expect(code).toBe(5);
    expect(await redis.get('busy:42')).toBe('theirs');
  },
);

it('refuses a production server, and a dependency without --allow-writes', async () => {
  const config = join(scratchFolder(), 'config.yaml');
  const contexts = (production: boolean) =>
    `version: 1\ncontexts:\n  main: { target: "${server.target}", production: ${production}, chaos: allowed }\n`;
  writeFileSync(config, contexts(false));
  expect(
    (await startTest(mailer(''), '--config', config, '--context', 'main', '--dry-run').ended).code,
  ).toBe(0);
  writeFileSync(config, contexts(true));
  const withCache = mailer('', {
    dependencies: { mail: { type: 'http' }, cache: { type: 'redis', url: target } },
  });
  for (const { ended, out } of [
    startTest(mailer(''), '--config', config, '--context', 'main'),
    startTest(mailer(''), '--config', config, '--target', target),
    startTest(withCache, '--config', config, '--allow-writes', 'cache'),
    startTest(withCache),
  ]) {
    expect((await ended).code).toBe(2);
    expect(existsSync(out)).toBe(false);
  }
});

it('without isolation, detects a connection that bypasses its proxy', async () => {
  const report = await expectExit(
    3,
    mailer('', { env: { DIRECT_URL: target } }),
    '--target',
    target,
    '--no-isolation',
  );
  expect(report.codes).toEqual(['proxy-bypassed']);
});

it('detects data that setup does not restore', async () => {
  expect((await expectExit(3, mailer('flag'), '--target', target)).codes).toEqual([
    'state-not-reset',
  ]);
});

it('is inconclusive at its deadline', async () => {
  const spec = mailer('', { env: { LEASE_MS: 600_000 } });
  const report = await expectExit(
    3,
    spec,
    '--target',
    target,
    '--natural-expiry',
    '--deadline',
    '3s',
  );
  expect(report.codes).toEqual(['not-finished']);
});

it.each(['SIGINT', 'SIGKILL'] as const)(
  'leaves no instance after %s, even in another session',
  async (signal) => {
    const pidFile = join(scratchFolder(), 'pids');
    writeFileSync(pidFile, '');
    const command = ['setsid', '--wait', process.execPath, fixture('mailer.js')];
    const spec = mailer('', { app: { command }, env: { PID_FILE: pidFile, LEASE_MS: 600_000 } });
    const { child, ended } = startTest(spec, '--target', target, '--natural-expiry');
    const alive = () =>
      readProcesses(
        (readFileSync(pidFile, 'utf8').match(/\d+/g) ?? []).map((pid) => ({ pid: Number(pid) })),
      );
    await until('A is paused', async () => (await alive()).some(({ state }) => state === 'T'));
    child.kill(signal);
    expect((await ended).code).toBe(signal === 'SIGINT' ? 130 : undefined);
    await until('every instance is gone', async () => (await alive()).length === 0);
    if (signal === 'SIGINT') expect(await redis.exists('busy:42')).toBe(0);
  },
);
