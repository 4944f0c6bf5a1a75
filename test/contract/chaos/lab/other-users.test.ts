/** Who can use the servers of a lab. Only root can start a client as another user. */
import { execFile, execFileSync } from 'node:child_process';
import { createServer } from 'node:net';
import { promisify } from 'node:util';
import mysql from 'mysql2/promise';
import { describe, expect, it, onTestFinished } from 'vitest';
import { listenOnLoopback } from '../../../../src/chaos/proxy/listen.ts';
import { parseTestSpec, startTestLab } from '../../../helpers/lab.ts';
import { rowsOf } from '../../../helpers/postgres.ts';

const otherUser = { uid: 54_320, gid: 54_320, cwd: '/' };
const request = `exec 3<>/dev/tcp/127.0.0.1/$0; printf "$1" >&3; head -c 1 <&3 | wc -c`;
/** The client outlives its shell, so that it is no descendant of this process. */
const asStranger = `(while kill -0 $$; do sleep 0.01; done; ${request}) &`;

async function isAnswered(script: string, port: number, bytes: string): Promise<boolean> {
  const words = ['-c', script, String(port), bytes];
  return (await promisify(execFile)('bash', words, otherUser)).stdout.trim() === '1';
}

async function startLab(system: string, isPrivate: boolean) {
  const spec = { ...parseTestSpec(system, undefined, []), isPrivate };
  const lab = await startTestLab(spec, isPrivate ? {} : { owner: 'nobody' });
  onTestFinished(() => lab.stop());
  return lab;
}

async function mysqlRows(url: string, sql: string): Promise<unknown> {
  const connection = await mysql.createConnection(url);
  return (await connection.query(sql).finally(() => connection.end()))[0];
}

describe.runIf(process.getuid?.() === 0)('another user', () => {
  it.each([
    ['redis', String.raw`PING\r\n`],
    ['etcd', String.raw`GET /version HTTP/1.0\r\n\r\n`],
    ['zookeeper', 'srvr'],
    ['postgres', String.raw`\0\0\0\x17\0\x03\0\0user\0postgres\0\0`],
    ['mysql', ''],
  ])('reaches a private %s only as a process of the run', async (system, bytes) => {
    const port = (await startLab(system, true)).servers[0]?.port ?? 0;
    expect(await isAnswered(request, port, bytes)).toBe(true);
    expect(await isAnswered(asStranger, port, bytes)).toBe(false);
  });

  it('reaches no server of a private Sentinel lab', async () => {
    const { servers } = await startLab('redis-sentinel', true);
    expect(servers).toHaveLength(6);
    for (const { port } of servers) {
      expect(await isAnswered(request, port, String.raw`PING\r\n`)).toBe(true);
      expect(await isAnswered(asStranger, port, String.raw`PING\r\n`)).toBe(false);
    }
  });

  it('does not reach a proxy', async () => {
    const listener = await listenOnLoopback(createServer((socket) => socket.end('x')));
    onTestFinished(() => listener.close());
    expect(await isAnswered(request, listener.endpoint.port, '')).toBe(true);
    expect(await isAnswered(asStranger, listener.endpoint.port, '')).toBe(false);
  });
});

it('a private Sentinel lab answers while the main thread is blocked', async () => {
  const { servers } = await startLab('redis-sentinel', true);
  const ping = ['-c', request, String(servers[0]?.port), String.raw`PING\r\n`];
  expect(execFileSync('bash', ping, { encoding: 'utf8', timeout: 60_000 }).trim()).toBe('1');
});

it('a private MySQL admits an account for 127.0.0.1', async () => {
  const { target } = await startLab('mysql', true);
  await mysqlRows(target, "CREATE USER shop@'127.0.0.1' IDENTIFIED BY 'pw'");
  const url = target.replace('root@', 'shop:pw@').replace(/\/app$/, '');
  expect(await mysqlRows(url, 'SELECT CURRENT_USER() AS name')).toEqual([
    { name: 'shop@127.0.0.1' },
  ]);
});

it('a lasting PostgreSQL requires the password in its URL', async () => {
  const { target } = await startLab('postgres', false);
  expect(await rowsOf(target, 'SELECT 1')).toEqual([1]);
  await expect(rowsOf(target.replace('@', 'x@'), 'SELECT 1')).rejects.toMatchObject({
    code: '28P01',
  });
});

it('a lasting MySQL requires the password in its URL, under every name of this machine', async () => {
  const { target } = await startLab('mysql', false);
  const open =
    "SELECT host FROM mysql.user WHERE user IN ('root', '') AND authentication_string = ''";
  expect(await mysqlRows(target, open)).toEqual([]);
  await expect(mysqlRows(target.replace(/:\w+@/, '@'), 'SELECT 1')).rejects.toMatchObject({
    code: 'ER_ACCESS_DENIED_ERROR',
  });
});
