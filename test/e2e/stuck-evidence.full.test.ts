/** Stuck locks that store no time, each beside a healthy twin, and owners that contain a secret. */
import { randomUUID } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { describe, expect, onTestFinished, test } from 'vitest';
import { parseText } from '../../src/base/domain/text.ts';
import { maskSecrets } from '../../src/locks/owner-secrets.ts';
import { enter, rawEtcd } from '../contract/systems/etcd/etcd-seeder.ts';
import { operatorOf } from '../contract/systems/sql/command-line.ts';
import { RawZooKeeper } from '../contract/systems/zookeeper/zookeeper-seeder.ts';
import { redisDo } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { onTerminal } from '../helpers/terminal.ts';
import { until } from '../helpers/until.ts';
import { days } from '../contract/systems/sql/claim-schemas.ts';
import { useDatabase } from '../contract/systems/sql/database.ts';

async function withVerdict(verdict: string, target: string, args: readonly string[]) {
  const { locks } = await operatorOf(target).ls('--stuck', '--observe=100ms', ...args);
  return locks.filter(({ diagnosis }) => diagnosis?.verdict === verdict).map(({ name }) => name);
}

const stuck = (target: string, ...args: string[]) => withVerdict('stuck', target, args);
const suspect = (target: string, ...args: string[]) => withVerdict('suspect', target, args);

/** Of two permanent records, a client keeps taking one again. */
async function expectRetakenSpared(target: string, write: (name: string) => Promise<unknown>) {
  const end = new AbortController();
  const retaking = (async () => {
    while (!end.signal.aborted) await write('/switch/busy/lock');
  })();
  const names = await stuck(target, '/switch/*', '--pattern=/switch/*/lock', '--max-hold=1s');
  end.abort();
  await retaking;
  expect(names).toEqual(['/switch/dead/lock']);
}

const secretOwner = `{"host":"web-3","token":"${randomUUID()}","password":"hunter22"}`;

async function expectNoSecret(target: string, name: string) {
  const operator = operatorOf(target);
  const { folder, run } = operator;
  const commands = [
    ['ls', name, '-o', 'wide', '--save', join(folder, 'capture.jsonl')],
    ['show', name, '--observe=100ms', '-o', 'json'],
    ['history', name],
    ['release', name, '--observe=100ms', '-o', 'json'],
  ];
  for (const command of commands) {
    const { stdout, stderr } = await run(...command);
    expect(stdout, stderr).toContain('web-3');
    expect(stdout + stderr).not.toContain('hunter22');
  }
  const [lock] = (await operator.ls(name)).locks;
  const output = await operator.release(lock, ['owner-connection', 'no-renewal']);
  expect(output).not.toMatch(/hunter22|--undo/);
  const files = readdirSync(folder, { recursive: true, encoding: 'utf8' });
  expect(files).toContain('fencepost/releases.jsonl');
  for (const file of files.filter((one) => one.includes('.json')))
    expect(readFileSync(join(folder, file), 'utf8')).not.toContain('hunter22');
}

describe('Redis', () => {
  const lab = useLab({ system: 'redis' });

  test('names markers before data that looks the same, and calls none stuck', async () => {
    await redisDo(
      lab,
      ['SET', 'autoclaim:taskiq:events', randomUUID().replaceAll('-', '')],
      ['SET', 'horizon:metrics:snapshot', '1'],
      ['SET', 'horizon:monitor:time-to-clear', '1', 'EX', '600'],
      ['SET', 'uniqueness:sync_job:1', randomUUID(), 'EX', '86400'],
      ['SET', 'uniqueness:sync_job:2', randomUUID(), 'EX', '85000'],
      ['SET', 'apikey:billing', randomUUID(), 'EX', '86400'],
      ['SET', 'greeting', 'hello'],
      ...Array.from({ length: 50 }, (_, at) => ['SET', `article:${at}:published`, '1']),
    );
    const { summary, stderr } = await operatorOf(lab.target).ls('--stuck');
    expect(summary.stuck).toMatchObject({ confirmed: 0, markers: { count: 52 } });
    expect(summary.stuck?.markers?.likeliest).toMatchObject([
      { name: 'autoclaim:taskiq:events', holds: 'owner' },
      { name: 'horizon:metrics:snapshot', holds: 'flag' },
      { count: 50 },
    ]);
    expect(summary.stuck?.ranking?.map(({ name }) => name)).toEqual([
      'uniqueness:sync_job:2',
      'autoclaim:taskiq:events',
      'horizon:metrics:snapshot',
    ]);
    expect(stderr).toContain('fencepost show autoclaim:taskiq:events');
  });

  test('--max-hold tells one long grant from many grants to the same owner', async () => {
    await redisDo(
      lab,
      ['SET', 'cache:lock:dead', 'web-1-77'],
      ['SET', 'cache:lock:busy', 'web-1-78'],
      ['SET', 'report/lock:1', randomUUID(), 'EX', '19999999845'],
      ['ACL', 'SETUSER', 'untracked', 'on', '>pw', '~*', '&*', '+@all', '-client|tracking'],
    );
    const client = new Redis(lab.target);
    const timer = setInterval(() => {
      void client
        .multi()
        .del('cache:lock:busy')
        .setnx('cache:lock:busy', 'web-1-78')
        .setnx('cache:lock:dead', 'web-1-79')
        .exec();
    }, 20);
    onTestFinished(async () => {
      clearInterval(timer);
      await client.quit();
    });
    expect(await stuck(lab.target)).toEqual([]);
    const long = ['cache:lock:dead', 'report/lock:1'];
    expect(await stuck(lab.target, '--max-hold=2s', '--pattern=*lock:*')).toEqual(long);
    // Without the pattern, a plain key may be application data.
    expect(await suspect(lab.target, 'cache:*', '--max-hold=500ms')).toEqual(['cache:lock:dead']);
    expect(
      await stuck(
        lab.target.replace('//', '//untracked:pw@'),
        '--max-hold=100ms',
        '--pattern=*lock:*',
      ),
    ).toEqual([]);
  });

  test('a renewal during the wait of --max-hold refuses the next release', async () => {
    const [name, client, { run }] = ['slow:lock', new Redis(lab.target), operatorOf(lab.target)];
    onTestFinished(async () => {
      await client.del(name);
      await client.quit();
    });
    await client.set(name, randomUUID(), 'EX', 570);
    const listing = run('ls', name, '--stuck', '--max-hold=3s');
    await until('the wait has begun', async () =>
      /tracking_clients:[1-9]/.test(await client.info('clients')),
    );
    await client.expire(name, 600);
    await listing;
    const { stdout } = await run(
      'release',
      name,
      '--observe=100ms',
      '--holder-stopped=a mistake',
      '-o',
      'json',
    );
    expect(JSON.parse(stdout)).toMatchObject({
      liveness: { verdict: 'undecided' },
      refusedBy: ['same-grant', 'no-renewal'],
    });
  });

  test('show names first the client that was active at the renewal', async () => {
    const [holder, other] = [
      new Redis(lab.target, { connectionName: 'renewer' }),
      new Redis(lab.target),
    ];
    onTestFinished(() => {
      holder.disconnect();
      other.disconnect();
    });
    await holder.set('renewed:lock', randomUUID(), 'EX', 50);
    await holder.ping();
    await other.set('other:lock', randomUUID(), 'EX', 50);
    const shown = operatorOf(lab.target).run('show', 'renewed:lock', '--verbose');
    await until('the other client is idle', async () =>
      /idle=(?:[3-9]|\d\d+) .*cmd=set/.test(String(await holder.client('LIST'))),
    );
    const timer = setInterval(() => void holder.expire('renewed:lock', 50), 100);
    const { stdout } = await shown;
    clearInterval(timer);
    expect(stdout).toMatch(/clients .*\n.*named renewer/);
  });

  test('the release of a lock that is ten minutes old asks about its holder', async () => {
    const name = `uniquejobs:${'1'.repeat(32)}:LOCKED`;
    await redisDo(lab, ['HSET', name, '1'.repeat(24), String(Date.now() / 1000 - 600)]);
    const env = { XDG_STATE_HOME: operatorOf(lab.target).folder, FENCEPOST_TARGET: lab.target };
    const terminal = onTerminal(['release', name, '--execute'], env);
    await terminal.shows('has stopped? [y/N]');
    terminal.type('n\r');
    expect(await terminal.ended()).toBe(5);
  });

  test('a secret in an owner is neither printed nor stored', async () => {
    await redisDo(lab, ['SET', 'job:lock', secretOwner, 'EX', '900']);
    await expectNoSecret(lab.target, 'job:lock');
  });

  test.each([
    ['SADD', 'SRANDMEMBER', (member: string) => [member]],
    ['ZADD', 'ZRANDMEMBER', (member: string) => ['1', member]],
  ])('a member from %s is selected with or without its secret', async (add, read, entry) => {
    const key = `running:${add}`;
    const [typed, shown, kept] = [
      secretOwner,
      secretOwner.replace('22"}', '23"}'),
      secretOwner.replace('22"}', '24"}'),
    ];
    await redisDo(lab, [add, key, ...[typed, shown, kept, 'plain'].flatMap(entry)]);
    const operator = operatorOf(lab.target);
    const outputs = [];
    for (const holder of ['plain', typed, maskSecrets(shown)]) {
      const selection = ['--convention', 'member', '--holder', holder, '--observe=100ms'];
      const detail = await operator.run('show', key, ...selection, '-o', 'json');
      const plan = await operator.run('release', key, ...selection);
      const lock = { name: key, expectGrant: /r1\.\w+/.exec(detail.stdout)?.[0] ?? '' };
      const guards = ['owner-distinct', 'owner-connection', 'not-again'];
      outputs.push(detail, plan, await operator.release(lock, guards, ...selection, '-o', 'json'));
    }
    expect(await redisDo(lab, [read, key, '9'])).toEqual(['*1', expect.anything(), kept]);
    const log = readFileSync(join(operator.folder, 'fencepost/releases.jsonl'), 'utf8');
    expect(JSON.stringify(outputs) + log).not.toContain('hunter2');
  });
});

describe('etcd', () => {
  const lab = useLab({ system: 'etcd' });
  function open() {
    const raw = rawEtcd(lab.target);
    onTestFinished(() => {
      raw.close();
    });
    return raw;
  }

  test('--max-hold spares a key that is unlocked or rewritten', async () => {
    const raw = open();
    const lock = (name: string) => raw.put(name).value('locked').exec();
    await Promise.all(['/switch/dead/lock', '/switch/busy/lock'].map(lock));
    await raw.put('/switch/free/lock').value('unlocked');
    await expectRetakenSpared(lab.target, lock);
    await raw.delete().prefix('/switch/');
  });

  test('a holder that detached its key is suspect once the lease in its name has ended', async () => {
    const raw = open();
    for (const name of ['/dead/core/lock', '/healthy/core/lock'].map(parseText)) {
      const { key, lease } = await enter(raw, name, '', 600);
      await raw.put(key).value(randomUUID());
      await enter(raw, name, '', 600);
      if (name.startsWith('/dead')) await raw.leaseClient.leaseRevoke({ ID: lease });
    }
    expect(await suspect(lab.target)).toEqual(['/dead/core/lock']);
    const { stdout } = await operatorOf(lab.target).run('show', '/dead/core/lock');
    expect(stdout.match(/never renewed/g)).toHaveLength(1);
  });

  test('a secret in an owner is neither printed nor stored', async () => {
    await enter(open(), parseText('/locks/job'), secretOwner, 900);
    await expectNoSecret(lab.target, '/locks/job');
  });
});

describe('ZooKeeper', () => {
  const lab = useLab({ system: 'zookeeper' });
  async function contend(path: string, owner: string) {
    const session = await RawZooKeeper.open(lab.target);
    onTestFinished(() => session.close());
    await session.makePath(path);
    await session.create(`${path}/_c_${randomUUID()}-lock-`, owner, 'ephemeral-sequential');
  }

  test('--max-hold spares a persistent node that is rewritten', async () => {
    const raw = await RawZooKeeper.open(lab.target);
    onTestFinished(() => raw.close());
    for (const parent of ['/switch/dead', '/switch/busy']) {
      await raw.makePath(parent);
      await raw.create(`${parent}/lock`, 'worker-1');
    }
    await expectRetakenSpared(lab.target, (name) => raw.setData(name, 'worker-1'));
    await raw.removeTree('/switch');
  });

  test('--max-hold finds a node that a live session forgot, and spares a leader', async () => {
    for (const path of ['/locks/a', '/leader']) await contend(path, '');
    expect(await stuck(lab.target)).toEqual([]);
    expect(await stuck(lab.target, '--max-hold=200ms')).toEqual(['/locks/a']);
  });

  test('a secret in an owner is neither printed nor stored', async () => {
    await contend('/locks/job', secretOwner);
    await expectNoSecret(lab.target, '/locks/job');
  });
});

describe.each(['postgres', 'mysql'] as const)('%s', (system) => {
  const database = useDatabase(system);

  test('a parent is no owner, a list names the worker, and an open value has candidates', async () => {
    await database.query(`
      CREATE TABLE sites (id int PRIMARY KEY, node_id int NOT NULL, server_id int NOT NULL, status varchar(20), updated_at timestamp NULL);
      INSERT INTO sites VALUES (1, 4, 7, 'installing', ${days}), (2, 4, 7, NULL, ${days});
      CREATE TABLE tasks (id int PRIMARY KEY, status varchar(20), worker_ids json, started_at timestamp NULL);
      INSERT INTO tasks VALUES (1, 'RUNNING', '["w-1", "w-2"]', ${days}), (2, 'READY', '["w-1"]', NULL)`);
    const { ls, run } = operatorOf(database.url());
    expect((await ls('--stuck')).summary.stuck).toMatchObject({ confirmed: 0, oldClaims: 2 });
    expect((await ls('--table', 'sites')).locks).toMatchObject([{ holders: { kind: 'unknown' } }]);
    expect((await ls('--table', 'tasks')).locks).toMatchObject([
      { holders: { value: [{ owner: 'w-2' }] } },
    ]);
    const { stdout } = await run('show', 'sites:1', '--observe=1ms');
    expect(stdout).toContain('status: NULL (1 sampled row)');
    expect(stdout).not.toMatch(/--set \S*_id/);
  });

  test('only the finished rows of the same job show that a row is overdue', async () => {
    const ago = (seconds: number) => `now() - interval '${seconds}' second`;
    const finished = (job: string, seconds: number) =>
      `('${job}', 'success', ${ago(9000)}, ${ago(9000 - seconds)})`;
    const rows = [
      ...['quick', 'new', 'uneven'].map((job) => `('${job}', 'running', ${ago(300)}, NULL)`),
      ...Array.from({ length: 60 }, (_, at) => finished(at < 30 ? 'quick' : 'uneven', 2)),
      finished('uneven', 1200),
    ];
    await database.query(`
      CREATE TABLE cron_schedule (id serial PRIMARY KEY, job_code varchar(20), status varchar(9), executed_at timestamp NULL, finished_at timestamp NULL);
      INSERT INTO cron_schedule (job_code, status, executed_at, finished_at) VALUES ${rows.join()}`);
    expect(await suspect(database.url(), '--table=cron_schedule')).toEqual(['cron_schedule:1']);
  });

  test.each([
    ['queue_manager_id', true],
    ['owner_id', false],
  ])('without a waiting row to compare with, a release clears %s: %s', async (column, clears) => {
    await database.query(`
      CREATE TABLE ${column}_jobs (id int PRIMARY KEY, status varchar(9), ${column} varchar(36), heartbeat timestamp NULL);
      INSERT INTO ${column}_jobs VALUES (1, 'picked', '${randomUUID()}', ${days})`);
    const { stdout } = await operatorOf(database.url()).run(
      'show',
      `${column}_jobs:1`,
      '--observe=1ms',
    );
    expect(stdout).toContain('--set');
    expect(stdout.includes(`${column}=NULL`)).toBe(clears);
  });

  test('a heartbeat that never advanced shows nothing in the first hour', async () => {
    const ago = (minutes: number) => `now() - interval '${minutes}' minute`;
    await database.query(`
      CREATE TABLE queue_jobs (id int PRIMARY KEY, status varchar(20), started_at timestamp NULL, heartbeat timestamp NULL);
      INSERT INTO queue_jobs VALUES (1, 'running', ${ago(7)}, ${ago(7)}), (2, 'running', ${ago(9)}, ${ago(7)}), (3, 'running', ${ago(90)}, ${ago(90)})`);
    expect(await suspect(database.url(), '--table=queue_jobs')).toEqual([
      'queue_jobs:2',
      'queue_jobs:3',
    ]);
  });
});

describe('a row of ShedLock', () => {
  const database = useDatabase('postgres');

  test('--max-hold takes its time for a suspicion, and an observation for a proof', async () => {
    await database.query(`
      CREATE TABLE shedlock (name text PRIMARY KEY, lock_until timestamptz, locked_at timestamptz, locked_by text);
      INSERT INTO shedlock VALUES ('slow-clock', now() + interval '27m', now() - interval '3m', 'pod-2')`);
    expect(await suspect(database.url(), '--max-hold=2m', '--observe=off')).toEqual(['slow-clock']);
    expect(await stuck(database.url(), '--max-hold=300ms')).toEqual(['slow-clock']);
  });
});
