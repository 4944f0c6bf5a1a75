import { appendFileSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest';
import { fencepost, startFencepost, type Ran } from '../helpers/fencepost.ts';
import { redisDo } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { until } from '../helpers/until.ts';

const redis = useLab({ system: 'redis' });
const folder = mkdtempSync(join(tmpdir(), 'fencepost-context-recording-'));
const file = join(folder, 'locks.jsonl');
const env = { XDG_CONFIG_HOME: folder, XDG_STATE_HOME: folder };
const [owner, pastOwner] = ['9f31c0a7d2e84b5fa1c6', '5f0c2a9e41b74d6c'];
const run = (...args: string[]): Promise<Ran> => fencepost(args, env);

async function heldKind(...args: string[]): Promise<string | undefined> {
  const { stdout } = await run(...args, '-o', 'jsonl');
  return (JSON.parse(stdout) as { heldForMs?: { kind: string } }).heldForMs?.kind;
}

async function expectWarnings(): Promise<void> {
  for (const command of ['ls', 'history', 'show --observe off']) {
    const { code, stderr } = await run(...command.split(' '), 'lock:a');
    expect(code).toBe(0);
    expect(stderr).toMatch(/warning: .*locks\.jsonl/);
  }
  const { stdout, stderr } = await run('release', 'lock:a', '--observe', 'off', '-o', 'json');
  expect(JSON.parse(stdout)).toMatchObject({ executed: false });
  expect(stderr).toMatch(/warning: .*locks\.jsonl/);
}

beforeAll(async () => {
  await run('context', 'add', 'prod', redis.target, '--recording', file, '--use');
  await redisDo(redis, ['SET', 'lock:a', pastOwner, 'EX', '600']);
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

test('a missing recording gives a warning, and the command that starts it', async () => {
  await expectWarnings();
  expect((await run('ls')).stderr).toContain('fencepost watch --context prod --record');
  expect(await run('watch', '--target', redis.target, '--record')).toMatchObject({ code: 2 });
});

test('watch writes the recording of a context, and the other commands read it', async () => {
  const { child, ended } = startFencepost(['watch', '--record'], env);
  onTestFinished(async () => {
    child.kill();
    await ended;
  });
  await until(
    'the recording is current',
    async () => !(await run('ls')).stderr.includes('warning'),
  );
  await redisDo(redis, ['SET', 'lock:a', owner, 'EX', '300']);
  await until('the start is known', async () => (await heldKind('ls')) === 'known');
  expect(await heldKind('show', 'lock:a', '--observe', 'off')).toBe('known');
  expect((await run('history', 'lock:a')).stdout).toContain(pastOwner);

  await redisDo(redis, [
    'EVAL',
    `redis.call('DEL', KEYS[1]) redis.call('SET', KEYS[1], ARGV[1], 'EX', 600)`,
    '1',
    'lock:a',
    owner,
  ]);
  await until('history says that a renewal may be a new grant', async () => {
    const { stdout, stderr } = await run('history', 'lock:a');
    return (stdout + stderr).includes('taken again');
  });
});

test('the recording applies under another address, but not to another database', async () => {
  const alias = ['--recording', file, '--target', redis.target.replace('127.0.0.1', 'localhost')];
  expect(await heldKind('ls', ...alias)).toBe('known');
  expect((await run('history', 'lock:a', ...alias)).stdout).toContain(pastOwner);

  await redisDo(redis, ['COPY', 'lock:a', 'lock:a', 'DB', '1']);
  const other = ['--recording', file, '--target', `${redis.target}/1`];
  expect(await heldKind('ls', ...other)).not.toBe('known');
  const { stdout } = await run('history', 'lock:a', ...other, '-o', 'json');
  expect(JSON.parse(stdout)).toMatchObject({ total: 1, recording: { recorders: 0 } });
});

test('a damaged recording gives a warning', async () => {
  appendFileSync(file, '{"kind":\n');
  expect((await run('ls')).stderr).toContain('damaged lines');
  for (const name of readdirSync(`${file}.summary`))
    writeFileSync(join(`${file}.summary`, name), '{}\n{}\n');
  expect((await run('ls')).stderr).toContain('damaged summary');
  expect(await heldKind('ls')).not.toBe('known');
  writeFileSync(file, 'not\na recording\n');
  await expectWarnings();
});
