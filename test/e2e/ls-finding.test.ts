/** Finding a lock with `ls`: by a word, among similar keys, and with its age. */
import { dirname, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { sidekiqJob, type Seed } from '../contract/systems/redis/backend/jobs/job-seeds.ts';
import { fencepost, type Ran } from '../helpers/fencepost.ts';
import { nextToken, token, useReleaseStage } from './release-stage.ts';

const stage = useReleaseStage();
const stuck = ['--stuck', '--observe', 'off'] as const;

function run(...args: readonly string[]): Promise<Ran> {
  const folder = dirname(dirname(stage.auditFile));
  return fencepost(args, { FENCEPOST_TARGET: stage.lab.target, XDG_STATE_HOME: folder });
}

/** The first column of the table. */
async function names(...args: readonly string[]): Promise<readonly string[]> {
  const { stdout } = await run('ls', '--no-headers', ...args);
  return (stdout.match(/^\S+(?: \+\d+)?/gm) ?? []).toSorted();
}

async function seed(...seeds: readonly Seed[]): Promise<void> {
  for (const [command, ...rest] of seeds) await stage.raw.call(command, rest);
}

async function setIdle(key: string, seconds: number): Promise<void> {
  const [dump, ttlMs] = [await stage.raw.dumpBuffer(key), await stage.raw.pttl(key)];
  await stage.raw.call('RESTORE', key, Math.max(0, ttlMs), dump, 'REPLACE', 'IDLETIME', seconds);
}

test('a word finds names, owners, job classes and markers, unless a lock has that name', async () => {
  const job = sidekiqJob(1);
  const { class: className } = JSON.parse(job.payload) as { class: string };
  await seed(...job.lock, ['LPUSH', 'queue:default', job.payload]);
  await stage.raw.mset('lock:App\\Billing', token, 'lock:b', 'billing-7:41', 'lock:c', token);
  await stage.raw.mset('billing:run', nextToken, 'other:run', nextToken);
  expect(await names('billing')).toEqual(['lock:App\\\\Billing', 'lock:b']);
  expect(await names('billing', ...stuck)).toEqual([
    'billing:run',
    'lock:App\\\\Billing',
    'lock:b',
  ]);
  expect(await names('App\\Billing')).toEqual(['lock:App\\\\Billing']);
  expect(await names(className, ...stuck)).toEqual([job.name]);
  await stage.raw.set('lock:cc', token);
  expect(await names('lock:c')).toEqual(['lock:c']);
});

test('programs and --max-hold get no matches by word, and a capture can be searched', async () => {
  await stage.raw.mset('lock:billing', token, 'lock:mail', token);
  const file = join(dirname(dirname(stage.auditFile)), 'capture.jsonl');
  const exact = [
    ['-o', 'name'],
    ['-o', 'jsonl'],
    [...stuck, '--max-hold', '1s'],
  ];
  for (const args of exact) expect(await names('billing', ...args)).toEqual([]);
  await run('ls', '--save', file);
  expect(await names('billing', '--from', file)).toEqual(['lock:billing']);
});

test('--stuck ranks all locks if no row has the word, but not for programs', async () => {
  await stage.raw.set('lock:report', token);
  await setIdle('lock:report', 600);
  await stage.raw.rpush('billing:queue', 'job');
  for (const word of ['workerqueue', 'billing']) {
    const { stdout, stderr } = await run('ls', word, ...stuck);
    expect(stdout).toMatch(/^lock:report .*[≥~](?:9m|10m)/m);
    expect(stderr).toContain(`no lock has the word "${word}"`);
  }
  expect(await names('workerqueue', ...stuck, '-o', 'name')).toEqual([]);
  const file = join(dirname(dirname(stage.auditFile)), 'all.jsonl');
  expect((await run('ls', 'workerqueue', ...stuck, '--save', file)).stderr).toContain('saved 0');
  await run('ls', '--save', file, '--force');
  expect(await names('workerqueue', '--stuck', '--from', file)).toEqual(['lock:report']);
});

test('a counter that callers increment keeps its row, and ranks first', async () => {
  await stage.raw.mset('lock:a', 1, 'lock:count', 1, 'lock:falls', 9000);
  await stage.raw.set('lock:leased', 1, 'EX', 50);
  const callers = setInterval(() => {
    void stage.raw.multi().incr('lock:count').incr('lock:leased').decr('lock:falls').exec();
  }, 100);
  onTestFinished(() => {
    clearInterval(callers);
  });
  const { stdout } = await run('ls', '--stuck', '--observe', '1s', '--no-headers');
  expect(stdout.match(/^\S+/gm)).toEqual(['lock:count', 'lock:leased', 'lock:a']);
  expect(stdout).not.toContain('STUCK');
});

test('a folded row counts its similar keys, and a pattern lists each', async () => {
  const keys = [41, 42, 43].map((id) => `sync_task:account:${id}`);
  for (const key of keys) await stage.raw.set(key, token);
  await setIdle('sync_task:account:41', 600);
  const { stdout, stderr } = await run('ls', ...stuck);
  expect(stdout).toContain('sync_task:account:41 +2 ');
  expect(stderr).toContain('3 possible locks');
  expect(await names('sync_task:*', ...stuck)).toEqual(keys);
});

test('a marker shows the process in its value, but no token', async () => {
  await stage.raw.set('nightly:report', `web-3:4711:${token}`);
  const { stdout } = await run('ls', ...stuck);
  expect(stdout).toContain(' web-3:4711 ');
  expect(stdout).not.toContain(token);
});

test.each([[stuck], [[]], [['nothing']]])('ls %j keeps the ages that it has read', async (args) => {
  const keys = ['pipeline:9:event:9047', 'lock:backup'];
  for (const key of keys) {
    await stage.raw.set(key, token, 'EX', 3000);
    await setIdle(key, 600);
  }
  await run('ls', ...args);
  for (const key of keys) {
    const { stdout } = await run('show', key, '--observe', 'off', '-o', 'json');
    const { held } = (JSON.parse(stdout) as { times: { held: Record<string, number> } }).times;
    expect(held['likelyMs'] ?? held['minMs']).toBeGreaterThan(590_000);
  }
});

test('a second listing keeps the age of a token without a TTL', async () => {
  await stage.raw.set('lock:report', 'Qx7Lm2Pz9Rt4Vb7K');
  await setIdle('lock:report', 600);
  await run('ls', ...stuck);
  expect((await run('ls', ...stuck)).stdout).toMatch(/[≥~](?:9m|10m)/);
});

test('the framework’s keys are locks, and a translation is not', async () => {
  const overlap = 'shop_cache:laravel-queue-overlap:Cleanup:all';
  await seed(
    ['MSET', overlap, 'Qx7Lm2Pz9Rt4Vb7K', 'acme:sync:de:tenant-7', 7, 'i18n:app:de:title', 'Titel'],
    ['HSET', 'acme:sync:meta', 'opts.maxLenEvents', 10_000],
    ['HSET', 'i18n:app:meta', 'version', 3],
  );
  expect(await names()).toEqual(['acme:sync:de:tenant-7', overlap]);
  const shown = await run('show', 'acme:sync:de:tenant-7', '--observe', 'off', '-o', 'json');
  expect(JSON.parse(shown.stdout)).toMatchObject({ job: { framework: 'BullMQ', missing: true } });
});

test('history tells a record without an owner from a missing one', async () => {
  await stage.raw.hset('lock:anonymous', 'state', 'locked');
  expect((await run('history', 'lock:anonymous')).stderr).toContain('exists, but names no owner');
  expect((await run('history', 'lock:missing')).stderr).toContain('no grants found');
});
