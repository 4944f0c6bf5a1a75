/** Records that block work without being a held lock, and locks whose expiry is not the key's TTL. */
import { dirname } from 'node:path';
import { Queue, Worker } from 'bullmq';
import { expect, onTestFinished, test } from 'vitest';
import { fencepost, type Ran } from '../helpers/fencepost.ts';
import { until } from '../helpers/until.ts';
import { token, useReleaseStage } from './release-stage.ts';

const stage = useReleaseStage();
const atOnce = ['--observe', 'off'] as const;

function run(...args: readonly string[]): Promise<Ran> {
  const folder = dirname(dirname(stage.auditFile));
  return fencepost(args, { FENCEPOST_TARGET: stage.lab.target, XDG_STATE_HOME: folder });
}

async function shown(name: string): Promise<unknown> {
  return JSON.parse((await run('show', name, ...atOnce, '-o', 'json')).stdout);
}

async function rankedNames(): Promise<readonly string[]> {
  return (await run('ls', '--stuck', ...atOnce, '--no-headers')).stdout.match(/^\S+/gm) ?? [];
}

async function repairOf(name: string): Promise<string> {
  return (await run('show', name, ...atOnce)).stdout.trim().split('\n').at(-1)?.trim() ?? '';
}

test('an empty semaphore gets its waiters, and its repair wakes one', async () => {
  const { raw } = stage;
  await raw.mset('sem:41:EXISTS', 'ok', 'sem:42:EXISTS', 'ok', 'sem:43:EXISTS', 'ok');
  await raw.set('flag:EXISTS', 1);
  await raw.hset('sem:42:GRABBED', 0, Date.now() / 1000);
  await raw.rpush('sem:43:AVAILABLE', 0);
  const waiter = raw.duplicate();
  onTestFinished(() => {
    waiter.disconnect();
  });
  const popped = waiter.blpop('sem:41:AVAILABLE', 0);
  await until('it waits', async () => (await raw.info('clients')).includes('blocked_clients:1'));
  const { stdout } = await run('ls', '--stuck', ...atOnce, '-o', 'jsonl');
  const [empty, held, ...others] = stdout
    .trim()
    .split('\n')
    .map((line): unknown => JSON.parse(line));
  expect(empty).toMatchObject({ name: 'sem:41:EXISTS', waiters: { demand: { count: 1 } } });
  expect(held).toMatchObject({ name: 'sem:42:GRABBED' });
  expect([held, others]).not.toHaveProperty('0.waiters.demand');
  expect(others).toEqual([]);
  expect((await run('release', 'sem:41:EXISTS', ...atOnce)).code).toBe(5);
  const [command = '', ...words] = (await repairOf('sem:41:EXISTS')).split(' ');
  await raw.call(command, words);
  expect(await popped).toEqual(['sem:41:AVAILABLE', '0']);
});

test('a Redisson semaphore without permits is ranked while a client waits for it', async () => {
  await stage.raw.mset('exports', 0, 'visits', 0, 'lock:slots', 0);
  const waiter = stage.raw.duplicate();
  onTestFinished(() => {
    waiter.disconnect();
  });
  await waiter.subscribe('redisson_sc:{exports}', 'redisson_sc:{lock:slots}');
  expect((await rankedNames()).toSorted()).toEqual(['exports', 'lock:slots']);
});

test('a redfour lock is listed, but neither its counter nor a hash that no counter explains', async () => {
  const { raw } = stage;
  await raw.mset('lockindex', 1, 'pageindex', 2);
  const indexes = { 'lock:report': 1, 'cursor:7': 1, 'page:7': 3 };
  for (const [key, index] of Object.entries(indexes))
    await raw.multi().hset(key, { index }).pexpire(key, 60_000).exec();
  expect((await run('ls', '-o', 'name')).stdout).toBe('lock:report\n');
  expect(await rankedNames()).not.toContain('lockindex');
});

test('an archived asynq task with a chosen ID is ranked, but is no lock', async () => {
  const task = (id: string, state: string) =>
    stage.raw.hset(`asynq:{mail}:t:${id}`, { msg: 'payload', state });
  await task('daily-report', 'archived');
  await task('weekly-report', 'pending');
  await task('3f2504e0-4f89-41d3-9a0c-0305e82c3301', 'archived');
  expect(await rankedNames()).toEqual(['asynq:{mail}:t:daily-report']);
  expect((await run('ls', '-o', 'name')).stdout).toBe('');
  expect(await repairOf('asynq:{mail}:t:daily-report')).toBe(
    'asynq task delete --queue=mail --id=daily-report',
  );
});

test('the repair of a failed BullMQ job lets its ID be added again', async () => {
  const { hostname: host, port } = new URL(stage.lab.target);
  const connection = { host, port: Number(port) };
  const queue = new Queue('mail', { connection });
  onTestFinished(() => queue.close());
  const worker = new Worker('mail', () => Promise.reject(new Error('down')), { connection });
  await queue.add('report', {}, { jobId: 'daily' });
  await until('it has failed', async () => (await queue.getFailedCount()) === 1);
  await worker.close();
  const addAgain = async (): Promise<number> => {
    await queue.add('report', {}, { jobId: 'daily' });
    return queue.getWaitingCount();
  };
  expect(await addAgain()).toBe(0);
  expect(await rankedNames()).toEqual(['bull:mail:daily']);
  expect(await repairOf('bull:mail:daily')).toBe('await queue.remove("daily")');
  await queue.remove('daily');
  expect(await addAgain()).toBe(1);
});

test('a word without a lock names other records in any case, and prints no value', async () => {
  await stage.raw.mset('Invoice:7:state', 'x', 'invoice:session', token, 'other', 'x');
  await stage.raw.sadd('open-invoices', 7);
  const { stdout, stderr } = await run('ls', 'INVOICE');
  expect(stderr.match(/(?<=^ {2})\S*invoice\S*$/gim)?.toSorted()).toEqual([
    'Invoice:7:state',
    'invoice:session',
    'open-invoices',
  ]);
  expect(stdout + stderr).not.toContain(token);
});

test('the deadline of resque-lock is its lease, and a token of Huey is its owner', async () => {
  const [resque, uuid] = ['resque:lock:Graph-[42]', '3f2504e0-4f89-41d3-9a0c-0305e82c3301'];
  await stage.raw.set(resque, Math.round(Date.now() / 1000) + 3600);
  const pickled = Buffer.from(`\x80\x05\x95(\0\0\0\0\0\0\0\x8c$${uuid}\x94.`, 'latin1');
  await stage.raw.hset('huey.results.shop', 'shop.lock.report', pickled);
  expect(await shown(resque)).toMatchObject({
    state: 'held',
    recognition: { convention: 'resque-lock' },
    lease: { kind: 'ttl' },
  });
  expect(await shown('shop.lock.report')).toMatchObject({
    holders: { value: [{ owner: uuid }] },
    waiters: { kind: 'unknown' },
    notes: [{ code: 'no-ttl' }],
  });
});

test('a key with a huge name is counted, and not printed', async () => {
  await stage.raw.mset(`lock:${'x'.repeat(2_000_000)}`, token, 'lock:short', token);
  const { stdout, stderr } = await run('ls', '-o', 'json');
  expect(JSON.parse(stdout)).toMatchObject({
    locks: [{ name: 'lock:short' }],
    summary: { others: 1, holes: [expect.stringContaining('lock:xxx')] },
  });
  expect(stdout.length + stderr.length).toBeLessThan(10_000);
});

test('history without a recording ends with a command that records this lock', async () => {
  await stage.raw.mset('lock:report[7]', token, 'lock:report7', token);
  const { stderr } = await run('history', 'lock:report[7]');
  const [, pattern = ''] =
    /\n {2}fencepost watch '(.+)' --record locks.jsonl\n$/.exec(stderr) ?? [];
  expect((await run('ls', pattern, '-o', 'name')).stdout).toBe('lock:report[7]\n');
});
