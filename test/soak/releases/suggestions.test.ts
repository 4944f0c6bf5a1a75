/** Executes every command that `ls --stuck`, `show` and `clean` suggest for the fixtures. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import {
  executeSuggestions,
  operatorEnv,
  runLine,
} from '../../contract/on-call/release/suggested-commands.ts';
import {
  readFixtures,
  resolveTime,
  resolveWord,
} from '../../contract/locks/conventions/fixture.ts';
import { rawEtcd, seedEtcd } from '../../contract/systems/etcd/etcd-seeder.ts';
import { rawRedis } from '../../contract/systems/redis/redis-seeder.ts';
import { connect, conventionsFile, type Session } from '../../contract/systems/sql/database.ts';
import { RawZooKeeper } from '../../contract/systems/zookeeper/zookeeper-seeder.ts';
import { useLab } from '../../helpers/servers.ts';
import { until } from '../../helpers/until.ts';

type Setup = readonly (readonly string[])[];

const steps = z.array(z.string());

describe('redis', () => {
  const lab = useLab({ system: 'redis' });
  const token = 'c1a2b3c4d5e611f0a1b20242ac110002';

  /** Every lease becomes `leaseMs`, or is removed. */
  async function seed(setup: Setup, leaseMs?: number): Promise<void> {
    const raw = rawRedis(lab.target);
    await raw.flushall();
    for (const [command = '', ...args] of setup) await raw.call(command, ...args.map(resolveWord));
    for (const key of await raw.keysBuffer('*'))
      await (leaseMs === undefined ? raw.persist(key) : raw.pexpire(key, leaseMs, 'XX'));
    await raw.quit();
  }
  const follow = (name: string, setup: Setup, leaseMs?: number) =>
    executeSuggestions(lab.target, name, () => seed(setup, leaseMs));

  test.each(readFixtures('redis', steps))('%s', async (_, { setup, expect: lock, recognised }) => {
    const commands = await follow(lock.name, setup, 60_000);
    const hasOneHolder = typeof lock.owner === 'string' && !recognised.told;
    if (hasOneHolder) expect(commands.length > 0).toBe(recognised.released);
    await follow(lock.name, setup);
  });

  test('a token under a name without a lock word gets its convention', async () => {
    expect(await follow('report', [['SET', 'report', token]])).toEqual([
      expect.stringContaining('--convention redis-py'),
    ]);
  });

  test('a lease that ends soon gets --wait-expiry', async () => {
    expect(await follow('job:lock', [['SET', 'job:lock', token, 'EX', '9']], 5000)).toEqual([
      expect.stringContaining('--wait-expiry'),
    ]);
  });

  test('a dead waiter gets a plan from show, and the same command from ls and from that plan', async () => {
    const waiter = '8743c9c0-0795-4907-87fd-6c719a6b4586:1';
    const commands = await follow('fair', [
      ['RPUSH', 'redisson_lock_queue:{fair}', waiter],
      ['ZADD', 'redisson_lock_timeout:{fair}', '1', waiter],
    ]);
    expect(commands.map((command) => command.split(' ')[1])).toEqual(['clean', 'clean']);
  });
});

describe('etcd', () => {
  const lab = useLab({ system: 'etcd' });

  test.each(readFixtures('etcd', steps))('%s', async (_, { setup, expect: lock, recognised }) => {
    const raw = rawEtcd(lab.target);
    onTestFinished(() => {
      raw.close();
    });
    const commands = await executeSuggestions(lab.target, lock.name, () => seedEtcd(raw, setup));
    expect(commands.length > 0).toBe(recognised.released);
  });
});

describe('zookeeper', () => {
  const lab = useLab({ system: 'zookeeper' });
  const node = z.object({ path: z.string(), data: z.string(), ephemeral: z.boolean() });

  test.each(readFixtures('zookeeper', node))(
    '%s',
    async (_, { setup, expect: lock, recognised }) => {
      const raw = await RawZooKeeper.open(lab.target);
      onTestFinished(() => raw.close());
      const follow = (mode: 'ephemeral' | 'persistent') =>
        executeSuggestions(lab.target, lock.name, async () => {
          await raw.removeAll();
          for (const { path, data, ephemeral } of setup) {
            await raw.makePath(path.slice(0, path.lastIndexOf('/')));
            await raw.create(path, resolveTime(data), ephemeral ? mode : 'persistent');
          }
        });
      const commands = await follow('ephemeral');
      if (!Array.isArray(lock.owner)) expect(commands.length > 0).toBe(recognised.released);
      await follow('persistent');
    },
  );
});

const sqlFixtures = readFileSync(
  new URL('../../fixtures/lock-fixtures/sql.jsonl', import.meta.url),
  'utf8',
)
  .trim()
  .split('\n')
  .map(
    (line) =>
      JSON.parse(line) as {
        library: string;
        setup: string[];
        expect: { name: string; owner: string | null };
      },
  );

describe.each(['postgres', 'mysql'])('%s', (system) => {
  const lab = useLab({ system });
  let databases = 0;

  /** Each seed gets an empty database. The statement `waiting` blocks in a second session. */
  async function follow(name: string, setup: readonly string[], { waiting = '', entry = '' } = {}) {
    const database = `suggestions_${++databases}`;
    const url = lab.target.replace(/\w+$/, database);
    const admin = await connect(lab.target);
    const sessions: Session[] = [];
    const closeSessions = () => Promise.all(sessions.splice(0).map((one) => one.close()));
    onTestFinished(async () => {
      await Promise.all([closeSessions(), admin.close()]);
    });
    const seed = async () => {
      await closeSessions();
      const force = system === 'postgres' ? ' WITH (FORCE)' : '';
      await admin.query(`DROP DATABASE IF EXISTS ${database}${force}`);
      await admin.query(`CREATE DATABASE ${database}`);
      const [holder, waiter] = [await connect(url), await connect(url)];
      sessions.push(holder, waiter);
      for (const statement of setup) await holder.query(resolveTime(statement));
      if (waiting === '') return;
      waiter.query(waiting).catch(() => undefined);
      const waiters =
        system === 'postgres'
          ? 'SELECT 1 FROM pg_locks WHERE NOT granted'
          : "SELECT 1 FROM information_schema.PROCESSLIST WHERE STATE LIKE '% lock'";
      await until('it waits', async () => (await admin.query(waiters)).count > 0);
    };
    const file = join(lab.lab.folder, 'conventions.yaml');
    writeFileSync(file, conventionsFile(system, entry));
    return executeSuggestions(url, name, seed, entry === '' ? {} : { FENCEPOST_CONVENTIONS: file });
  }

  test.each(system === 'postgres' ? sqlFixtures : [])(
    '$library',
    async ({ library, setup, expect: lock }) => {
      // Only the first fixture of a library creates its table.
      const tables = sqlFixtures
        .flatMap((one) => (one.library === library ? one.setup : []))
        .filter((statement) => statement.startsWith('CREATE'));
      const commands = await follow(lock.name, [...new Set([...tables, ...setup])]);
      if (lock.owner !== null) expect(commands).not.toEqual([]);
    },
  );

  test('a session lock with a waiter gets --end-session', async () => {
    const lock = system === 'mysql' ? "SELECT GET_LOCK('42', 600)" : 'SELECT pg_advisory_lock(42)';
    const commands = await follow('42', [lock], { waiting: lock });
    expect(commands).not.toEqual([]);
    for (const command of commands) expect(command).toContain('--end-session');
  });

  test('two jobs whose leases have ended can be released in bulk', async () => {
    const admin = await connect(lab.target);
    onTestFinished(admin.close);
    await admin.query(`CREATE TABLE delayed_jobs (id int PRIMARY KEY, locked_by text, locked_at timestamp NULL, failed_at timestamp NULL);
      INSERT INTO delayed_jobs VALUES (1, 'a', '2020-01-01', NULL), (2, 'b', '2020-01-01', NULL)`);
    const env = { ...operatorEnv(lab.target), ANSWER: 'y', CONFIRMATION: '2' };
    const capture = join(env.XDG_STATE_HOME, 'locks.jsonl');
    await runLine(`fencepost ls --stuck --save ${capture}`, env);
    const bulk = `fencepost release --from ${capture} --execute`;
    const { code, output } = await runLine(bulk, env, '--observe', '100ms', '--verify', '0s');
    expect(code, output).toBe(0);
    expect((await runLine('fencepost ls -o name', env)).stdout).toBe('');
  });

  test('a row that is never released gets no release command', async () => {
    const setup = [
      'CREATE TABLE guarded (name varchar(20) PRIMARY KEY, owner varchar(20))',
      "INSERT INTO guarded VALUES ('payroll', 'worker-3')",
    ];
    const entry = 'table: guarded, columns: { name: name, owner: owner }';
    expect(await follow('payroll', setup, { entry })).not.toEqual([]);
    expect(await follow('payroll', setup, { entry: `${entry}, never-release: ask` })).toEqual([]);
  });

  test('the flag of a failed migration gets no release command', async () => {
    const setup = [
      'CREATE TABLE schema_migrations (version bigint PRIMARY KEY, dirty boolean NOT NULL)',
      'INSERT INTO schema_migrations VALUES (7, true)',
    ];
    expect(await follow('schema_migrations', setup)).toEqual([]);
  });
});
