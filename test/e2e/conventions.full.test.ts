/** Custom conventions in the CLI: listing, completion, use and error locations. */
import { mkdtemp, rm, writeFile, mkdir } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Redis } from 'ioredis';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { rawRedis } from '../contract/systems/redis/redis-seeder.ts';
import { fencepost } from '../helpers/fencepost.ts';
import { useLab } from '../helpers/servers.ts';

const text = `version: 1
conventions:
  - name: acme-job
    title: Acme job lock
    system: redis
    type: string
    key: "acme:<name>"
    owner: { pattern: "<host>|<owner>" }
    wake:
      - publish: "acme-done:<name>"
`;
let folder = '';
let file = '';

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'fencepost-conventions-'));
  file = join(folder, 'mine.yaml');
  await writeFile(file, text);
  await mkdir(join(folder, 'fencepost'));
  await writeFile(join(folder, 'fencepost', 'conventions.yaml'), text);
});
afterAll(() => rm(folder, { recursive: true, force: true }));

describe('the list of conventions', () => {
  test('shows custom conventions first, with their keys and notifications', async () => {
    const { stdout, code } = await fencepost(['conventions', '--conventions', file]);
    expect(code).toBe(0);
    const [heading, first] = stdout.split('\n');
    expect(heading).toMatch(/^CONVENTION +SYSTEM +RECOGNIZES +WAKES$/);
    expect(first).toMatch(
      /^acme-job \(custom\) +redis +string acme:<name> +PUBLISH acme-done:<name>$/,
    );
    expect(stdout).toMatch(/patroni +etcd .*never released/);
    expect(stdout).toMatch(
      /python-redis-lock +redis +lock:<name> → .* LPUSH lock-signal:<name> 1$/m,
    );
  });

  test('supports JSON output and filtering by system', async () => {
    const args = ['conventions', '--system', 'etcd', '-o', 'json'];
    const { stdout } = await fencepost(args, { FENCEPOST_CONVENTIONS: file });
    const { conventions } = JSON.parse(stdout) as { conventions: { system: string }[] };
    expect(new Set(conventions.map(({ system }) => system))).toEqual(new Set(['etcd']));
  });

  test('uses the default file for listing and completion', async () => {
    const env = { XDG_CONFIG_HOME: folder };
    expect((await fencepost(['conventions', '-o', 'name'], env)).stdout).toMatch(/^acme-job\n/);
    const completed = await fencepost(['__complete', '--', 'show', '--convention', 'acme'], env);
    expect(completed.stdout).toBe('acme-job\tAcme job lock\n');
  });
});

describe('a file that cannot be used', () => {
  test('is reported with line, column and a hint before connecting', async () => {
    const bad = join(folder, 'bad.yaml');
    await writeFile(bad, text.replace('type: string', 'type: strin'));
    const { stderr, code } = await fencepost([
      'ls',
      '--target',
      'redis://127.0.0.1:1',
      '--conventions',
      bad,
    ]);
    expect(code).toBe(2);
    expect(stderr).toContain(`${bad}:6:11: "type" cannot be "strin"`);
    expect(stderr).toContain('did you mean "string"?');
  });

  test('is reported as missing, whether set by flag or environment', async () => {
    const missing = join(folder, 'none.yaml');
    for (const ran of [
      await fencepost(['conventions', '--conventions', missing]),
      await fencepost(['conventions'], { FENCEPOST_CONVENTIONS: missing }),
    ]) {
      expect(ran.code).toBe(2);
      expect(ran.stderr).toContain(`cannot read the conventions file "${missing}": no such file`);
    }
  });
});

describe('on a server', () => {
  const lab = useLab({ system: 'redis' });
  let raw: Redis;
  const on = (...args: readonly string[]): ReturnType<typeof fencepost> =>
    fencepost([...args, '--target', lab.target, '--conventions', file]);

  beforeAll(async () => {
    raw = rawRedis(lab.target);
    await raw.set('acme:a', 'web-1|9f31c0aa55e2417d8b3c7e10d2f4a6b8', 'PX', 600_000);
    await raw.set('lock:b', '2b77e1d09c4f4a1e9a5d3c6b8f0e1d2c', 'PX', 600_000);
  });
  afterAll(() => {
    raw.disconnect();
  });

  test('ls shows the lock, and --convention takes several names', async () => {
    expect((await on('ls', '-o', 'name')).stdout.trimEnd().split('\n').sort()).toEqual([
      'acme:a',
      'lock:b',
    ]);
    expect((await on('ls', '-o', 'name', '--convention', 'acme-job,redlock-net')).stdout).toBe(
      'acme:a\n',
    );
    const wrong = await on('ls', '--convention', 'acme-jbo');
    expect(wrong).toMatchObject({ code: 2, stdout: '' });
    expect(wrong.stderr).toContain('did you mean "acme-job"?');
  });

  test('show, history and release use the file, and the suggested command includes it', async () => {
    const shown = await on('show', 'acme:a', '--observe', 'off');
    expect(shown.stdout).toMatch(/Acme job lock \(high confidence\) .*owner 9f31c0aa/);
    expect(shown.stdout).toContain(`--conventions ${file}`);
    const history = await on('history', 'a', '--convention', 'acme-job', '-o', 'jsonl');
    expect(history.stdout).toContain('"owner"');
    const plan = await on('release', 'acme:a', '--observe', 'off', '--verbose');
    expect(plan.stdout).toContain('PUBLISH acme-done:a');
  });

  test.each(['show', 'history', 'release'])('%s rejects an unknown convention', async (command) => {
    const { code, stderr } = await on(command, 'acme:a', '--convention', 'redison');
    expect(code).toBe(2);
    expect(stderr).toContain('"redison" is not a convention of this lock service');
    expect(stderr).toContain('did you mean "redisson"?');
  });
});
