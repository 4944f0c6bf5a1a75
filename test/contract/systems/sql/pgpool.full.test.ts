/** Ending a session behind Pgpool-II. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { silentServer } from '../../../helpers/tcp.ts';
import { until } from '../../../helpers/until.ts';
import { operatorOf } from './command-line.ts';
import { connect, useDatabase } from './database.ts';

const database = useDatabase('postgres');

/** Starts Pgpool-II for one test, and returns its URL. */
async function startPgpool(failover: 'on' | 'off'): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-pgpool-'));
  const placeholder = await silentServer();
  const folders = ['socket_dir', 'pcp_socket_dir', 'wd_ipc_socket_dir', 'logdir'];
  const settings = {
    ...Object.fromEntries(folders.map((name) => [name, folder])),
    backend_clustering_mode: 'streaming_replication',
    sr_check_user: 'postgres',
    backend_hostname0: '127.0.0.1',
    backend_port0: new URL(database.url()).port,
    failover_on_backend_shutdown: failover,
    listen_addresses: '127.0.0.1',
    port: placeholder.port,
    pcp_listen_addresses: '',
    pid_file_name: join(folder, 'pid'),
    pool_passwd: '',
    num_init_children: 6,
  };
  const lines = Object.entries(settings).map(([name, value]) => `${name} = '${value}'\n`);
  writeFileSync(join(folder, 'pgpool.conf'), lines.join(''));
  writeFileSync(join(folder, 'pcp.conf'), '');
  await placeholder.stop();
  const args = ['-n', '-f', 'pgpool.conf', '-F', 'pcp.conf'];
  const child = spawn('/usr/sbin/pgpool', args, { cwd: folder });
  const closed = once(child, 'close');
  onTestFinished(async () => {
    child.kill('SIGINT');
    await closed;
    rmSync(folder, { recursive: true });
  });
  let log = '';
  child.stderr.on('data', (text: Buffer) => (log += text.toString()));
  await until('Pgpool-II listens', () => log.includes('successfully started'));
  return database.url().replace(/:\d+\//, `:${placeholder.port}/`);
}

/** Takes a lock through one URL, and ends its session through another, as a script does. */
async function endSession(key: string, holderUrl: string, target: string, ...flags: string[]) {
  const holder = await connect(holderUrl);
  onTestFinished(() => holder.close());
  await holder.query(`SELECT pg_advisory_lock(${key})`);
  const operator = operatorOf(target);
  const [lock] = (await operator.ls(key)).locks;
  const ran = await operator.run(
    ...['release', key, '--end-session', '--execute', '--expect', lock?.expectGrant ?? ''],
    ...['--confirm', key, '--holder-stopped', 'checked', '--observe', '100ms', '--verify', '0s'],
    ...['--override', 'session-may-hold-newer-grant=checked', '-o', 'json', ...flags],
  );
  const { count } = await database.query(`SELECT FROM pg_locks WHERE objid = ${key}`);
  return { ...ran, isHeld: count === 1 };
}

async function isAttached(url: string): Promise<boolean> {
  const client = await connect(url).catch(() => undefined);
  await client?.close();
  return client !== undefined;
}

test('a Pgpool-II that would fail over refuses the release', async () => {
  const url = await startPgpool('on');
  const { code, stdout, isHeld } = await endSession('1', url, url);
  expect(JSON.parse(stdout)).toMatchObject({ refusedBy: ['side-effects'] });
  expect([code, isHeld, await isAttached(url)]).toEqual([5, true, true]);
});

test('with an override, that Pgpool-II does detach the server', async () => {
  const url = await startPgpool('on');
  await endSession('2', url, url, '--override', 'side-effects=a failover is acceptable');
  await until('the server is detached', async () => !(await isAttached(url)));
});

test('with the setting off, the session ends and the server stays attached', async () => {
  const url = await startPgpool('off');
  const { code, stdout, isHeld } = await endSession('3', url, url);
  expect([code, isHeld, await isAttached(url)], stdout).toEqual([0, false, true]);
});

test('a direct connection cannot tell, so a script gets the warning', async () => {
  const { code, stderr } = await endSession('4', await startPgpool('off'), database.url());
  expect(code).toBe(0);
  expect(stderr).toContain('failover_on_backend_shutdown');
});
