/** JSON fields, exit codes, error codes and metric names of the commands that read a server. */
import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { Etcd3 } from 'etcd3';
import { Redis } from 'ioredis';
import zookeeper from 'node-zookeeper-client';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { expectJson, expectLines } from './baseline.ts';
import { Workspace, type Result } from './workspace.ts';

const workspace = new Workspace();
const owner = '9f31c0aa55e2417d';
const guardNames = /\.(?:guards\[\]\.name|executed)$/;
let redis: Redis;
let target: string;

const json = (command: string, url = target): Promise<Result> =>
  workspace.run(`${command} --target ${url} -o json`);

beforeAll(async () => {
  ({ target } = await workspace.labUp('redis'));
  redis = new Redis(target);
  await redis.set('lock:order', owner, 'PX', 3_000_000);
  await redis.hset('acme:nightly:lock', { holder: `web/42/${owner}`, since: '1' });
  await redis.set('acme:nightly:fence', '7');
});
afterAll(async () => {
  redis.disconnect();
  await workspace.close();
});

test.each([
  ['ls', 'ls --conventions conventions.yaml', 0],
  ['ls-diff', 'ls --diff capture.jsonl', 0],
  ['show', 'show lock:order --observe 100ms', 0],
  ['history', 'history lock:order', 0],
  ['release-gone', 'release lock:absent', 6],
])('%s: %s', async (name, command, code) => {
  expectJson(name, await json(command), code);
});

test('audit applies a profile and waivers', async () => {
  const result = await json(
    'audit --check R02,R04,R10,R11,R17 --profile profile.yaml --waivers waivers.yaml',
  );
  expectJson('audit', result, 1, /\.(?:id|state|severity|verdict)$/);
  expect(result.stdout).toContain('"waived"');
});

test('context test', async () => {
  await workspace.run(`context add lab ${target} --config lab.yaml`);
  expectJson('context-test', await workspace.run('context test lab --config lab.yaml -o json'), 0);
});

test('release refuses, detects another owner, and appends to an existing log', async () => {
  await redis.set('lock:stuck', owner, 'PX', 3_000_000);
  const release = 'release lock:stuck --observe 100ms --audit-log release-log.jsonl';
  const plan = await json(release);
  expectJson('release-refused', plan, 5, guardNames);
  const { expectGrant: token } = JSON.parse(plan.stdout) as { expectGrant: string };
  const execute = `${release} --execute --expect ${token} --confirm lock:stuck --reason maintenance --verify 100ms --override no-renewal=owner-was-stopped --override owner-connection=owner-was-stopped`;
  expectJson('release', await json(execute), 0);
  expect(await redis.set('lock:stuck', `${owner}00`, 'PX', 3_000_000, 'NX')).toBe('OK');
  expectJson('release-changed', await json(execute), 6);
  expect((await workspace.run('log --verify --audit-log release-log.jsonl')).code).toBe(0);
});

test('clean', async () => {
  await redis.rpush('redisson_lock_queue:{fair}', '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:51');
  await redis.zadd('redisson_lock_timeout:{fair}', 1, '6e1c2d34-0a1b-4c5d-8e9f-a0b1c2d3e4f5:51');
  expectJson('clean', await json('clean fair'), 5, guardNames);
});

test('watch keeps its events, metric names and labels', async () => {
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  await once(server.close(), 'close');
  const { child, ended } = workspace.start(
    `watch lock:order* --target ${target} --metrics ${address} --events history.jsonl -o jsonl`,
  );
  onTestFinished(() => void child.kill());
  if (child.stdout !== null) await once(child.stdout, 'data');
  await vi.waitFor(async () => {
    const text = await (await fetch(`http://${address}/metrics`)).text();
    const types = text.match(/(?<=^# TYPE ).*/gm) ?? [];
    const labels = [...text.matchAll(/^(\w+)\{(.*)\}/gm)].flatMap(([, name = '', pairs = '']) =>
      (pairs.match(/\w+(?==")/g) ?? []).map((label) => `${name}{${label}}`),
    );
    expectLines('metrics', [...types, ...labels]);
  }, 30_000);
  child.kill('SIGINT');
  expectJson('watch', await ended, 130);
});

test('etcd locks', async () => {
  const lab = await workspace.labUp('etcd');
  const etcd = new Etcd3({ hosts: lab.target.replace('etcd://', '') });
  onTestFinished(() => {
    etcd.close();
  });
  const { ID: lease } = await etcd.leaseClient.leaseGrant({ ID: '7587862072907194373', TTL: 600 });
  await etcd.kv.put({ key: Buffer.from(`/locks/job/${BigInt(lease).toString(16)}`), lease });
  expectJson('show-etcd', await json('show /locks/job --observe 100ms', lab.target), 0);
});

test('ZooKeeper locks', async () => {
  const lab = await workspace.labUp('zookeeper');
  const client = zookeeper.createClient(`127.0.0.1:${lab.servers[0].port}`);
  onTestFinished(() => {
    client.close();
  });
  client.connect();
  const create = promisify((path: string, mode: number, done: (error: unknown) => void) => {
    client.create(path, Buffer.from('worker'), mode, done);
  });
  await create('/job', zookeeper.CreateMode.PERSISTENT);
  await create(`/job/${owner}${owner}__lock__`, zookeeper.CreateMode.EPHEMERAL_SEQUENTIAL);
  expectJson('show-zookeeper', await json('show /job --observe 100ms', lab.target), 0);
});
