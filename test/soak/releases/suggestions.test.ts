/** Runs every command that `ls --stuck`, `show` and `clean` suggest for the fixtures. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, onTestFinished, test } from 'vitest';
import { z } from 'zod';
import { readFixtures, resolveTime, resolveWord } from '../../contract/locks/conventions/fixture.ts';
import { rawEtcd, seedEtcd } from '../../contract/systems/etcd/etcd-seeder.ts';
import { rawRedis } from '../../contract/systems/redis/redis-seeder.ts';
import { connect, conventionsFile } from '../../contract/systems/sql/database.ts';
import { RawZooKeeper } from '../../contract/systems/zookeeper/zookeeper-seeder.ts';
import { fencepost, inShell, program } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';

type Env = Readonly<Record<string, string>>;

interface Plan {
  readonly guards?: readonly { name: string; level: string; state: string }[];
}

const folder = mkdtempSync(join(tmpdir(), 'fencepost-suggestions-'));
afterAll(() => {
  rmSync(folder, { recursive: true });
});

const suggestedIn = (output: string): string[] =>
  output.match(/(?<=^ +)fencepost (?:release|clean|show) (?!--from).*/gm) ?? [];

/**
 * Plans the command on a terminal, as an operator would start it. Guards that need evidence about
 * the holder may object, but no guard may require an option or be impossible to override.
 */
async function expectAccepted(command: string, env: Env): Promise<void> {
  const plan = command
    .replace(/^fencepost (\w+)/, `"${process.execPath}" "${program}" $1 -o json`)
    .replace(/^(.* release) /, '$1 --observe off ')
    .replace(/ --(?:execute|wait-expiry)/g, '')
    .replaceAll('"…"', 'INC-1');
  const OUT = join(folder, 'plan.json');
  const shell = await inShell('script -qec "$PLAN > $OUT" /dev/null', { ...env, PLAN: plan, OUT });
  const output = readFileSync(OUT, 'utf8');
  expect(output, `${command}\n${shell.stdout}`).toContain('"guards"');
  const { guards } = JSON.parse(output) as Plan;
  const refusals = guards?.filter(
    ({ name, level, state }) =>
      state === 'refused' && (level === 'hard' || name === 'format-recognised'),
  );
  expect(refusals, command).toEqual([]);
}

/** Follows the suggestions for a lock. @returns the `release` and `clean` commands among them */
async function followSuggestions(target: string, name: string, more: Env = {}): Promise<string[]> {
  const env = { FENCEPOST_TARGET: target, XDG_STATE_HOME: folder, ...more };
  const listing = await fencepost(['ls', '--stuck', '--observe', '100ms'], env);
  const commands = new Set([
    ...suggestedIn(listing.stdout + listing.stderr),
    `fencepost show '${name}'`,
  ]);
  for (const command of commands) {
    const isShow = command.startsWith('fencepost show');
    if (!isShow) await expectAccepted(command, env);
    if (!isShow && (!command.startsWith('fencepost clean') || command.includes('--execute')))
      continue;
    const { code, stdout, stderr } = await inShell(
      isShow ? `${command} --observe off` : command.replaceAll('"…"', 'INC-1'),
      env,
    );
    expect([0, 6], stderr).toContain(code);
    for (const next of suggestedIn(stdout)) commands.add(next);
  }
  return [...commands].filter((command) => !command.startsWith('fencepost show'));
}

const steps = z.array(z.string());

describe('redis', () => {
  const lab = useLab({ system: 'redis' });
  async function seed(setup: readonly (readonly string[])[], isEndless: boolean): Promise<void> {
    const raw = rawRedis(lab.target);
    await raw.flushall();
    for (const [command = '', ...args] of setup) await raw.call(command, ...args.map(resolveWord));
    for (const key of await raw.keysBuffer('*'))
      await (isEndless ? raw.persist(key) : raw.pexpire(key, 60_000, 'XX'));
    await raw.quit();
  }

  test.each(readFixtures('redis', steps))('%s', async (_, { setup, expect: lock, recognised }) => {
    await seed(setup, false);
    const commands = await followSuggestions(lab.target, lock.name);
    const hasOneHolder = typeof lock.owner === 'string' && !recognised.told;
    if (hasOneHolder) expect(commands.length > 0).toBe(recognised.released);
    await seed(setup, true);
    await followSuggestions(lab.target, lock.name);
  });

  test('a token under a name without a lock word gets its convention', async () => {
    await seed([['SET', 'report', 'c1a2b3c4d5e611f0a1b20242ac110002']], true);
    expect(await followSuggestions(lab.target, 'report')).toEqual([
      expect.stringContaining('--convention redis-py'),
    ]);
  });

  test('a dead waiter gets a clean command from each of the three', async () => {
    const waiter = '8743c9c0-0795-4907-87fd-6c719a6b4586:1';
    const queue = ['RPUSH', 'redisson_lock_queue:{fair}', waiter];
    await seed([queue, ['ZADD', 'redisson_lock_timeout:{fair}', '1', waiter]], true);
    const commands = await followSuggestions(lab.target, 'fair');
    expect(commands.map((command) => command.split(' ')[1])).toEqual(['clean', 'clean', 'clean']);
  });
});

describe('etcd', () => {
  const lab = useLab({ system: 'etcd' });

  test.each(readFixtures('etcd', steps))('%s', async (_, { setup, expect: lock, recognised }) => {
    const raw = rawEtcd(lab.target);
    await seedEtcd(raw, setup);
    raw.close();
    const commands = await followSuggestions(lab.target, lock.name);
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
      for (const isEndless of [false, true]) {
        await raw.removeAll();
        for (const { path, data, ephemeral } of setup) {
          await raw.makePath(path.slice(0, path.lastIndexOf('/')));
          await raw.create(
            path,
            resolveTime(data),
            ephemeral && !isEndless ? 'ephemeral' : 'persistent',
          );
        }
        const commands = await followSuggestions(lab.target, lock.name);
        if (!isEndless && !Array.isArray(lock.owner))
          expect(commands.length > 0).toBe(recognised.released);
      }
    },
  );
});

describe.each(['postgres', 'mysql'])('%s', (system) => {
  const lab = useLab({ system });
  async function session(...statements: readonly string[]) {
    const opened = await connect(lab.target);
    onTestFinished(opened.close);
    for (const statement of statements) await opened.query(statement);
    return opened;
  }
  function described(entry: string): Env {
    const file = join(folder, 'conventions.yaml');
    writeFileSync(file, conventionsFile(system, entry));
    return { FENCEPOST_CONVENTIONS: file };
  }

  const fixtures = readFileSync(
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

  test.each(system === 'postgres' ? fixtures : [])('$library', async ({ setup, expect: lock }) => {
    await session(...setup.map(resolveTime));
    const commands = await followSuggestions(lab.target, lock.name);
    if (lock.owner !== null) expect(commands).not.toEqual([]);
  });

  test('a session lock with a waiter gets --end-session', async () => {
    const lock = system === 'mysql' ? "SELECT GET_LOCK('42', 600)" : 'SELECT pg_advisory_lock(42)';
    await session(lock);
    (await session()).query(lock).catch(() => undefined);
    const commands = (await followSuggestions(lab.target, '42')).filter((one) =>
      one.includes(' 42 '),
    );
    expect(commands).not.toEqual([]);
    for (const command of commands) expect(command).toContain('--end-session');
  });

  test('a row that is never released gets no release command', async () => {
    await session(
      'CREATE TABLE guarded (name varchar(20) PRIMARY KEY, owner varchar(20))',
      "INSERT INTO guarded VALUES ('payroll', 'worker-3')",
    );
    const env = described(
      'table: guarded, columns: { name: name, owner: owner }, never-release: ask',
    );
    const commands = await followSuggestions(lab.target, 'payroll', env);
    expect(commands.filter((command) => command.includes('payroll'))).toEqual([]);
  });

  test('the flag of a failed migration gets no release command', async () => {
    await session(
      'CREATE TABLE schema_migrations (version bigint PRIMARY KEY, dirty boolean NOT NULL)',
      'INSERT INTO schema_migrations VALUES (7, true)',
    );
    const commands = await followSuggestions(lab.target, 'schema_migrations');
    expect(commands.filter((command) => command.includes('schema_migrations'))).toEqual([]);
  });
});
