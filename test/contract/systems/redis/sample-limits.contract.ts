/** A sample cannot hurt a Redis server. */
import { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { startFencepost } from '../../../helpers/fencepost.ts';
import { redisPort } from '../../../helpers/redis.ts';
import type { LabHandle } from '../../../helpers/servers.ts';
import { until } from '../../../helpers/until.ts';
import { namedClient, repeat, rolesIn } from '../../on-call/sampled-clients.ts';
import { operatorOf } from '../sql/command-line.ts';

const mib = 2 ** 20;

export function testSampleLimits(lab: LabHandle): void {
  let raw: Redis;
  beforeAll(() => {
    raw = new Redis(redisPort(lab), '127.0.0.1');
  });
  afterAll(() => {
    raw.disconnect();
  });
  beforeEach(async () => {
    await raw.flushall();
    await raw.config('RESETSTAT');
    await raw.set('lock:a', '9f31c0aa55e2417d', 'EX', 900);
  });
  const args = (duration: string) => [
    'show',
    'lock:a',
    '--observe=off',
    `--sample=${duration}`,
    '-ojson',
  ];
  const show = (target = lab.target) => operatorOf(target).run(...args('600ms'));
  const isMonitored = async () => / flags=\w*O/.test(String(await raw.client('LIST')));
  const hasMonitored = async () =>
    /cmdstat_monitor:calls=[1-9]/.test(await raw.info('commandstats'));

  async function started(duration: string) {
    const env = { FENCEPOST_TARGET: lab.target, XDG_STATE_HOME: operatorOf('').folder };
    const running = startFencepost(args(duration), env);
    onTestFinished(() => void running.child.kill('SIGKILL'));
    await until('the sample has begun', isMonitored);
    return running;
  }

  async function expectRefusal(reason: RegExp, target?: string): Promise<void> {
    const { code, stderr } = await show(target);
    expect([code, stderr]).toEqual([5, expect.stringMatching(reason)]);
    expect(await hasMonitored()).toBe(false);
  }

  async function configure(name: string, value: string, original: string): Promise<void> {
    await raw.config('SET', name, value);
    onTestFinished(async () => {
      await raw.config('SET', name, original);
    });
  }

  test('names a waiter and the renewer, and runs only on request', async () => {
    const [waiter, holder] = [namedClient(redisPort(lab), 'w'), namedClient(redisPort(lab), 'h')];
    const renewal = "redis.call('get', KEYS[1]) return redis.call('expire', KEYS[1], 900)";
    await repeat(() => waiter.eval("return redis.call('exists', KEYS[1])", 1, 'lock:a'));
    await repeat(() => holder.eval(renewal, 1, 'lock:a'));
    await operatorOf(lab.target).ls('--stuck', '--observe=100ms');
    expect(await hasMonitored()).toBe(false);
    expect(rolesIn(await show())).toEqual(['h renews', 'w attempts']);
    expect(await hasMonitored()).toBe(true);
  });

  test('the server ends it on time while fencepost is suspended', async () => {
    const { child, ended } = await started('2s');
    child.kill('SIGSTOP');
    await until('the server has ended the sample', async () => !(await isMonitored()));
    child.kill('SIGCONT');
    expect(JSON.parse((await ended).stdout)).toMatchObject({ requests: { sampledMs: 2000 } });
  });

  test('the server drops it at its buffer limit while fencepost is suspended', async () => {
    const { child, ended } = await started('60s');
    child.kill('SIGSTOP');
    let sentMib = 0;
    for (; sentMib < 100 && (await isMonitored()); sentMib += 1)
      await raw.set('large', 'x'.repeat(mib));
    expect(sentMib).toBeLessThan(50);
    child.kill('SIGCONT');
    expect(await ended).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('ended early') as unknown,
    });
  });

  test('it ends at its own limit of bytes', async () => {
    const { ended } = await started('60s');
    await repeat(() => raw.set('large', 'x'.repeat(mib)), 50);
    expect((await ended).stderr).toContain('limit of 16 MiB');
    expect(await isMonitored()).toBe(false);
  });

  test('Ctrl-C ends it', async () => {
    const { child, ended } = await started('60s');
    child.kill('SIGINT');
    expect((await ended).code).toBe(130);
    await until('the connection is closed', async () => !(await isMonitored()));
  });

  test('a busy server is refused', async () => {
    await repeat(() => raw.eval("for i = 1, 2000 do redis.call('get', 'k') end", 0), 20);
    await expectRefusal(/busy.*commands a second/);
  });

  test('a server near its memory limit is refused', async () => {
    await configure('maxmemory', '40mb', '0');
    await expectRefusal(/maxmemory/);
  });

  test('a server without a buffer limit is refused', async () => {
    await configure('client-output-buffer-limit', 'pubsub 0 0 0', 'pubsub 32mb 8mb 60');
    await expectRefusal(/client-output-buffer-limit/);
  });

  test.each(['monitor', 'subscribe', 'wait'])(
    'an account without %s gets the remedy',
    async (name) => {
      await raw.call('ACL', 'SETUSER', name, 'on', '>secret', '~*', '&*', '+@all', `-${name}`);
      const { code, stderr } = await show(lab.target.replace('//', `//${name}:secret@`));
      expect([code, stderr]).toEqual([5, expect.stringContaining(`+${name}`)]);
      await until('the connection is closed', async () => !(await isMonitored()));
    },
  );
}
