import { execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { z } from 'zod';
import { listRecords, type LabRecord } from '../../../src/chaos/lab/records.ts';
import { openProcessReader } from '../../../src/base/platform/processes/process-evidence.ts';
import { fencepost, startFencepost, type Ran } from '../../helpers/fencepost.ts';
import { until } from '../../helpers/until.ts';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';
import { removeAfterCleanup } from '../../helpers/state-folder.ts';

const reader = openProcessReader();
let state: string;

/** A private state directory separates these labs from those of other tests. */
beforeAll(() => {
  state = mkdtempSync(join(tmpdir(), 'fencepost-state-'));
});
afterAll(async () => {
  await lab('down', '--all');
  await removeAfterCleanup(state);
});

function lab(...args: readonly string[]): Promise<Ran> {
  return fencepost(['lab', ...args], { XDG_STATE_HOME: state });
}

test('fails promptly if the state directory cannot be created', async () => {
  for (const place of ['/proc/none', '/dev/null/none']) {
    const running = startFencepost(['lab', 'up', 'redis'], { XDG_STATE_HOME: place });
    // A hung process does not handle SIGTERM.
    const deadline = setTimeout(() => running.child.kill('SIGKILL'), 30_000);
    const { stderr, code } = await running.ended;
    clearTimeout(deadline);
    expect(code).toBe(2);
    expect(stderr).toMatch(new RegExp(`^fencepost: .*"${place}`, 'm'));
    expect(stderr).not.toContain('internal error');
  }
});

const startedShape = z.object({
  id: z.string(),
  target: z.string(),
  folder: z.string(),
  servers: z.array(z.object({ pid: z.number(), port: z.number() })),
});
const statusShape = z.object({
  schemaVersion: z.literal(1),
  labs: z.array(startedShape.extend({ state: z.string(), ageMs: z.number() })),
});

async function up(...args: readonly string[]): Promise<z.infer<typeof startedShape>> {
  const { stdout, stderr, code } = await lab('up', ...args, '-o', 'json');
  expect({ stderr, code }).toMatchObject({ code: 0 });
  return startedShape.parse(JSON.parse(stdout));
}

async function status(): Promise<z.infer<typeof statusShape>['labs']> {
  return statusShape.parse(JSON.parse((await lab('status', '-o', 'json')).stdout)).labs;
}

function records(): readonly LabRecord[] {
  return listRecords({ XDG_STATE_HOME: state });
}

async function runs(pid: number): Promise<boolean> {
  const facts = await reader.read(pid);
  return facts !== undefined && facts.state !== 'Z';
}

describe('fencepost lab up, status and down', () => {
  afterEach(async () => {
    await lab('down', '--all');
  });

  test('up prints the target URL alone on stdout, and the lab outlives the command', async () => {
    const { stdout, stderr, code } = await lab('up', 'redis');
    expect(code).toBe(0);
    const port = /^redis:\/\/127\.0\.0\.1:(\d+)\n$/.exec(stdout)?.[1];
    // Messages about cleaning up killed runs may come first.
    expect(stderr).toMatch(
      /^(fencepost: removed .*\n)*fencepost: lab redis-\w+ is running; to stop it: fencepost lab down redis-\w+\n$/,
    );
    expect(await queryRedis(Number(port), [['PING']])).toBe('+PONG\r\n');
  });

  test('several labs run concurrently, and down stops only the named one', async () => {
    const [one, two] = await Promise.all([up('redis'), up('redis', '--option', 'maxmemory=8mb')]);
    expect((await status()).map(({ id, state }) => [id, state]).sort()).toEqual(
      [
        [one.id, 'running'],
        [two.id, 'running'],
      ].sort(),
    );
    expect((await lab('down', one.id)).code).toBe(0);
    expect((await status()).map(({ id }) => id)).toEqual([two.id]);
    expect(await queryRedis(two.servers[0]?.port ?? 0, [['PING']])).toBe('+PONG\r\n');
    expect(existsSync(one.folder)).toBe(false);
  });

  test('down requires an ID when several labs are running', async () => {
    const labs = [await up('redis'), await up('redis')];
    const { stderr, code } = await lab('down');
    expect(code).toBe(2);
    for (const { id } of labs) expect(stderr).toContain(id);
  });

  test('a cluster of three is listed with its three processes, and down ends them all', async () => {
    const started = await up('etcd', '--members', '3');
    expect(started.servers).toHaveLength(3);
    expect(started.target.split(',')).toHaveLength(3);
    const table = (await lab('status')).stdout;
    expect(table).toContain(started.servers.map(({ pid }) => pid).join(','));
    expect((await lab('down')).stderr).toContain(`fencepost: stopped ${started.id}\n`);
    for (const { pid } of started.servers) expect(await runs(pid)).toBe(false);
  });

  test('status shows a lab as stopped after its server is killed', async () => {
    const started = await up('redis');
    process.kill(started.servers[0]?.pid ?? 0, 'SIGKILL');
    await until('the lab is stopped', async () => (await status())[0]?.state === 'stopped');
  });

  test('down and status exit 0 when no lab is running', async () => {
    for (const command of ['down', 'status']) {
      const { stdout, stderr, code } = await lab(command);
      expect({ stdout, code }).toEqual({ stdout: '', code: 0 });
      // Messages about cleaning up another test's killed run may come first.
      expect(stderr).toMatch(/(?:^|\n)fencepost: no lab is running\n$/);
    }
  });

  test('down waits for a starting lab and removes it', async () => {
    const starting = startFencepost(['lab', 'up', 'redis', '-o', 'json'], {
      XDG_STATE_HOME: state,
    });
    await until('its record is there', () => records().length === 1);
    const { stderr } = await lab('down', '--all');
    const started = startedShape.parse(JSON.parse((await starting.ended).stdout));
    expect(stderr).toContain(`fencepost: stopped ${started.id}\n`);
    for (const { pid } of started.servers) expect(await runs(pid)).toBe(false);
    expect(existsSync(started.folder)).toBe(false);
    expect(records()).toEqual([]);
  });

  test('the next lab command cleans up after up is killed during startup', async () => {
    const starting = startFencepost(['lab', 'up', 'zookeeper'], { XDG_STATE_HOME: state });
    await until('a server is noted down', () => records()[0]?.servers.length === 1);
    const [record] = records();
    starting.child.kill('SIGKILL');
    await starting.ended;
    // A command with an unknown lab name does no cleanup.
    expect((await lab('down', 'nosuch')).code).toBe(2);
    expect(existsSync(record?.folder ?? '')).toBe(true);
    expect(await status()).toEqual([]);
    expect(existsSync(record?.folder ?? '')).toBe(false);
    for (const { pid } of record?.servers ?? []) expect(await runs(pid)).toBe(false);
  });

  test('a lab is cleaned up even if its state directory was removed', async () => {
    const started = await up('redis');
    rmSync(join(state, 'fencepost'), { recursive: true });
    await lab('status');
    expect(existsSync(started.folder)).toBe(false);
    for (const { pid } of started.servers) expect(await runs(pid)).toBe(false);
  });

  test('a lab that runs under another state folder is left alone', async () => {
    const started = await up('redis');
    const elsewhere = mkdtempSync(join(tmpdir(), 'fencepost-state-'));
    await fencepost(['lab', 'down', '--all'], { XDG_STATE_HOME: elsewhere });
    rmSync(elsewhere, { recursive: true });
    expect((await status()).map(({ id, state }) => [id, state])).toEqual([[started.id, 'running']]);
  });

  test.each([
    [['up', 'reddis'], 'the lab cannot start "reddis"', 'did you mean redis?'],
    [['up', 'redis', '--members', '4'], 'a redis lab cannot have "4" members', '--members 1 or 3'],
    [['up', 'redis', '--option', 'x'], 'option "x" has no "="', 'write --option name=value'],
    [['install', 'etcdd'], 'the lab cannot install "etcdd"', 'did you mean etcd?'],
    [['down', 'redis-1'], 'there is no lab "redis-1"', 'fencepost lab status'],
    [
      ['down', 'redis-1', '--all'],
      '"redis-1" and --all cannot be used together',
      'remove one of the options',
    ],
  ])('lab %j is refused in one sentence', async (args, sentence, hint) => {
    const { stdout, stderr, code } = await lab(...args);
    expect({ stdout, code }).toEqual({ stdout: '', code: 2 });
    expect(stderr).toContain(`fencepost: ${sentence}\n`);
    expect(stderr).toContain(hint);
  });

  test('install lists the servers and versions when all are present', async () => {
    const { stdout, stderr, code } = await lab('install', '-o', 'json');
    expect({ stderr, code }).toEqual({ stderr: '', code: 0 });
    const shape = z.object({
      servers: z.array(z.object({ name: z.string(), version: z.string(), from: z.string() })),
    });
    const { servers } = shape.parse(JSON.parse(stdout));
    expect(servers.map(({ name }) => name)).toEqual([
      'redis',
      'etcd',
      'zookeeper',
      'java',
      'postgres',
      'mysql',
    ]);
    for (const { version } of servers) expect(version).toMatch(/^\d+\.\d+/);
  });

  test('without apt, install names the missing program and exits 4', async () => {
    const env = { XDG_CACHE_HOME: state, PATH: '/nowhere', JAVA_HOME: '', ZOOKEEPER_HOME: '' };
    const { stderr, code } = await fencepost(['lab', 'install', 'etcd'], env);
    expect(code).toBe(4);
    expect(stderr).toContain('fencepost: not found: etcd\n');
    expect(stderr).toContain('etcd on PATH');
  });
});

describe('a lab of a run that is killed', () => {
  const ownerShape = z.object({ id: z.string(), folder: z.string(), pids: z.array(z.number()) });
  const script = fileURLToPath(new URL('../../fixtures/lab-owner.mjs', import.meta.url));

  async function startOwner(
    system: string,
    members: number,
  ): Promise<z.infer<typeof ownerShape> & { readonly child: ChildProcess }> {
    const child = spawn(process.execPath, [script, system, String(members)], {
      env: { ...process.env, XDG_STATE_HOME: state },
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const line = await new Promise<string>((resolve, reject) => {
      child.stdout.setEncoding('utf8').once('data', resolve);
      child.once('exit', () => {
        reject(new Error('the owner ended early'));
      });
    });
    const owner = ownerShape.parse(JSON.parse(line));
    expect(await Promise.all(owner.pids.map(runs))).not.toContain(false);
    return { ...owner, child };
  }

  async function expectNothingLeft(owner: z.infer<typeof ownerShape>): Promise<void> {
    await until('the lab is removed', () => !existsSync(owner.folder));
    for (const pid of owner.pids) expect(await runs(pid)).toBe(false);
    expect((await status()).map(({ id }) => id)).not.toContain(owner.id);
  }

  test.each([
    ['redis', 1],
    ['zookeeper', 3],
  ])(
    'kill -9 leaves no server of %s ×%i, no stopped worker and no folder',
    async (system, members) => {
      const owner = await startOwner(system, members);
      owner.child.kill('SIGKILL');
      await expectNothingLeft(owner);
    },
  );

  test('the next lab command cleans up if the reaper is also killed', async () => {
    const owner = await startOwner('redis', 1);
    const record = join(state, 'fencepost', 'labs', `${owner.id}.json`);
    const reaper = await until('its reaper runs', () => findReaper(owner.child.pid ?? 0));
    process.kill(reaper, 'SIGKILL');
    owner.child.kill('SIGKILL');
    await until('the owner is gone', async () => !(await runs(owner.child.pid ?? 0)));
    // Cleanup covers other state directories, so another test's command may run it first.
    const left = existsSync(owner.folder);
    const { stderr } = await lab('status');
    const removed = `removed lab ${owner.id}, left over from an earlier run`;
    if (left && !stderr.includes(removed))
      await until('another removed it', () => !existsSync(record));
    await expectNothingLeft(owner);
  });

  test('is removed only after the run ends, even if its record is missing', async () => {
    const owner = await startOwner('redis', 1);
    rmSync(join(state, 'fencepost', 'labs', `${owner.id}.json`));
    await lab('down', '--all');
    expect(await Promise.all(owner.pids.map(runs))).not.toContain(false);
    owner.child.kill('SIGKILL');
    // The reaper removes the lab. A lab command does if the record was deleted before the reaper
    // read it.
    await until('the lab is removed', async () => (await status(), !existsSync(owner.folder)));
    await expectNothingLeft(owner);
  });

  test('is not removed by status or down --all while the run is alive', async () => {
    const owner = await startOwner('redis', 1);
    expect((await lab('down', '--all')).stderr).toMatch(/fencepost: no lab is running\n$/);
    expect((await status()).map(({ id }) => id)).toEqual([owner.id]);
    owner.child.kill('SIGKILL');
    await expectNothingLeft(owner);
  });
});

/**
 * Finds the reaper child by file name or process title. Uses /proc on Linux, where ps may be
 * missing.
 */
function findReaper(parent: number): number | undefined {
  const all = process.platform === 'linux' ? readdirSync('/proc').flatMap(inProc) : byPs();
  return all.find(({ ppid, args }) => ppid === parent && args.includes('reaper'))?.pid;
}

interface Listed {
  readonly pid: number;
  readonly ppid: number;
  readonly args: string;
}

function byPs(): readonly Listed[] {
  const lines = execFileSync('ps', ['-Ao', 'pid=,ppid=,args='], { encoding: 'utf8' }).split('\n');
  return lines.map((line) => {
    const [pid, ppid, ...args] = line.trim().split(/\s+/);
    return { pid: Number(pid), ppid: Number(ppid), args: args.join(' ') };
  });
}

function inProc(name: string): readonly Listed[] {
  if (!/^\d+$/.test(name)) return [];
  try {
    const [, ppid] = readFileSync(`/proc/${name}/stat`, 'utf8')
      .replace(/^.*\) /s, '')
      .split(' ');
    const args = readFileSync(`/proc/${name}/cmdline`, 'utf8');
    return [{ pid: Number(name), ppid: Number(ppid), args }];
  } catch {
    // The process has exited.
    return [];
  }
}
