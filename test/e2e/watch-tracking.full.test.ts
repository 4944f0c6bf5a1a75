/** `watch` with client tracking on Redis, and what `history` makes of its recording. */
import type { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { rawRedis } from '../contract/systems/redis/redis-seeder.ts';
import { fencepost } from '../helpers/fencepost.ts';
import { holdWithRedisPy, recordedWatch } from '../helpers/recorded-watch.ts';
import { useLab } from '../helpers/servers.ts';
import { until } from '../helpers/until.ts';

const lab = useLab({ system: 'redis' });
const owner = '8f14e45fceea167a5a36dedd4bea2543';
const thread = (id: number): string => `8743c9c0-0795-4907-87fd-6c719a6b4586:${id}`;
const neverPolled = ['--every', '10m'];
let raw: Redis;
beforeAll(() => {
  raw = rawRedis(lab.target);
});
beforeEach(async () => {
  await raw.flushall();
});
afterAll(() => raw.quit());

const isTracked = async (): Promise<boolean> => !(await raw.info()).includes('tracking_clients:0');

test('records the holds of redis-py without polling', async () => {
  const watch = await recordedWatch(lab.target, 'jobs:*', ...neverPolled);
  const owners = await holdWithRedisPy(lab.target, 'jobs:1', 4, 700);
  await watch.recorded({ kind: 'freed', oldOwner: owners.at(-1) });
  const { records, recording } = await watch.history('jobs:1');
  expect(records).toMatchObject(
    owners.map((value) => ({ owner: { value }, heldForMs: { kind: 'known' } })),
  );
  expect(recording).toMatchObject({ polled: [], missed: [] });
});

test('follows a random token under a name without a lock word, if the pattern names it', async () => {
  const uuid4 = '8743c9c00795490787fd6c719a6b4586';
  await raw.set('invoice:1', uuid4, 'PX', 600_000);
  const watch = await recordedWatch(lab.target, 'invoice:*', ...neverPolled);
  await raw.set('invoice:2', uuid4, 'PX', 600_000);
  await watch.recorded({ kind: 'taken', lock: 'invoice:2' });
  await raw.del('invoice:1');
  await watch.recorded({ kind: 'freed', lock: 'invoice:1' });
  expect((await watch.history('invoice:2')).records).toMatchObject([{ owner: { value: uuid4 } }]);
});

test('records a hold that cannot be read as missed, and ignores data and other names', async () => {
  await raw.set('jobs:count:a', '{"done":1}');
  const watch = await recordedWatch(lab.target, 'jobs:*:a', ...neverPolled);
  await raw.del('jobs:count:a');
  await raw.set('jobs:lock:b', owner, 'PX', 600_000);
  await raw.multi().set('jobs:lock:a', owner).del('jobs:lock:a').exec();
  await watch.recorded({ kind: 'missed' });
  expect(watch.lines({}).flatMap(({ lock }) => lock ?? [])).toEqual(['jobs:lock:a']);
  expect(await watch.history('jobs:lock:a')).toMatchObject({
    records: [],
    recording: { missed: [{ writes: 1 }] },
  });
});

test('without a pattern, tracks the locks that are named like one that it found', async () => {
  await raw.hset('orders:1', thread(1), 1);
  const watch = await recordedWatch(lab.target, ...neverPolled);
  expect((await watch.recorded({ kind: 'tracking' }, 2)).prefixes).toContain('orders:');
  await raw.hset('orders:2', thread(2), 1);
  await watch.recorded({ kind: 'taken', lock: 'orders:2' });
  expect((await watch.history('other:1')).recording.polled).toHaveLength(1);
});

test('keeps polling for locks outside the tracked prefixes', async () => {
  const watch = await recordedWatch(lab.target, '--every', '100ms');
  await raw.hset('mail:1', thread(1), 1);
  await watch.recorded({ kind: 'taken', lock: 'mail:1' });
  expect((await watch.recorded({ kind: 'tracking' }, 2)).prefixes).toContain('mail:');
});

test('polls if tracking is denied, and names the permissions that enable it', async () => {
  await raw.call('ACL', 'SETUSER', 'reader', 'on', '>pw', '~*', '+@read', '+info', '+role');
  const target = lab.target.replace('://', '://reader:pw@');
  const watch = await recordedWatch(target, 'lock:*', '--every', '100ms');
  await raw.set('lock:1', owner, 'PX', 600_000);
  await watch.recorded({ kind: 'taken' });
  const { stderr } = await watch.stop();
  expect((await watch.history('lock:1')).recording.polled).toHaveLength(1);
  const rules = /misses shorter holds: client tracking requires (.*?) \(/.exec(stderr)?.[1] ?? '';
  await raw.call('ACL', 'SETUSER', 'reader', ...rules.split(' '));
  const again = await recordedWatch(target, 'lock:*');
  expect(again.lines({ kind: 'tracking' })).toMatchObject([{ complete: true }]);
});

test.each([
  ['client-output-buffer-limit', 'pubsub 0 0 0', 'pubsub 32mb 8mb 60'],
  ['maxmemory', '40mb', '0'],
])('does not subscribe if %s is %s', async (setting, value, usual) => {
  await raw.config('SET', setting, value);
  onTestFinished(async () => {
    await raw.config('SET', setting, usual);
  });
  const watch = await recordedWatch(lab.target, 'lock:*');
  expect(await raw.client('LIST', 'TYPE', 'PUBSUB')).toBe('');
  expect((await watch.stop()).stderr).toContain('client-output-buffer-limit');
});

test('stops tracking under overload, and records that', async () => {
  const watch = await recordedWatch(lab.target, 'lock:*');
  expect(await isTracked()).toBe(true);
  await raw.eval(
    "for i = 1, 30000 do redis.call('SET', 'lock:' .. i, 1) redis.call('DEL', 'lock:' .. i) end",
    0,
  );
  await watch.recorded({ kind: 'gap' });
  await until('tracking has stopped', async () => !(await isTracked()));
  expect((await watch.stop()).stderr).toContain('writes per second');
  expect((await watch.history('lock:1')).recording.polled).toHaveLength(1);
});

test('records a lost tracking connection as a gap, and tracks again', async () => {
  const watch = await recordedWatch(lab.target, 'lock:*', ...neverPolled);
  await raw.client('KILL', 'TYPE', 'PUBSUB');
  await watch.recorded({ kind: 'gap' });
  await watch.recorded({ kind: 'tracking', complete: true }, 2);
  await raw.set('lock:1', owner, 'PX', 600_000);
  await watch.recorded({ kind: 'taken' });
});

test('history joins the recording with the counter and the release log, and draws them', async () => {
  const [name, target] = ['orders:<b>', ['--target', lab.target]];
  const counter = `redisson_lock_token:{${name}}`;
  const watch = await recordedWatch(lab.target, 'orders:*');
  for (const fence of [5, 9, 2]) {
    await raw.multi().del(name).hset(name, thread(fence), 1).set(counter, fence).exec();
    await watch.recorded({ owner: thread(fence) });
  }
  const shown = await fencepost(['show', name, ...target, '--observe', 'off', '-o', 'json']);
  const grant = (JSON.parse(shown.stdout) as { expectGrant: string }).expectGrant;
  const release = ['release', name, ...target, '--expect', grant, '--execute', '--confirm', name];
  const options = ['--observe=off', '--verify=100ms', '--reason=stuck'];
  const overrides = ['no-renewal', 'owner-connection'].map((guard) => `--override=${guard}=test`);
  const released = await fencepost([...release, ...options, ...overrides], watch.env);
  expect(released.code, released.stderr).toBe(0);
  await watch.recorded({ kind: 'freed' });
  expect(await watch.history(name, ...target)).toMatchObject({
    counter: await raw.get(counter),
    recording: { missed: [{ tokens: '3' }] },
    records: [
      { ended: { how: 'released-or-deleted' } },
      { flags: [expect.stringContaining('3 tokens')] },
      { fellFrom: '9', ended: { how: 'force-released' }, release: { reason: 'stuck' } },
    ],
  });
  const unrecorded = await fencepost(['history', name, ...target, '-o', 'json'], watch.env);
  expect(JSON.parse(unrecorded.stdout)).toMatchObject({
    records: [{ source: 'release log', fence: { token: '2' } }],
  });
  const page = await fencepost(
    ['history', name, '--recording', watch.file, '-o', 'html'],
    watch.env,
  );
  expect(page.stdout.match(/class="bar held/g)).toHaveLength(3);
  expect(page.stdout.match(/class="mark refused/g)).toHaveLength(2);
  expect(page.stdout).not.toContain('<b>');
});
