/** Conclusions and suggestions rest on evidence, and a suggested command asks for what it lacks. */
import { crc32 } from 'node:zlib';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { RenewalSample } from '../../src/locks/model/lease.ts';
import { operatorOf } from '../contract/systems/sql/command-line.ts';
import { useDatabase } from '../contract/systems/sql/database.ts';
import {
  aclOf,
  RawZooKeeper,
  type RawOptions,
} from '../contract/systems/zookeeper/zookeeper-seeder.ts';
import { redisDo } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { gate } from '../helpers/tcp.ts';
import { onTerminal } from '../helpers/terminal.ts';
import { until } from '../helpers/until.ts';

/** Answers each prompt, and resolves with the exit code. */
async function answer(target: string, name: string, replies: Record<string, string>) {
  const env = { XDG_STATE_HOME: operatorOf(target).folder, FENCEPOST_TARGET: target };
  const terminal = onTerminal(['release', name, '--execute', '--verify', '0s'], env);
  for (const [question, reply] of Object.entries(replies)) {
    await terminal.shows(question);
    terminal.type(`${reply}\r`);
  }
  return terminal.ended();
}

const agree = (name: string, question = '[y/N]') => ({
  [question]: 'y',
  'Reason (': 'INC-1',
  "Type the lock's": name,
});

describe('Redis', () => {
  const lab = useLab({ system: 'redis' });

  test('locks that only lack a TTL get no bulk release', async () => {
    for (const digit of '12')
      await redisDo(lab, [
        'HSET',
        `uniquejobs:${digit.repeat(32)}:LOCKED`,
        digit.repeat(24),
        '1598506026.2',
      ]);
    const { locks, stderr } = await operatorOf(lab.target).ls('--stuck', 'uniquejobs:*');
    expect(locks).toMatchObject([
      { heldForMs: { kind: 'known' } },
      { heldForMs: { kind: 'known' } },
    ]);
    expect(stderr).not.toContain('--from');
  });

  test('every command says that a key of no known library may be data', async () => {
    await redisDo(lab, ['SET', 'device:12:lock', '3f2b8c1e-5a7d-4e9f-b1c3-7d6e5f4a3b2c']);
    for (const command of [['ls', '--stuck'], ['show'], ['release']]) {
      const { stdout, stderr } = await operatorOf(lab.target).run(...command, 'device:12:lock');
      expect(stdout + stderr).toContain('may be application data');
    }
  });

  test('a doubtful format has one remedy', async () => {
    await redisDo(lab, [
      'SET',
      'uniqueness:import',
      '4c2b10b7-8ed2-4479-85c5-75311ed6b7d5',
      'EX',
      '70000',
    ]);
    const { stdout } = await operatorOf(lab.target).run(
      'release',
      'uniqueness:import',
      '--observe=off',
    );
    expect(stdout).toMatch(/^ +fencepost release .*--convention uuid-string/m);
    expect(stdout).not.toContain('--override format-recognised');
  });

  test('the usual plan has at most three lines besides its refusals, and --verbose has the rest', async () => {
    await redisDo(lab, ['SET', 'report:lock', '7a02be10c4d14f6b']);
    const { run } = operatorOf(lab.target);
    const lines = (await run('release', 'report:lock')).stdout.trimEnd().split('\n');
    expect(lines.findIndex((line) => line.startsWith('REFUSED'))).toBe(3);
    expect((await run('release', 'report:lock', '--verbose')).stdout).toContain('owner-asked');
  });

  test('release continues the observation of show, unless the lease was renewed since', async () => {
    await redisDo(lab, ['SET', 'seen:lock', '7a02be10c4d14f6b', 'EX', '600']);
    const { run } = operatorOf(lab.target);
    const polls = async () =>
      (
        JSON.parse((await run('release', 'seen:lock', '-o', 'json')).stdout) as {
          sample: RenewalSample;
        }
      ).sample;
    await run('show', 'seen:lock');
    expect(await polls()).toMatchObject({ outcome: 'not-renewed', observations: [] });
    await redisDo(lab, ['EXPIRE', 'seen:lock', '600']);
    expect((await run('release', 'seen:lock', '--observe=1ms')).stdout).toMatch(
      /REFUSED: .*\(guards no-renewal,/,
    );
  });

  test('a host in a document, a stored expiry and a marker of work are read', async () => {
    await redisDo(
      lab,
      ['SET', 'odd:a:lock', '{\n "node": "web-3"\n}'],
      ['SET', 'odd:b:lock', '1598500000'],
      ['SET', 'odd:in-progress:17', '1', 'EX', '3610'],
      ['SET', 'odd:running', '1'],
    );
    const { locks } = await operatorOf(lab.target).ls('odd:*');
    expect(locks.toSorted((a, b) => a.name.localeCompare(b.name))).toMatchObject([
      { holders: { value: [{ place: { value: { host: 'web-3' } } }] } },
      { notes: [{}, { code: 'no-ttl', text: expect.stringContaining('ago') as string }] },
      { name: 'odd:in-progress:17' },
    ]);
    const terminal = onTerminal(['ls', 'odd:a:lock'], { FENCEPOST_TARGET: lab.target });
    await terminal.shows('@web-3');
    expect(await terminal.ended()).toBe(0);
  });

  test('the release of a constant owner asks instead of refusing', async () => {
    const name = 'resque:lock:SomeJob:1';
    await redisDo(lab, ['SET', name, 'true']);
    expect(await answer(lab.target, name, { '[y/N]': '' })).toBe(5);
    expect(
      await answer(lab.target, name, { 'stopped? [y/N]': 'y', ...agree(name, 'Continue?') }),
    ).toBe(0);
    expect((await operatorOf(lab.target).ls(name)).locks).toEqual([]);
  });
});

describe('PostgreSQL', () => {
  const database = useDatabase('postgres');

  test('the release of an idle advisory lock asks whether to end the session', async () => {
    await (await database.session()).query(database.lock(42));
    expect(await answer(database.url(), '42', agree('42'))).toBe(0);
    expect((await database.query("SELECT 1 FROM pg_locks WHERE locktype = 'advisory'")).count).toBe(
      0,
    );
  });

  test('no release is suggested for a migration that is executing', async () => {
    const session = await database.session();
    const lock = `SELECT pg_advisory_lock(${2053462845n * BigInt(crc32('app'))})`;
    await session.query(lock);
    (await database.session()).query(lock).catch(() => undefined);
    session.query('SELECT pg_sleep(600)').catch(() => undefined);
    await until(
      'a second migration has waited',
      async () =>
        (
          await database.query(
            "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'advisory' AND query_start < now() - interval '3s'",
          )
        ).count > 0,
    );
    const { locks } = await operatorOf(database.url()).ls('--stuck');
    expect(locks.map(({ diagnosis }) => diagnosis?.command?.split(' ')[1])).toEqual(['show']);
  });
});

describe('ZooKeeper', () => {
  // The disconnected sessions must outlast each test.
  const options = { minSessionTimeout: '600000', maxSessionTimeout: '600000' };
  const lab = useLab({ system: 'zookeeper', options });

  /** Queues A, B, C and D. Only C stays connected. */
  async function queue(path: string) {
    const port = lab.lab.servers[0]?.port ?? 0;
    const way = await gate(port);
    onTestFinished(() => way.stop());
    for (const owner of 'ABCD') {
      const client = await RawZooKeeper.open(
        owner === 'C' ? lab.target : lab.target.replace(`:${port}`, `:${way.port}`),
      );
      // A client without a connection cannot finish closing.
      onTestFinished(() => void client.close());
      await client.makePath(path);
      await client.create(
        `${path}/${owner.toLowerCase().repeat(32)}__lock__`,
        owner,
        'ephemeral-sequential',
      );
    }
    way.shut();
    const operator = operatorOf(lab.target);
    await until('A and B are disconnected', async () =>
      (await operator.run('release', path, '-o', 'json', '--observe', 'off')).stdout.includes(
        'deadSuccessors',
      ),
    );
    return { ...operator, lock: async () => (await operator.ls(path)).locks[0] };
  }

  test('one plan releases the disconnected sessions at the head of the queue', async () => {
    const operator = await queue('/together');
    await operator.release(await operator.lock(), ['owner-connection']);
    expect(await operator.lock()).toMatchObject({
      holders: { value: [{ owner: 'C' }] },
      waiters: { count: 1 },
    });
  });

  async function connected(options?: RawOptions) {
    const client = await RawZooKeeper.open(lab.target, options);
    onTestFinished(() => client.close());
    return client;
  }

  test('ls --stuck finds a disconnected holder without waiters, and its release asks about the holder', async () => {
    const { ls } = await queue('/alone');
    const client = await connected();
    for (const name of await client.children('/alone'))
      if (!name.startsWith('a')) await client.remove(`/alone/${name}`);
    await client.create('/alone-lock', 'E', 'ephemeral');
    expect(await ls('--stuck', '/alone*')).toMatchObject({
      locks: [{ name: '/alone', diagnosis: { cause: 'dead-holder' } }],
      summary: { stuck: { undecided: [{ names: ['/alone-lock'] }] } },
    });
    expect(await answer(lab.target, '/alone', { '[y/N]': '' })).toBe(5);
    expect(await answer(lab.target, '/alone', agree('/alone'))).toBe(0);
  });

  test('persistent locks and barriers are listed, and doubtful nodes are named', async () => {
    const client = await connected();
    await client.makePath('/app/config');
    const nodes = {
      barrier: '',
      'import.lock': 'worker-3:4121',
      view: '10.0.0.17',
      lock: '',
      'config/db': '10.0.0.5',
      version: '1.22.333',
    };
    for (const [name, data] of Object.entries(nodes)) await client.create(`/app/${name}`, data);
    const operator = operatorOf(lab.target);
    const { locks, summary } = await operator.ls('--stuck', '/app/*');
    expect(locks.map(({ name }) => name).toSorted()).toEqual(['/app/barrier', '/app/import.lock']);
    expect(summary.perhaps.names.toSorted()).toEqual(['/app/lock', '/app/view']);
    const barrier = locks.find(({ name }) => name === '/app/barrier');
    await operator.release(barrier, ['owner-connection']);
    expect(await client.read('/app/barrier')).toBeUndefined();
  });

  test('a wrong digest password is an error, and a right one with a hidden node is not', async () => {
    for (const user of ['app', 'other'])
      await (
        await connected({ acl: aclOf(`${user}:right`, 'nobody') })
      ).create(`/private-${user}`, '');
    const ls = (password: string) =>
      operatorOf(lab.target.replace('//', `//app:${password}@`)).run('ls', '/private-*');
    expect(await ls('wrong')).toMatchObject({
      code: 4,
      stderr: expect.stringContaining('wrong digest password') as string,
    });
    expect((await ls('right')).code).toBe(0);
  });

  test('the plan for a Curator latch mentions neither Hadoop nor permissions that the account has', async () => {
    const client = await connected();
    await client.makePath('/latch');
    await client.create(
      '/latch/_c_57cb3203-dc02-4199-9331-b0f69146ea30-latch-',
      'A',
      'ephemeral-sequential',
    );
    await client.create('/reused-lock', 'A', 'ephemeral');
    for (const name of ['/latch', '/reused-lock']) {
      const { stdout } = await operatorOf(lab.target).run('release', name, '--observe=off');
      expect(stdout).toContain(`Plan to release ${name}`);
      expect(stdout).not.toMatch(/Hadoop|CREATE|permission/);
    }
  });

  test('ls reports a session that waits behind its own node', async () => {
    const client = await RawZooKeeper.open(lab.target);
    onTestFinished(() => client.close());
    await client.makePath('/own');
    for (const digit of '12')
      await client.create(`/own/${digit.repeat(32)}__lock__`, 'A', 'ephemeral-sequential');
    const { ls, run } = operatorOf(lab.target);
    expect((await ls('/own')).summary.needAttention).toBe(1);
    expect((await ls('--stuck', '/own')).locks).toMatchObject([
      { diagnosis: { verdict: 'suspect' } },
    ]);
    expect((await run('show', '/own', '--observe=off')).stdout).toContain('waiting will not help');
  });

  test('a dead successor is not verified, and can be released at once', async () => {
    const operator = await queue('/apart');
    const first = await operator.release(
      await operator.lock(),
      ['owner-connection'],
      '--holder',
      'A',
    );
    expect(first).toMatch(/^BLOCKED +held by B/m);
    expect(await operator.release(await operator.lock(), ['owner-connection'])).toMatch(
      /^verified +held by C/m,
    );
  });
});
