import { Redis } from 'ioredis';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { parseDuration } from '../../src/base/domain/duration.ts';
import { fencepost, onTerminal, startFencepost, type Ran } from '../helpers/fencepost.ts';
import { redisDo, redisPort } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { onTerminal as watchedTerminal } from '../helpers/terminal.ts';
import { until } from '../helpers/until.ts';
import { queryRedis } from '../../src/systems/redis/lab/query.ts';
import { refusingGuards } from '../helpers/refusals.ts';

const redis = useLab({ system: 'redis' });

function show(...args: readonly string[]): Promise<Ran> {
  return fencepost(['show', '--target', redis.target, ...args]);
}

beforeAll(async () => {
  await redisDo(
    redis,
    ['SET', 'lock:import', 'worker'],
    ['SET', 'lock:export', 'worker', 'PX', '900000'],
    ['SET', 'sku:12', '{"price":3}', 'PX', '600000'],
    ['RPUSH', 'queue:mail', 'a', 'b'],
    ['HSET', 'invoice:close', '7d1b2c3d-0000-4000-8000-1234567890ab:31', '2'],
    ['PEXPIRE', 'invoice:close', '900000'],
  );
});

describe('lock details', () => {
  test('reports a missing TTL and a shared owner value', async () => {
    const { stdout, stderr, code } = await show('lock:import', '--observe', '1s');
    expect({ stderr, code }).toEqual({ stderr: '', code: 0 });
    expect(stdout).toMatch(/^lock:import {3}NO-TTL {3}plain string/);
    expect(stdout).toMatch(/lease +none: the lock never expires/);
    expect(stdout).toMatch(/note +.*to distinguish one holder from the next/);
    expect(stdout).not.toMatch(/fence +none/);
  });

  test('reports the remaining TTL', async () => {
    const { stdout } = await show('lock:export', '--observe', 'off');
    expect(stdout).toMatch(/lease +1[45]m\d*s? left/);
    expect(stdout).toContain('the lease was not watched for renewals (--observe off)');
  });

  test('reports the hold count and the number of waiters', async () => {
    const { stdout } = await show('invoice:close', '--observe', 'off');
    expect(stdout).toContain('2 holds');
    expect(stdout).toMatch(/waiters +not seen \(subscribers of/);
  });

  test('the usual output fits in 20 lines of 80 columns', async () => {
    const args = ['show', 'invoice:close', '--target', redis.target, '--observe', '100ms'];
    const { stdout } = await onTerminal([...args, '--sample=off']);
    const lines = stdout.slice(stdout.indexOf('invoice:close')).trimEnd().split('\n');
    expect(lines.length).toBeLessThanOrEqual(20);
  });

  test('suggests waiting for a short lease and shows the TTL after the observation', async () => {
    await redisDo(redis, ['SET', 'lock:short', 'f0f1f2f3f4f5', 'PX', '10000']);
    const { stdout } = await show('lock:short', '--observe', '500ms');
    const [, ended = ''] = /TTL\s+counted\s+down\s+from\s+\S+\s+to\s+(\S+)\)/.exec(stdout) ?? [];
    const left = /lease +(\S+) left/.exec(stdout)?.[1] ?? '';
    expect(parseDuration(left)).toBeLessThanOrEqual(parseDuration(ended));
    expect(stdout).toContain(`Next: the lock expires in ${left} unless it is renewed`);
    const wait = `fencepost release lock:short --target ${redis.target} --wait-expiry`;
    expect(stdout.trimEnd().split('\n').at(-1)).toContain(`  ${wait} --expect r1.`);
    // The expires-soon guard gives the same advice.
    await redisDo(redis, ['PEXPIRE', 'lock:short', '9000']);
    const plan = await fencepost([
      'release',
      'lock:short',
      '--observe',
      'off',
      '--target',
      redis.target,
    ]);
    expect(refusingGuards(plan.stdout)).toContain('expires-soon');
    expect(plan.stdout).toContain(wait);
  });

  async function keepExtended(name: string): Promise<void> {
    const client = new Redis(redis.target);
    await client.set(name, 'f0f1f2f3f4f5', 'PX', 30_000);
    const timer = setInterval(() => void client.pexpire(name, 30_000), 50);
    onTestFinished(async () => {
      clearInterval(timer);
      await client.del(name);
      client.disconnect();
    });
  }

  test('a renewal of a known library shows that the holder is alive', async () => {
    await keepExtended('bull:mail:1:lock');
    const { stdout } = await show('bull:mail:1:lock', '--observe', '500ms');
    expect(stdout).toMatch(/liveness +ALIVE.*address +likely 127\.0\.0\.1:/s);
  });

  test('without a known library, only a sample shows that the holder extends the TTL', async () => {
    await keepExtended('lock:renewed');
    const list = (...flags: string[]) =>
      fencepost(['ls', 'lock:renewed', '--stuck', '--target', redis.target, ...flags]);
    const observe = '--observe=500ms';
    const [shown, sampled, listed] = await Promise.all([
      show('lock:renewed', observe),
      show('lock:renewed', observe, '--sample=500ms'),
      list(observe, '-o', 'json'),
    ]);
    expect(shown.stdout).toMatch(/liveness +UNDECIDED.*add --sample 5s/s);
    expect(shown.stdout).not.toContain('address');
    expect(sampled.stdout).toMatch(/liveness +ALIVE/);
    expect(JSON.parse(listed.stdout)).toHaveProperty('summary.stuck.explained', { extended: 1 });
  });

  test('the command that a sampled listing suggests takes a sample too', async () => {
    const flags = ['--sample=100ms', '--observe=off', '--target', redis.target];
    const { stdout, stderr } = await fencepost(['ls', 'lock:import', ...flags]);
    expect(stdout + stderr).toMatch(/fencepost show lock:import .*--sample 100ms/);
  });

  test.each([
    [
      'now free',
      ['DEL', 'lock:ends'],
      'nothing to release: the lock became free during the observation',
    ],
    [
      'holder changed',
      ['SET', 'lock:ends', 'a0a1a2a3a4a5', 'KEEPTTL'],
      'run this command again: the holder changed during the observation',
    ],
  ])('offers no release after the observation reports: %s', async (what, command, words) => {
    await redisDo(redis, ['SET', 'lock:ends', 'f0f1f2f3f4f5', 'PX', '600000']);
    const screen = watchedTerminal([
      'show',
      'lock:ends',
      '--target',
      redis.target,
      '--observe',
      '5s',
    ]);
    await screen.shows('watching the lease');
    await redisDo(redis, command);
    expect(await screen.ended()).toBe(0);
    expect(screen.shown()).toContain(`   ${what.toUpperCase()}`);
    expect(screen.shown()).toMatch(/lease +ended: /);
    expect(screen.shown()).toContain(`Next: ${words}`);
    expect(screen.shown()).not.toContain('--expect');
  });

  test('the suggested command uses the displayed name and expect token', async () => {
    const { stdout } = await show('lock:export', '--observe', 'off');
    const expected = /expect +(\S+)/.exec(stdout)?.[1] ?? '';
    expect(stdout).toContain(
      `  fencepost release lock:export --target ${redis.target} --expect ${expected} --holder-stopped "…"\n`,
    );
  });

  test('JSON carries the verdict, the evidence and the expect token', async () => {
    const { stdout } = await show('lock:export', '--observe', '1s', '-o', 'json');
    const { lease, sample } = z
      .object({
        lease: z.object({ ttlMs: z.int() }),
        sample: z.object({ observations: z.array(z.object({ ttlMs: z.number() })) }),
      })
      .parse(JSON.parse(stdout));
    expect(lease.ttlMs).toBeLessThanOrEqual(sample.observations.at(-1)?.ttlMs ?? 0);
    z.object({
      schemaVersion: z.literal(1),
      name: z.literal('lock:export'),
      expectGrant: z.string(),
      liveness: z.object({ verdict: z.string(), reasons: z.array(z.string()) }),
      sample: z.object({ windowMs: z.number(), outcome: z.string() }),
      evidence: z.array(z.object({ name: z.string() })),
      history: z.object({ complete: z.object({ kind: z.string() }) }),
    }).parse(JSON.parse(stdout));
  });

  test('shows observation progress on a terminal, then clears it', async () => {
    const args = ['show', 'lock:export', '--target', redis.target, '--observe', '1500ms'];
    const { stdout } = await onTerminal([...args, '--sample=off']);
    expect(stdout).toContain('watching the lease: ');
    const [, afterwards = ''] = stdout.split('\r\u001b[K').slice(-2);
    expect(afterwards).toContain('lock:export');
    expect(afterwards).not.toContain('watching');
  });
});

describe('missing locks and other records', () => {
  test('a missing lock exits 6', async () => {
    const { stdout, stderr, code } = await show('lock:gone');
    expect({ stdout, code }).toEqual({ stdout: '', code: 6 });
    expect(stderr).toContain(`"lock:gone": no such lock on ${redis.target}`);
  });

  test('suggests a similar lock name', async () => {
    const { stderr, code } = await show('import');
    expect(code).toBe(6);
    expect(stderr).toContain('did you mean "lock:import"?');
  });

  test('exits 2 if the key is a string and --convention requires a hash', async () => {
    const { stdout, stderr, code } = await show('sku:12', '--convention', 'redisson');
    expect({ stdout, code }).toEqual({ stdout: '', code: 2 });
    expect(stderr).toMatch(/"sku:12" is a string.*fail with WRONGTYPE/);
  });

  test('a cache entry and a list are unrecognized and get no release command', async () => {
    for (const name of ['sku:12', 'queue:mail']) {
      const { stdout } = await show(name);
      expect(stdout).toMatch(/UNKNOWN {3}the lock format is not recognized/);
      expect(stdout).not.toContain('fencepost release');
      expect(stdout).toContain('Next: if this record is a lock, describe it in a conventions file');
    }
  });

  test('rejects an unknown convention and lists the available ones', async () => {
    const { stderr, code } = await show('lock:import', '--convention', 'curator');
    expect(code).toBe(2);
    expect(stderr).toMatch(/available conventions: .*redisson/);
  });
});

test('Ctrl-C stops the observation and closes the connection', async () => {
  const { child, ended } = startFencepost([
    'show',
    'lock:export',
    '--target',
    redis.target,
    '--observe',
    '60s',
  ]);
  const ours = async (): Promise<boolean> => {
    const list = await redisDo(redis, ['CLIENT', 'LIST'], ['PING']);
    return list.join('\n').includes('name=fencepost');
  };
  await until('the watch has begun', ours);
  child.kill('SIGINT');
  expect(await ended).toEqual({ stdout: '', stderr: 'fencepost: interrupted\n', code: 130 });
  await until('the connection is closed', async () => !(await ours()));
}, 40_000);

describe('pointed at a replica', () => {
  const primary = useLab({ system: 'redis' });
  const replica = useLab({ system: 'redis' });

  beforeAll(async () => {
    await redisDo(primary, ['SET', 'lock:a', 'w1', 'PX', '600000']);
    await redisDo(replica, ['REPLICAOF', '127.0.0.1', String(redisPort(primary))]);
    await until('the replica has the lock', async () => {
      const answer = await queryRedis(redisPort(replica), [['EXISTS', 'lock:a']]);
      return answer === ':1\r\n';
    });
  });

  test('shows the lock and names the primary for release', async () => {
    const args = ['--target', replica.target];
    const shown = await fencepost(['show', 'lock:a', '--observe', 'off', ...args]);
    const where = `this server is a replica of 127.0.0.1:${redisPort(primary)}; it may lag by `;
    expect(shown.stdout).toContain(where);
    expect(shown.stdout).toContain(
      `Next: release the lock on the primary, 127.0.0.1:${redisPort(primary)}`,
    );
    expect(shown.stdout).not.toContain('fencepost release');
    const listed = await fencepost(['ls', ...args]);
    expect(listed.stderr).toContain(where);
    expect(listed.stdout).toContain('lock:a');
  });

  test('reports how long the link has been down and warns of stale data', async () => {
    await primary.lab.kill(primary.lab.servers[0]?.name ?? '');
    const args = ['show', 'lock:a', '--observe', 'off', '--target', replica.target];
    await until('the replica notices', async () => {
      const { stdout } = await fencepost(args);
      return /its link is down for \d+ s: the data may be stale/.test(stdout);
    });
  }, 60_000);
});
