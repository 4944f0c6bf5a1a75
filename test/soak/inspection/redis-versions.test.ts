/** Other versions of Redis, and Valkey. */
import { describe, expect, test } from 'vitest';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';
import { forever } from '../../contract/locks/backend/subject.ts';
import { openRedisArena, plainLayout } from '../../contract/on-call/release/arenas/redis-arenas.ts';
import { client, open, release, token } from '../../contract/on-call/release/outcomes/operator.ts';
import { shortRace } from '../../contract/on-call/release/race-rounds.ts';
import { describeReleaseRace } from '../../contract/on-call/release/race.contract.ts';
import {
  testFieldTtls,
  testLocksInFields,
} from '../../contract/systems/redis/app/lock-store.contract.ts';
import { describeJobLookup } from '../../contract/systems/redis/backend/jobs/job-lookup.contract.ts';
import { describeRedisBackend } from '../../contract/systems/redis/redis-backend.contract.ts';
import { rawRedis } from '../../contract/systems/redis/redis-seeder.ts';
import { testTransactionsMatchScripts } from '../../contract/systems/redis/restricted/scriptless.contract.ts';
import { lockNames, useRedis } from '../../contract/systems/redis/restricted/server.ts';
import { describeServerLog } from '../../contract/systems/redis/server-log/server-log.contract.ts';
import { useCondaForgeServer } from '../../helpers/conda-forge.ts';
import { sectionOf } from '../../helpers/documents.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { useLab } from '../../helpers/servers.ts';

describe.each([
  { product: 'Redis', version: '6.2.6', heading: 'Accounts on Redis 6.2' },
  { product: 'Redis', version: '8.8.0', heading: 'Accounts', command: 'delex' },
  { product: 'Valkey', version: '9.1.0', heading: 'Accounts', command: 'delifeq' },
])('$product $version', ({ product, version, heading, command }) => {
  const executable = `${product.toLowerCase()}-server`;
  useCondaForgeServer('redis', `${executable}=${version}`, executable);
  describeRedisBackend(product, useLab({ system: 'redis' }));
  if (heading === 'Accounts') describeJobLookup(product, useLab({ system: 'redis' }));
  describeServerLog(product);
  const server = useRedis();
  testTransactionsMatchScripts(server);
  testLocksInFields(server);
  if (heading === 'Accounts') testFieldTtls(server);

  test('reports its version and can be audited', async () => {
    const probe = await (await open(server.lab.target)).probe(forever);
    expect(probe.version).toMatchObject({ value: `${product} ${version}` });
    const { stdout, stderr } = await fencepost([
      'audit',
      '--target',
      server.lab.target,
      '-o',
      'json',
    ]);
    expect(stdout, stderr).toContain('"R01"');
  });

  test('the documented accounts list and release', async () => {
    const lines = sectionOf('docs/reference/redis.md', heading).matchAll(
      /^ACL SETUSER .* &\* (.*)$/gm,
    );
    const [inspector = '', releaser = ''] = [...lines].map(([, rules]) => rules);
    await server.raw.hset('order', client(1), 1);
    const url = await server.account(inspector);
    expect(await lockNames(url)).toEqual(['order']);
    expect(await release(await open(url), 'order')).toBe('plan:account-may-release');
    expect(await release(await open(await server.account(releaser)), 'order')).toBe('released');
  });

  const scriptless = `+@read +info +role ${command === undefined ? '+@transaction +del' : `+${command}`}`;

  test('plans and releases without scripts', async () => {
    await server.raw.set('job:lock', token(1));
    expect(await release(await open(await server.account(scriptless)), 'job:lock')).toBe(
      'released',
    );
    expect(await server.raw.exists('job:lock')).toBe(0);
  });

  describeReleaseRace(
    `a string by ${command ?? 'transaction'}`,
    async () =>
      openRedisArena(await server.account(scriptless), plainLayout, () =>
        rawRedis(server.lab.target),
      ),
    shortRace,
  );
});

describe('a Valkey Cluster with several databases', () => {
  useCondaForgeServer('redis', 'valkey-server=9.1.0', 'valkey-server');
  const cluster = useLab({ system: 'redis-cluster', options: { 'cluster-databases': '4' } });

  test('lists and releases in the database of the URL', async () => {
    for (const { port } of cluster.lab.servers)
      await queryRedis(port, [
        ['SELECT', '2'],
        ['SET', 'job:lock', token(1)],
      ]);
    const url = `${cluster.target}/2`;
    expect((await fencepost(['ls', '--target', cluster.target])).stderr).toContain(
      `--target ${url}`,
    );
    expect(await lockNames(url)).toEqual(['job:lock']);
    expect(await release(await open(url), 'job:lock')).toBe('released');
    expect(await lockNames(url)).toEqual([]);
  });
});
