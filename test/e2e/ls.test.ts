import { beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { fencepost, inShell, onTerminal, type Ran } from '../helpers/fencepost.ts';
import { redisDo } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { deadPort } from '../helpers/tcp.ts';

const redis = useLab({ system: 'redis' });
const token = '9f31c0a7d2e84b5fa1c6';

beforeAll(async () => {
  await redisDo(
    redis,
    ['SET', 'lock:import', 'worker'],
    ['SET', 'lock:export', 'worker', 'PX', '900000'],
    ['SET', 'sku:12', '{"price":3}', 'PX', '600000'],
    ['RPUSH', 'queue:mail', 'a', 'b'],
    ['SET', 'lock:sku:12', token, 'PX', '600000'],
    ['HSET', 'invoice:close', '7d1b2c3d-0000-4000-8000-1234567890ab:31', '2'],
    ['PEXPIRE', 'invoice:close', '900000'],
  );
});

function ls(...args: readonly string[]): Promise<Ran> {
  return fencepost(['ls', '--target', redis.target, ...args]);
}

function rows({ stdout }: Ran): readonly (readonly string[])[] {
  const lines = stdout.trimEnd().split('\n');
  return lines.map((line) => line.split(/ {2,}/)).sort((a, b) => (String(a) < String(b) ? -1 : 1));
}

const lockShape = z.object({
  schemaVersion: z.literal(1),
  target: z.string(),
  name: z.string(),
  state: z.string(),
  lease: z.object({ kind: z.string(), ttlMs: z.number().optional() }),
  notes: z.array(z.object({ code: z.string(), text: z.string() })),
});

describe('lock recognition and expiry', () => {
  test('shows the remaining TTL, or never for a lock without one', async () => {
    const ran = await ls('lock:*port', '--no-headers');
    expect(ran.code).toBe(0);
    const [exported, imported] = rows(ran);
    expect(exported?.slice(0, 4)).toEqual([
      'lock:export',
      'held',
      'worker',
      expect.stringMatching(/^1[45]m/),
    ]);
    expect(imported?.slice(0, 4)).toEqual(['lock:import', 'NO-TTL', 'worker', 'never']);
  });

  test('warns about an owner value that cannot distinguish holders', async () => {
    const { stdout } = await ls('lock:import', '-o', 'wide');
    expect(stdout).toMatch(/a release cannot use it to distinguish one holder from the next/);
  });

  test('cache entries and lists are counted as other records, and shown on request', async () => {
    const { stdout, stderr } = await ls('-o', 'name');
    expect(stdout.trimEnd().split('\n').sort()).toEqual([
      'invoice:close',
      'lock:export',
      'lock:import',
      'lock:sku:12',
    ]);
    expect(stderr).toMatch(/^4 locks, \d+ needs? attention · 6 records read in \d+\.\d s/);
    expect(stderr).toContain('2 other records (--all)');
    const all = await ls('--all', '-o', 'name');
    expect(all.stdout.split('\n')).toEqual(expect.arrayContaining(['sku:12', 'queue:mail']));
    // --all lists these records but does not count them as locks.
    expect(all.stderr).toMatch(/^4 locks, .* · 2 other records$/m);
  });

  test('treats a name as a prefix if no lock matches exactly', async () => {
    const below = await ls('lock:sku', '-o', 'name');
    expect(below.stdout).toBe('lock:sku:12\n');
    expect(below.stderr).toContain(
      "no lock has that exact name; showing the locks that match 'lock:sku:*'",
    );
    expect((await ls('lock:sku:', '-o', 'name')).stdout).toBe('lock:sku:12\n');
    // A prefix must end at a separator.
    expect((await ls('lock:sku:1', '-o', 'name')).stdout).toBe('');
  });

  test('scans no more often for a word with a separator than for one without', async () => {
    const scans = async (word: string): Promise<unknown> => {
      await redisDo(redis, ['CONFIG', 'RESETSTAT']);
      await ls(word);
      return (
        /cmdstat_scan:calls=(\d+)/.exec(
          String(await redisDo(redis, ['INFO', 'commandstats'])),
        )?.[1] ?? word
      );
    };
    expect(await scans('no:such')).toBe(await scans('nosuch'));
    expect(rows(await ls('lock:sku', '--no-headers')).map(([name]) => name)).toEqual([
      'lock:sku:12',
    ]);
  });

  test('suggests a pattern when a partial name matches nothing for a program', async () => {
    const env = { FENCEPOST_TARGET: redis.target };
    const part = await fencepost(['ls', 'import', '-o', 'name'], env);
    expect(part).toMatchObject({ stdout: '', code: 0 });
    const told = /^ {2}(fencepost ls '\*import\*')$/m.exec(part.stderr)?.[1] ?? '';
    expect((await inShell(`${told} -o name`, env)).stdout).toBe('lock:import\n');
    // The suggested command preserves --stuck and --target.
    expect((await ls('import', '--stuck', '-o', 'name')).stderr).toContain(
      `ls --stuck '*import*' --target ${redis.target}\n`,
    );
    expect((await ls('*:imp')).stderr).not.toContain('fencepost ls');
    expect((await ls('lock:import', '--state', 'free')).stderr).not.toContain('fencepost ls');
  });

  test('reports a random token under an unrecognized name as a possible lock', async () => {
    await redisDo(redis, ['SET', 'nightly', '7d1b2c3d-0000-4000-8000-1234567890ab', 'PX', '60000']);
    const { stdout, stderr } = await ls('-o', 'name');
    await redisDo(redis, ['DEL', 'nightly']);
    expect(stdout).not.toContain('nightly');
    expect(stderr).toMatch(
      /^1 other record may be a lock or application data: nightly \(--all lists them\)$/m,
    );
  });

  test('possible data is not counted as a lock by --all, and release warns about it', async () => {
    await redisDo(redis, ['SET', 'cart:42', '7d1b2c3d-0000-4000-8000-1234567890ab', 'EX', '900']);
    const listed = await ls('cart:*', '--all');
    const plan = await fencepost([
      'release',
      'cart:42',
      '--observe',
      'off',
      '--target',
      redis.target,
    ]);
    await redisDo(redis, ['DEL', 'cart:42']);
    expect(listed.stdout).toMatch(/^cart:42 .*may be application data/m);
    expect(listed.stderr).toMatch(/^no locks found .* 1 other record$/m);
    expect(plan.stdout).toMatch(
      /REFUSED: this record may be application data.*\(guard format-recognised\)/,
    );
  });

  test('--pattern names the plain strings that are locks', async () => {
    const { stdout } = await ls('--pattern', 'sku:*', '-o', 'name');
    expect(stdout.trimEnd().split('\n').sort()).toEqual(['invoice:close', 'sku:12']);
  });

  test('reports an empty result on stderr and exits 0', async () => {
    const { stdout, stderr, code } = await ls('nothing:*');
    expect({ stdout, code }).toEqual({ stdout: '', code: 0 });
    expect(stderr).toMatch(/^no locks found · /);
  });

  test('--state and --limit filter the listing, and truncation is reported', async () => {
    expect((await ls('--state', 'no-ttl', '-o', 'name')).stdout).toBe('lock:import\n');
    const cut = await ls('--limit', '2', '-o', 'name');
    expect(cut.stdout.trimEnd().split('\n')).toHaveLength(2);
    expect(cut.stderr).toContain('stopped at --limit: there may be more');
  });
});

describe('output formats', () => {
  test('distinguishes unknown, none and not seen', async () => {
    const table = rows(await ls());
    const cells = (name: string): readonly string[] | undefined =>
      table.find((row) => row[0] === name)?.slice(4, 7);
    // The idle time gives a bound after two seconds.
    const held: unknown = expect.stringMatching(/^(?:\?$|[≥~]\d)/);
    expect(cells('NAME')).toEqual(['HELD', 'WAITERS', 'FENCE']);
    expect(cells('invoice:close')).toEqual([held, 'not seen', 'none']);
    expect(cells('lock:sku:12')).toEqual([held, '?', 'none']);
  });

  test('JSON lines hold one lock each, with a version', async () => {
    const { stdout } = await ls('-o', 'jsonl');
    const locks = stdout
      .trimEnd()
      .split('\n')
      .map((line) => lockShape.parse(JSON.parse(line)));
    expect(locks.map((lock) => lock.name).sort()).toEqual([
      'invoice:close',
      'lock:export',
      'lock:import',
      'lock:sku:12',
    ]);
    expect(locks.find((lock) => lock.name === 'lock:import')?.lease).toEqual({ kind: 'never' });
  });

  test('JSON is one document with a summary, even with no locks', async () => {
    const shape = z.object({
      schemaVersion: z.literal(1),
      locks: z.array(lockShape),
      summary: z.object({ locks: z.number(), others: z.number(), holes: z.array(z.string()) }),
    });
    const some = shape.parse(JSON.parse((await ls('-o', 'json')).stdout));
    expect(some.summary).toMatchObject({ locks: 4, others: 2 });
    const none = shape.parse(JSON.parse((await ls('nothing:*', '-o', 'json')).stdout));
    expect(none.locks).toEqual([]);
  });

  test('truncates values on a narrow terminal but not in a pipe', async () => {
    const piped = await ls('lock:sku:12');
    expect(piped.stdout).toContain(token);
    const args = ['ls', 'lock:sku:12', '--target', redis.target];
    const screen = await onTerminal(args, { columns: 60, env: { NO_COLOR: '1' } });
    // A slow listing shows its progress, and erases that line again.
    const stdout = screen.stdout
      .split('\n')
      .map((line) => line.split('\r\u001b[K').at(-1))
      .join('\n');
    expect(stdout).not.toContain(token);
    expect(stdout).toContain('9f31c0a7…');
    const wide = stdout.split('\r\n').filter((line) => line.length > 60);
    expect(wide).toEqual([]);
    expect(stdout).toMatch(/^NAME +STATE +OWNER +TTL(?: +HELD)?\r$/m);
  });

  test('--explain describes the columns for each system without connecting', async () => {
    const dead = ['--target', `zk://127.0.0.1:${deadPort}`];
    const { stdout, code } = await ls('--explain', ...dead);
    expect(code).toBe(0);
    expect(stdout).toMatch(/^redis:\n[^]*^FENCE +The lock's fencing counter/m);
    expect(stdout).toMatch(/^zookeeper:\n[^]*^FENCE +czxid of the holder's node/m);
  });

  test('uses color only on a terminal or when forced', async () => {
    const escape = '\u001b[';
    const args = ['ls', '--target', redis.target];
    expect((await onTerminal(args)).stdout).toContain(`${escape}3`);
    expect((await onTerminal(args, { env: { NO_COLOR: '1' } })).stdout).not.toContain(`${escape}3`);
    expect((await onTerminal(['--no-color', ...args])).stdout).not.toContain(`${escape}3`);
    expect((await onTerminal([...args, '--no-color'])).stdout).not.toContain(`${escape}3`);
    expect((await ls()).stdout).not.toContain(escape);
    expect((await fencepost(args, { FORCE_COLOR: '1' })).stdout).toContain(escape);
  });

  test('exits quietly if the pipe closes early', async () => {
    const line = `fencepost ls --target ${redis.target} -o jsonl | head -1; echo "\${PIPESTATUS[0]}"`;
    const { stdout, stderr } = await inShell(line);
    const [lock, code] = stdout.trimEnd().split('\n');
    lockShape.parse(JSON.parse(lock ?? ''));
    expect(code).toBe('0');
    expect(stderr).not.toMatch(/EPIPE|Error/);
  });

  test('exits quietly if the pipe closes before the first line', async () => {
    const line = `fencepost ls --target ${redis.target} | true; echo "\${PIPESTATUS[0]}"`;
    expect((await inShell(line)).stdout).toBe('0\n');
  });
});

describe('several targets', () => {
  test('are labeled, and a failed target does not hide the others', async () => {
    const dead = `redis://127.0.0.1:${deadPort}`;
    const { stdout, stderr, code } = await ls('lock:import', '--target', dead);
    expect(code).toBe(4);
    expect(stderr).toContain(`cannot reach ${dead}: connection refused`);
    expect(stdout).toMatch(/^TARGET +NAME /);
    expect(stdout).toContain(`${redis.target}  lock:import`);
    expect(stderr).toContain(
      `incomplete: reading ${dead} failed, so this listing may lack some or all of its locks`,
    );
  });

  test('share one aligned table', async () => {
    const second = `${redis.target}/1`;
    await redisDo(redis, ['SELECT', '1'], ['SET', 'lock:a-rather-long-name', 'w', 'PX', '60000']);
    const { stdout } = await ls('lock:*', '--target', second);
    const lines = stdout.trimEnd().split('\n');
    expect(lines).toHaveLength(5);
    const at = lines[0]?.indexOf('STATE') ?? -1;
    for (const line of lines) expect(line.slice(at - 2, at + 1)).toMatch(/^ {2}\S/);
  });

  test('prefix each name with its target and a tab', async () => {
    const second = `${redis.target}/1`;
    await redisDo(redis, ['SELECT', '1'], ['SET', 'lock:import', 'w', 'PX', '60000']);
    const { stdout } = await ls('lock:import', '--target', second, '-o', 'name');
    expect(stdout).toBe(`${redis.target}\tlock:import\n${second}\tlock:import\n`);
  });

  test('can be set in the environment', async () => {
    const env = { FENCEPOST_TARGET: redis.target };
    expect((await fencepost(['ls', 'lock:import', '-o', 'name'], env)).stdout).toBe(
      'lock:import\n',
    );
  });
});
