/** Context-qualified lock names, production safeguards and the release account. */
import { chmod, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Redis } from 'ioredis';
import { afterAll, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { rawRedis } from '../contract/systems/redis/redis-seeder.ts';
import { fencepost, inShell } from '../helpers/fencepost.ts';
import { redisDo } from '../helpers/redis.ts';
import { useLab } from '../helpers/servers.ts';
import { onTerminal } from '../helpers/terminal.ts';
import { briefly, checked, token, unwatched } from './release-stage.ts';
import { refusingGuards } from '../helpers/refusals.ts';

const lab = useLab({ system: 'redis' });
const other = useLab({ system: 'redis' });
let raw: Redis;
let folder = '';

const inspector =
  'on >look ~* &* +@read +info +role +time +eval_ro +client|list +client|setname +pubsub|numsub +ping +command|info';
const releaser = `on >break ~* &* +@read +info +role +time +eval +eval_ro +client|list +client|setname +pubsub|numsub +ping +command|info +del +set +publish +lpop +zrem`;

beforeAll(async () => {
  raw = rawRedis(lab.target);
  await raw.call('ACL', 'SETUSER', 'inspector', ...inspector.split(' '));
  await raw.call('ACL', 'SETUSER', 'releaser', ...releaser.split(' '));
  folder = await mkdtemp(join(tmpdir(), 'fencepost-contexts-'));
  const file = join(folder, 'config.yaml');
  await writeFile(
    file,
    `version: 1
contexts:
  prod:
    target: "${lab.target}"
    username: inspector
    password: { env: LOOK }
    release: { username: releaser, password: { env: BREAK } }
    production: true
    ownerLinks: { log: "https://logs.internal/?q={owner}", pod: "https://pods.internal/{host}" }
  shared: { target: "${lab.target}", username: releaser }
  other: { target: "${other.target}" }
  hashed: { target: "${other.target}", lockNames: { 'order/*': 'lock:{sha256:32}' } }
  dead: { target: "redis://127.0.0.1:1" }
`,
  );
  await chmod(file, 0o600);
});
beforeEach(async () => {
  await raw.set('lock:job', token);
});
afterAll(async () => {
  raw.disconnect();
  await rm(folder, { recursive: true, force: true });
});

const env = (more: Readonly<Record<string, string>> = {}) => ({
  FENCEPOST_CONFIG: join(folder, 'config.yaml'),
  XDG_STATE_HOME: folder,
  LOOK: 'look',
  BREAK: 'break',
  ...more,
});
const run = (...args: string[]) => fencepost(args, env());
const release = (...args: string[]) => run('release', ...args, ...checked, ...unwatched);

async function expectToken(): Promise<string> {
  const { stdout } = await run('show', 'prod/lock:job', '--observe', 'off', '-o', 'json');
  return /"expectGrant": "(.*)"/.exec(stdout)?.[1] ?? '';
}

describe('a context-qualified lock name', () => {
  test('is shown, and the next command names the context', async () => {
    const { stdout, stderr, code } = await run('show', 'prod/lock:job', '--observe', 'off');
    expect([code, stderr]).toEqual([0, '']);
    expect(stdout).toContain(`owner      ${token}`);
    expect(stdout).toMatch(
      /fencepost release lock:job --context prod --expect \S+ --holder-stopped/,
    );
  });

  test('overrides FENCEPOST_TARGET and prints a notice', async () => {
    const args = ['show', 'prod/lock:job', '-o', 'name'];
    const { stdout, stderr } = await fencepost(args, env({ FENCEPOST_TARGET: other.target }));
    expect(stdout).toBe('lock:job\n');
    expect(stderr).toContain('using "lock:job" of context prod');
  });

  test.each([
    ['--context names what is asked', ['show', 'prod/lock:job', '--context', 'other']],
    ['no context has that name', ['show', 'prod2/lock:job', '--context', 'other']],
  ])('is taken literally when %s', async (_why, args) => {
    const { stderr, code } = await run(...args);
    expect(code).toBe(6);
    expect(stderr).toContain(`"${args[1] ?? ''}": no such lock on`);
  });

  test("shows the context's owner links and explains unavailable ones", async () => {
    const { stdout } = await run('show', 'prod/lock:job', '--observe', 'off');
    expect(stdout).toContain(`links      log   https://logs.internal/?q=${token}\n`);
    expect(stdout).toContain('pod   no link: the host of this holder is unknown');
  });

  test('is accepted by history', async () => {
    const { stdout, code } = await run('history', 'prod/lock:job');
    expect(code).toBe(0);
    expect(stdout).toContain(token);
  });
});

describe('the command that show prints', () => {
  const shown = async (...args: string[]) => {
    const { stdout } = await run('show', 'lock:job', ...args, '--observe', 'off');
    return /^ {2}(fencepost release .*)$/m.exec(stdout)?.[1] ?? '';
  };
  const fileOf = async (password: string) => {
    const file = join(folder, `password ${password}`);
    await writeFile(file, password, { mode: 0o600 });
    return file;
  };

  test('runs unchanged if one account both reads and releases', async () => {
    const next = await shown('--context', 'shared', '--password-file', await fileOf('break'));
    expect((await inShell(next, env())).stdout).toContain('Plan to release lock:job');
  });

  test('omits the password option if the context has a release account', async () => {
    const next = await shown('--context', 'prod', '--password-file', await fileOf('look'));
    expect(next).not.toContain('password');
    expect((await inShell(next, env())).stdout).toContain('Plan to release lock:job');
  });

  test('replaces a password in the URL with --ask-password', async () => {
    const url = lab.target.replace('://', '://releaser:break@');
    const next = await shown('--target', url);
    expect(next).toContain(`--target ${lab.target.replace('://', '://releaser@')} --ask-password`);
  });
});

test('the suggested command preserves the original options', async () => {
  const password = join(folder, 'password');
  await writeFile(password, 'break', { mode: 0o600 });
  const given = [
    ...['--context', 'prod', '--password-file', password, '--connect-timeout', '2500ms'],
    ...['--audit-log', join(folder, 'own.jsonl'), '--audit-copy', 'true', '--hold', '25h30m'],
  ];
  const { stdout } = await release('lock:job', ...given);
  const next = stdout.slice(stdout.lastIndexOf('fencepost release'));
  expect(next).toContain(`--context prod --password-file ${password} --connect-timeout 2s500ms`);
  expect(next).toContain('--hold 1d1h30m');
  expect(next).toContain(`--audit-log ${join(folder, 'own.jsonl')} --audit-copy true`);
});

test("rejects a name that matches both a lock and another lock's resource", async () => {
  const name = 'order/lock-7';
  await redisDo(other, ['SET', name, token]);
  for (const act of ['release', 'clean']) {
    const { stderr, code } = await run(act, name, '--context', 'hashed');
    expect(code).toBe(2);
    expect(stderr).toMatch(
      /"order\/lock-7" is ambiguous: it is the name of a lock, .*maps it to the lock lock:[0-9a-f]{32}/,
    );
    expect(stderr).toContain(`--target ${other.target}`);
  }
  const plan = await release(name, '--target', other.target);
  expect(plan.stdout).toContain(`Plan to release ${name}`);
});

describe('context test', () => {
  test('reports account permissions and unreachable contexts', async () => {
    const { stdout, stderr, code } = await run('context', 'test', 'prod', 'dead');
    expect(code).toBe(4);
    expect(stdout).toMatch(/^prod {3}redis:\/\/inspector:\*\*\*@\S+ {3}Redis .* {3}PRODUCTION$/m);
    expect(stdout).toContain('locks        1 readable');
    expect(stdout).toContain('release      yes, as far as can be checked, as releaser');
    expect(stdout).toContain('clients      yes');
    expect(stderr).toContain('context dead:\nfencepost: cannot reach redis://127.0.0.1:1');
  });

  test('names the permission required for each missing capability', async () => {
    const bare = join(folder, 'bare.yaml');
    const entry = `{ target: "${lab.target}", username: bare, password: { env: LOOK } }`;
    await writeFile(bare, `version: 1\ncontexts:\n  bare: ${entry}\n`);
    await raw.call('ACL', 'SETUSER', 'bare', 'on', '>look', '~*', '+@read', '+info', '+ping');
    const { stdout } = await run('context', 'test', '--config', bare);
    expect(stdout).toContain('release      no: EVAL was refused; grant +eval');
    expect(stdout).toContain('clients      no: CLIENT LIST was refused; grant +client|list');
  });
});

describe('chaos in production', () => {
  test.each([
    ['context', () => ['--context', 'prod']],
    ['URL', () => ['--target', lab.target]],
  ])('is refused when the target is specified by %s', async (_how, args) => {
    const scenario = 'scenarios/paused-holder-resumes.yaml';
    const { stderr, code } = await run('run', scenario, '--dry-run', ...args());
    expect(code).toBe(2);
    expect(stderr).toContain('does not allow fault injection');
  });
});

describe('a release in production', () => {
  test('requires --expect, --reason and --confirm', async () => {
    const plan = await release('prod/lock:job');
    expect(plan.code).toBe(5);
    expect(plan.stdout).toContain('(context prod, PRODUCTION)');
    expect(refusingGuards(plan.stdout)).toEqual(['same-grant', 'reason-given']);
    const grant = await expectToken();
    const unconfirmed = await release(
      ...['prod/lock:job', '--expect', grant, '--reason', 'INC-1', '--execute'],
    );
    expect(refusingGuards(unconfirmed.stdout)).toEqual(['name-confirmed']);
    expect(await raw.get('lock:job')).toBe(token);
  });

  test('uses the release account and logs the context', async () => {
    const grant = await expectToken();
    const consent = ['--confirm', 'lock:job', '--reason', 'INC-1', '--execute', ...briefly];
    const { stdout, code } = await release('prod/lock:job', '--expect', grant, ...consent);
    expect([code, stdout.split(' ')[0]]).toEqual([0, 'released']);
    expect(await raw.exists('lock:job')).toBe(0);
    const log = await readFile(join(folder, 'fencepost', 'releases.jsonl'), 'utf8');
    expect(log).toContain('"context":"prod","production":true');
    expect(log).toContain('redis://releaser:***@');
  });

  test('requires typing the name on a terminal, even with --confirm', async () => {
    const grant = await expectToken();
    const args = ['--expect', grant, '--reason', 'INC-2', '--confirm', 'lock:job', '--execute'];
    const again = ['--override', 'not-again=a test'];
    const session = onTerminal(
      ['release', 'prod/lock:job', ...args, ...again, ...checked, ...unwatched],
      env(),
    );
    await session.shows("Type the lock's name to release it: ");
    session.type('yes\r');
    expect(await session.ended()).toBe(5);
    expect(await raw.get('lock:job')).toBe(token);
  });

  test('clean also requires typing the name', async () => {
    const waiter = '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:51';
    await raw.rpush('redisson_lock_queue:{import:eu}', waiter);
    await raw.zadd('redisson_lock_timeout:{import:eu}', 1000, waiter);
    const plan = await run('clean', 'prod/import:eu', '-o', 'json');
    const leftovers = /"expect": "(.*)"/.exec(plan.stdout)?.[1] ?? '';
    const args = ['--expect', leftovers, '--reason', 'INC-3', '--confirm', 'import:eu'];
    const session = onTerminal(['clean', 'prod/import:eu', ...args, '--execute'], env());
    await session.shows("Type the lock's name to clean it: ");
    session.type('yes\r');
    expect(await session.ended()).toBe(5);
    expect(await raw.llen('redisson_lock_queue:{import:eu}')).toBe(1);
  });

  test('applies the same safeguards when the server is specified by URL', async () => {
    const { stdout, code } = await release('lock:job', '--target', lab.target);
    expect(code).toBe(5);
    expect(stdout).toContain('PRODUCTION (context prod)');
    expect(stdout).toContain('prod is production: a reason must be given');
  });

  test('does not apply the safeguards to other contexts', async () => {
    await redisDo(other, ['SET', 'lock:staging', token]);
    const { stdout, code } = await release('lock:staging', '--context', 'other');
    expect(code).toBe(5);
    // Every context requires --expect without a terminal. Only production also requires a reason.
    expect(refusingGuards(stdout)).toEqual(['same-grant']);
    expect(stdout).toContain('Plan to release lock:staging');
    expect(stdout).not.toContain('PRODUCTION');
  });
});
