/** Hosted servers: sharded endpoints, short replies to INFO, and the cost of finding that out. */
import { createServer, connect as connectTls } from 'node:tls';
import { once } from 'node:events';
import { connect, type AddressInfo } from 'node:net';
import { describe, expect, onTestFinished, test } from 'vitest';
import { lockRef } from '../../../../../src/on-call/commands/common/lock-ref.ts';
import { parseText } from '../../../../../src/base/domain/text.ts';
import type { LockSnapshot } from '../../../../../src/locks/model/lock.ts';
import type { Backend } from '../../../../../src/locks/backend.ts';
import { openRedisBackend } from '../../../../../src/systems/redis/backend/redis-backend.ts';
import { RedisConnection } from '../../../../../src/systems/redis/client/connection.ts';
import { slotOf } from '../../../../../src/systems/redis/client/hash-slot.ts';
import { serverIdentity } from '../../../../../src/systems/redis/client/server-name.ts';
import { parseTarget } from '../../../../../src/systems/registry.ts';
import { selectChecks } from '../../../../helpers/audit-checks.ts';
import { makeAuthority, makeCertificate } from '../../../../helpers/certificates.ts';
import { redisPort } from '../../../../helpers/redis.ts';
import { until } from '../../../../helpers/until.ts';
import { auditOf } from '../../../release-gate/audit/stage.ts';
import { client, numbers, open, token } from '../../../on-call/release/outcomes/operator.ts';
import { forever } from '../../../locks/backend/subject.ts';
import { sidekiqJob } from '../backend/jobs/job-seeds.ts';
import { statesOf, useJobStage } from '../backend/jobs/job-stage.ts';
import { rawRedis, testOptions } from '../redis-seeder.ts';
import { imitate, type Restrictions } from './imitation.ts';
import { lockNames, useRedis } from './server.ts';

const [server, second] = [useRedis(), useRedis()];

async function hosted(limits: Restrictions, shards = [server]) {
  const imitation = await imitate(
    shards.map(({ lab }) => redisPort(lab)),
    limits,
  );
  onTestFinished(() => imitation.stop());
  return imitation;
}

const inspect = async (url: string, name: string) =>
  (await open(url)).inspect(lockRef(name, {}), forever);

describe.each<Restrictions>([
  {},
  { ignoresCrossSlot: true },
  { ignoresCrossSlot: true, absent: ['DBSIZE'] },
  { refused: ['DBSIZE'] },
])('one endpoint for two shards (%j)', (limits) => {
  const shardOf = (key: string) => (slotOf(parseText(key)) % 2 === 0 ? server : second).raw;

  test('lists every lock', async () => {
    const names = numbers(500).map((n) => `lock:job:${n}`);
    await Promise.all(names.map((name, n) => shardOf(name).set(name, token(n))));
    expect(await lockNames((await hosted(limits, [server, second])).url)).toEqual(names.sort());
  });

  test('reads the auxiliary keys of locks on both shards', async () => {
    const names = numbers(8).map((n) => `order:${n}`);
    for (const name of names) await shardOf(name).rpush(`redisson_lock_queue:{${name}}`, client(2));
    expect(await lockNames((await hosted(limits, [server, second])).url)).toEqual(names);
  });
});

test('a listing of one lock takes four round trips, and uses a script', async () => {
  await server.raw.set('lock:job', token(1));
  const imitation = await hosted({});
  expect(await lockNames(imitation.url)).toEqual(['lock:job']);
  expect(imitation.roundTrips()).toBe(4);
  expect(imitation.commands).not.toContain('SCAN');
});

test('an absent command is sent once, and a refused one each time', async () => {
  const imitation = await hosted({ absent: ['ROLE'], refused: ['TIME'] });
  const backend = await open(imitation.url);
  await backend.probe(forever);
  await backend.probe(forever);
  expect(imitation.commands.filter((name) => /ROLE|TIME/.test(name)).join()).toBe('ROLE,TIME,TIME');
});

test.each<[string, Restrictions, string | undefined]>([
  ['was refused', { refused: ['INFO'] }, 'grant +info'],
  ['has no INFO', { absent: ['INFO'] }, undefined],
  ['INFO has no', { info: () => undefined }, undefined],
])('the ID and health of a server are unknown: %s', async (reason, limits, remedy) => {
  const { clusterId, healthy } = await (await open((await hosted(limits)).url)).probe(forever);
  const expected = { kind: 'unknown', reason: expect.stringContaining(reason) as unknown, remedy };
  expect([clusterId, healthy]).toEqual([expected, expected]);
});

test('a reconnect to a server without a run ID is a hole, and no lock check passes', async () => {
  await server.raw.set('lock:job', token(1), 'EX', 600);
  const backend = await openRedisBackend(
    parseTarget(
      (await hosted({ info: (field, value) => (field === 'run_id' ? undefined : value) })).url,
    ),
    testOptions,
  );
  async function* reconnecting(locks: AsyncIterable<LockSnapshot>) {
    for await (const lock of locks) {
      if ('connection' in backend.servers) backend.servers.connection.disconnect();
      yield lock;
    }
  }
  const list: Backend['list'] = (...args) => {
    const { locks, tally } = backend.list(...args);
    return { locks: reconnecting(locks), tally };
  };
  const ids = ['R01', 'R03', 'R22'];
  const audit = (one: Backend) =>
    auditOf(Promise.resolve(one), selectChecks(ids, []), { leaseMs: 60_000 });
  const reports = [await audit({ ...backend, list }), await audit(await open(server.lab.target))];
  expect(reports.map(({ verdict }) => verdict)).toEqual(['unknown', 'passed']);
  expect(reports[0]?.results.filter(({ judgement }) => judgement.state === 'pass')).toEqual([]);
});

test('subscribers are counted once if plain and sharded channels are the same', async () => {
  await server.raw.hset('order', client(1), 1);
  const [plain, sharded] = [rawRedis(server.lab.target), rawRedis(server.lab.target)];
  onTestFinished(() => {
    for (const one of [plain, sharded]) one.disconnect();
  });
  await plain.subscribe('redisson_lock__channel:{order}');
  const { url } = await hosted({ hasOneChannelSet: true, info: () => undefined });
  expect((await inspect(url, 'order'))?.waiters).toMatchObject({ count: 1 });
  await sharded.ssubscribe('redisson_lock__channel:{order}');
  expect((await inspect(server.lab.target, 'order'))?.waiters).toMatchObject({ count: 2 });
});

test('client tracking uses RESP3 where REDIRECT is not supported', async () => {
  const { url } = await hosted({ trackingNeedsResp3: true });
  const reports: (string[] | undefined)[] = [];
  const connection = new RedisConnection(parseTarget(url), testOptions);
  const tracking = await connection.trackKeys(
    (keys) => reports.push(keys?.map(String)),
    [Buffer.from('lock:')],
  );
  onTestFinished(() => {
    tracking.close();
  });
  await server.raw.mset('lock:a\r\n$1', 1, 'lock:b', 1, 'data', 1);
  await server.raw.flushall();
  await until('both are reported', () => reports.length === 2);
  expect(reports).toEqual([['lock:a\r\n$1', 'lock:b'], undefined]);
  await tracking.catchUp();
});

describe('a job', () => {
  const stage = useJobStage(server.lab);

  test('is not missing on one node of a cluster, whose scan misses the other nodes', async () => {
    const job = sidekiqJob(1);
    await stage.seed(...job.lock);
    const { url } = await hosted({
      info: (field, value) => (field.endsWith('_mode') ? 'cluster' : value),
    });
    const found = await Promise.all([stage.jobsOf([job], { url }), stage.jobsOf([job])]);
    expect(statesOf(found.flat())).toEqual(['unknown', 'missing']);
  });
});

test.each([
  ['cache.example', '10.0.0.4', true],
  ['other.example,cache.example', '10.0.0.4', true],
  ['other.example', '127.0.0.1', true],
  ['other.example', '10.0.0.4', false],
  ['cache.example', 'node.example', false],
  ['cache.example,10.0.0.4', '10.0.0.4', false],
])('the certificate of cache.example, for the URL %s and the node %s: %s', async (...args) => {
  const [hosts, node, isAccepted] = args;
  const authority = makeAuthority('authority');
  const listener = createServer(makeCertificate('node', authority, 'cache.example'));
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  const { port } = listener.address() as AddressInfo;
  const socket = connectTls({
    socket: connect(port, '127.0.0.1'),
    host: node,
    ca: authority.cert,
    ...serverIdentity(node, parseTarget(`rediss+cluster://${hosts}`)),
  });
  const result = await once(socket, 'secureConnect').then(
    () => 'accepted',
    (error: unknown) => (error as { code: string }).code,
  );
  socket.destroy();
  listener.close();
  expect(result).toBe(isAccepted ? 'accepted' : 'ERR_TLS_CERT_ALTNAME_INVALID');
});
