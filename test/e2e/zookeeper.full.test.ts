/** The `ls`, `show`, `history` and `release` commands on ZooKeeper. */
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { RawZooKeeper } from '../contract/systems/zookeeper/zookeeper-seeder.ts';
import { fencepost, type Ran } from '../helpers/fencepost.ts';
import { useLab } from '../helpers/servers.ts';

const lab = useLab({ system: 'zookeeper' });
const name = '/locks/build';
/**
 * Characters that must not reach a terminal: controls except newline, and the right-to-left
 * override.
 */
const unsafe = /[^\P{Cc}\n]|\u202e/u;
let first: RawZooKeeper;
let second: RawZooKeeper;
let folder = '';

beforeAll(async () => {
  first = await RawZooKeeper.open(lab.target);
  second = await RawZooKeeper.open(lab.target);
});
beforeEach(async () => {
  await first.removeAll();
  folder = await mkdtemp(join(tmpdir(), 'fencepost-zookeeper-'));
});
afterEach(() => rm(folder, { recursive: true, force: true }));
afterAll(async () => {
  await first.close();
  await second.close();
});

function run(...args: readonly string[]): Promise<Ran> {
  return fencepost(args, { FENCEPOST_TARGET: lab.target, XDG_STATE_HOME: folder });
}

function show(...more: readonly string[]): Promise<Ran> {
  return run('show', name, '--observe', 'off', ...more);
}

/** Two contenders as Curator names them: `worker-a` holds, `worker-b` watches it. */
async function queue(): Promise<readonly [a: string, b: string]> {
  await first.makePath(name);
  const enter = (session: RawZooKeeper, letter: string): Promise<string> => {
    const guid = `${letter.repeat(8)}-1111-4111-8111-${letter.repeat(12)}`;
    const path = `${name}/_c_${guid}-lock-`;
    return session.create(path, `worker-${letter}`, 'ephemeral-sequential');
  };
  const a = await enter(first, 'a');
  const b = await enter(second, 'b');
  await second.watch(a);
  return [a, b];
}

const hex = ({ sessionId }: RawZooKeeper): string => `0x${sessionId.toString(16)}`;
const nodeOf = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

describe('ls, show and history', () => {
  test.each(['/locks/', '/locks', '/loc*'])('ls treats %s as a prefix', async (typed) => {
    await queue();
    expect((await run('ls', typed, '-o', 'name')).stdout).toBe(`${name}\n`);
  });

  test('ls shows the holder, waiter count and fencing token, with 64-bit numbers as strings', async () => {
    const [a] = await queue();
    const czxid = (await first.read(a))?.czxid.toString();
    const table = await run('ls');
    expect(table.code).toBe(0);
    expect(table.stdout).toMatch(
      new RegExp(`^/locks/build +held +worker-a +session +[\\d.]+m?s +1 +${czxid ?? ''} `, 'm'),
    );
    const { stdout } = await run('ls', '/locks/*', '-o', 'jsonl');
    expect(JSON.parse(stdout)).toMatchObject({
      name,
      state: 'held',
      recognition: { convention: 'curator-mutex' },
      lease: { kind: 'session', sessionId: hex(first) },
      fence: { kind: 'token', token: czxid, source: 'czxid' },
      waiters: { kind: 'count', count: 1 },
    });
  });

  test('show prints hexadecimal session IDs, client addresses and watches', async () => {
    const [a, b] = await queue();
    const { code, stdout } = await show();
    expect(code).toBe(0);
    expect(stdout).toMatch(/^\/locks\/build +HELD +Curator mutex .*owner worker-a @127\.0\.0\.1:/m);
    expect(stdout).toMatch(new RegExp(`^ +lease +session ${hex(first)}, timeout 10s`, 'm'));
    expect(stdout).toMatch(
      new RegExp(
        `1 +worker-b +${nodeOf(b)} +session +127\\.0\\.0\\.1:\\d+ +[\\d.]+m?s +${nodeOf(a)}$`,
        'm',
      ),
    );
    expect(stdout).toContain('Next: the session is alive: check its client');
  });

  test('a contender that keeps trying and leaving is a polling waiter, and ranks first', async () => {
    for (const path of ['/locks/a', name]) {
      await first.makePath(path);
      await first.create(`${path}/${'a'.repeat(32)}__lock__`, 'worker-a', 'ephemeral-sequential');
    }
    const listing = run('ls', '--stuck', '--observe', '500ms');
    const pending = Symbol('pending');
    while ((await Promise.race([listing, setTimeout(100, pending)])) === pending) {
      const path = `${name}/${'b'.repeat(32)}__lock__`;
      await second.remove(await second.create(path, 'worker-b', 'ephemeral-sequential'));
    }
    const [, wanted, quiet] = (await listing).stdout.split('\n');
    // The listing can also catch the contender in the queue.
    expect(wanted).toMatch(/^\/locks\/build .* (?:polling|1) /);
    expect(quiet).toMatch(/^\/locks\/a .* 0 /);
  });

  test('show of a node that is no lock names a lock that begins with its name', async () => {
    await first.create('/shard', '2');
    await first.makePath('/shard-gate');
    await first.create(`/shard-gate/${'a'.repeat(32)}__lock__`, 'a', 'ephemeral-sequential');
    expect((await run('show', '/shard')).stderr).toContain('found "/shard-gate"');
  });

  test('history lists current contenders and notes that past holders are not stored', async () => {
    await queue();
    const { code, stdout, stderr } = await run('history', name);
    expect(code).toBe(0);
    expect(stdout).toMatch(/^\d+ +worker-a .* holding .*current queue$/m);
    expect(stdout).toMatch(/^\? +worker-b .* waiting .*current queue$/m);
    expect(stderr).toMatch(/^1 grant, 1 waiting · .*ZooKeeper stores no past holders/);
    expect(stderr).toContain('child nodes created or deleted so far: 2');
  });

  test('hostile names and owners are escaped, and the printed name shows the same lock', async () => {
    const parent = '/locks/a\u202elock\\n';
    await first.makePath(parent);
    await first.create(`${parent}/lock-`, '\u001b[2J\u0007x\r', 'ephemeral-sequential');
    for (const output of ['table', 'wide', 'json', 'jsonl', 'name']) {
      const { code, stdout, stderr } = await run('ls', '-o', output);
      expect(code).toBe(0);
      expect(stdout + stderr).not.toMatch(unsafe);
    }
    const { stdout: printed } = await run('ls', '-o', 'name');
    const shown = await run('show', printed.trimEnd(), '--observe', 'off');
    expect(shown.code).toBe(0);
    expect(shown.stdout).toContain('owner \\x1b[2J\\x07x\\r');
    expect(shown.stdout).not.toMatch(unsafe);
  });

  test('a missing lock, an unreachable target and an invalid path have distinct exit codes', async () => {
    for (const [args, code, sentence] of [
      [['show', '/locks/none'], 6, '"/locks/none": no such lock'],
      [['ls', '--target', 'zk://127.0.0.1:1'], 4, 'connection refused'],
      [['show', 'locks'], 2, '"locks" is not a node path'],
      [['ls', '--target', 'zks://127.0.0.1:1'], 4, 'connection refused'],
    ] as const) {
      const ran = await run(...args);
      expect([ran.code, ran.stdout]).toEqual([code, '']);
      expect(ran.stderr).toContain(sentence);
    }
  });
});

describe('release', () => {
  const overrides = [
    ...['--observe', 'off', '--override', 'no-renewal=test'],
    ...['--override', 'owner-connection=test'],
  ];

  async function consent(): Promise<readonly string[]> {
    const { stdout } = await show('-o', 'json');
    const { expectGrant: token } = z.object({ expectGrant: z.string() }).parse(JSON.parse(stdout));
    return ['--execute', '--expect', token, '--confirm', name, '--verify', '300ms'];
  }

  async function auditLines(): Promise<readonly unknown[]> {
    const text = await readFile(join(folder, 'fencepost', 'releases.jsonl'), 'utf8');
    return text
      .trimEnd()
      .split('\n')
      .map((line): unknown => JSON.parse(line));
  }

  test.each([
    ['--holder', 'reader-b', () => [name, '--holder', 'reader-b']],
    ['its path', 'reader-b', (path: string) => [path]],
    ['default', 'reader-a', () => [name]],
  ])('reports only the reader that is selected by %s', async (_, owner, select) => {
    await first.makePath(name);
    const enter = (session: RawZooKeeper, letter: string, kind: string, data: string) =>
      session.create(`${name}/${letter.repeat(32)}__${kind}__`, data, 'ephemeral-sequential');
    await enter(first, 'a', 'rlock', 'reader-a');
    const args = [...select(await enter(second, 'b', 'rlock', 'reader-b')), ...overrides];
    await enter(second, 'c', 'lock', 'writer');
    const plan = await run('release', ...args, '-o', 'json');
    expect(plan.stdout).toContain('no waiter acquires the lock next (1 waiting)');
    const grant = /"expectGrant": "([^"]+)"/.exec(plan.stdout)?.[1] ?? '';
    const done = await run(
      ...['release', ...args, '--execute', '--confirm', args[0] ?? '', '--expect', grant],
      ...['--override', 'single-hold=test', '--verify', '300ms'],
    );
    expect(done.code, done.stdout + done.stderr).toBe(0);
    expect(done.stdout).toContain(`   was ${owner}   log `);
    const log = await run('log', '-o', 'json');
    expect(JSON.parse(log.stdout)).toMatchObject({ releases: [{ owners: [owner] }] });
  });

  test('a plan shows the node, the condition, the next waiter and that the session remains open', async () => {
    const [a] = await queue();
    const czxid = (await first.read(a))?.czxid.toString() ?? '';
    const { code, stdout } = await run('release', name, '--observe', 'off', '--verbose');
    expect(code).toBe(5);
    expect(stdout).toContain(
      `Would delete ${a} if its czxid is still ${czxid}, its parent’s czxid is`,
    );
    expect(stdout).toContain('worker-b acquires the lock next (1 waiting)');
    expect(stdout).toMatch(/REFUSED .*connected from 127\.0\.0\.1:.*\(guard owner-connection\)/);
    expect(stdout).toMatch(/warning +the holder is not notified: its session remains open/);
    expect(await first.read(a)).toBeDefined();
  });

  test('the printed command overrides both guards that can see a running session', async () => {
    await queue();
    const { stdout } = await run('release', name, '--observe=0s', '--holder-stopped=checked');
    const overridden = [...stdout.matchAll(/--override ([a-z-]+)=/g)].map(([, guard]) => guard);
    expect(overridden.sort()).toEqual(['no-renewal', 'owner-connection']);
  });

  test('a plan for a persistent node does not say that a session remains open', async () => {
    await first.makePath('/shedlock');
    await first.create('/shedlock/nightly', '2999-01-01T00:00:00.000Z');
    const { stdout } = await run('release', '/shedlock/nightly', '--observe', 'off', '--verbose');
    expect(stdout).toMatch(/warning +the holder is not notified, and its node has no session/);
    expect(stdout).not.toContain('remains open');
  });

  test.each([
    [
      ['--hold', '10m'],
      'ZooKeeper does not support --hold, because an ephemeral node cannot be transferred',
    ],
    [['--end-session'], 'without the session password'],
    [['--fence-floor', '/floor'], 'the minimum fencing token cannot be raised atomically'],
  ])('%j is refused and cannot be overridden', async (option, reason) => {
    const [a] = await queue();
    const all = [...overrides, '--override=session-may-hold-newer-grant=test', ...option];
    const { code, stdout } = await run('release', name, ...all, ...(await consent()));
    expect(code).toBe(5);
    expect(stdout).toContain(reason);
    expect(stdout).toContain('cannot be overridden');
    expect(await first.read(a)).toBeDefined();
  });

  test("deletes only the holder's node and logs the next waiter's takeover", async () => {
    const [a, b] = await queue();
    const done = await run('release', name, ...overrides, ...(await consent()));
    expect([done.code, done.stderr]).toEqual([0, '']);
    expect(done.stdout).toMatch(/^taken-over-by worker-b/m);
    expect(await first.read(a)).toBeUndefined();
    expect(await second.read(b)).toMatchObject({ data: 'worker-b' });
    const [intent, outcome] = await auditLines();
    expect(intent).toMatchObject({ kind: 'intent' });
    expect(outcome).toMatchObject({ outcome: 'taken-over-by' });
  });

  test('a stale expect token exits 6 and deletes nothing', async () => {
    const [a, b] = await queue();
    const allowed = await consent();
    await first.remove(a);
    const late = await run('release', name, ...overrides, ...allowed);
    expect(late.code).toBe(6);
    expect(late.stdout + late.stderr).toContain('nothing was deleted');
    expect(await second.read(b)).toBeDefined();
  });
});

test.each(['/locks/../build', '/locks/./build', '/locks//build'])(
  'rejects the path %s',
  async (path) => {
    expect((await run('show', path)).code).toBe(2);
  },
);
