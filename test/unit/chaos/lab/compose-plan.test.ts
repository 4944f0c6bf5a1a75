import { chmodSync, chownSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { modelText, parseModel } from '../../../../src/chaos/lab/compose/model.ts';
import { planCopy } from '../../../../src/chaos/lab/compose/plan.ts';
import { copyServices, privateModel } from '../../../../src/chaos/lab/compose/private-model.ts';
import { labRecipes, targetKinds } from '../../../../src/systems/registry.ts';
import { scratchFolder } from '../../../helpers/app-harness.ts';
import { copyMount } from '../../../../src/chaos/lab/compose/copy-mount.ts';

const supports = await Promise.all((await labRecipes()).flatMap((one) => one.compose?.() ?? []));
const redis = (line = '', more = {}) => ({ image: 'redis:7', command: line.split(' '), ...more });
const bind = (source: string, target: string) => ({ volumes: [{ type: 'bind', source, target }] });
const failure = (code: string) => expect.objectContaining({ code }) as Error;

/** The services are in the form that `docker compose config` prints. */
function plan(services: object, { named = [] as string[], kinds = targetKinds(), rest = {} } = {}) {
  const model =
    parseModel(JSON.stringify({ name: 'shop', services, ...rest })) ?? expect.unreachable();
  const project = {
    files: ['compose.yaml'],
    named,
    model,
    active: Object.keys(services).filter((name) => !model.services[name]?.profiles),
    variables: {},
  };
  return planCopy(project, [{ name: 'lock', kinds }], supports, {});
}

it.each([
  ['redis', redis('--port 6380 --requirepass a$$b'), { ports: [6380, 6379], passwords: ['a$b'] }],
  [
    'redis',
    {
      image: 'x',
      command: ['sh', '-c', 'exec valkey-server --requirepass "$$P"'],
      environment: { P: 'a b' },
    },
    { passwords: ['a b'] },
  ],
  [
    'redis',
    {
      image: 'redis/redis-stack',
      environment: { REDIS_ARGS: '--requirepass a' },
      expose: ['8001'],
    },
    { ports: [6379], passwords: ['a'] },
  ],
  [
    'redis',
    {
      image: 'bitnami/valkey@sha256:1',
      environment: { VALKEY_PASSWORD: 'a', VALKEY_PORT_NUMBER: '1' },
    },
    { ports: [1, 6379], passwords: ['a'] },
  ],
  ['redis-cluster', { image: 'bitnami/redis-cluster', expose: ['16379'] }, { ports: [6379] }],
  [
    'etcd',
    { image: 'bitnami/etcd:3.5', environment: { ETCD_ROOT_PASSWORD: 'a' }, expose: ['2380'] },
    { ports: [2379], passwords: ['a'] },
  ],
  [
    'zookeeper',
    { image: 'confluentinc/cp-zookeeper', environment: { ZOOKEEPER_CLIENT_PORT: '22181' } },
    { ports: [22_181, 2181] },
  ],
  [
    'zookeeper',
    { image: 'bitnami/zookeeper', environment: { ZOO_PORT_NUMBER: '2182' } },
    { ports: [2182, 2181] },
  ],
  [
    'postgres',
    {
      image: 'bitnami/postgresql',
      environment: { POSTGRESQL_USERNAME: 'u', POSTGRESQL_DATABASE: 'd' },
    },
    { users: ['u', 'postgres'], database: 'd' },
  ],
  [
    'mysql',
    {
      image: 'bitnami/mariadb',
      environment: { MARIADB_ROOT_USER: 'u', MARIADB_ROOT_PASSWORD: 'a' },
    },
    { users: ['u'], passwords: ['a'] },
  ],
])('expects %s in %j', (kind, one, hints) => {
  const { expected, candidates } = plan({ one });
  expect(expected.get('lock')?.kind).toBe(kind);
  expect(candidates).toMatchObject([{ hints }]);
});

it.each([
  { image: 'oliver006/redis_exporter' },
  { image: 'rediscommander/redis-commander' },
  { image: 'shop/redis-lock-demo' },
  { image: 'haproxy', ports: [{ target: 6379 }] },
  { image: 'shop', command: ['wait-for', 'postgres'], environment: { POSTGRES_PASSWORD: 'a' } },
  redis('redis-cli -h redis-server flushall'),
])('does not start %j', (other) => {
  expect(plan({ locks: redis(), other }).services).toEqual(['locks']);
});

it.each([
  ['redis-server --appendonly yes', 'primary'],
  ['--appendonly yes', 'primary'],
  ['', 'primary'],
  ['redis-server --replicaof one 6379', 'replica'],
  ['redis-server replica.conf', 'replica'],
  ['redis-server /conf/replica.conf', 'replica'],
  ['redis-sentinel /conf/sentinel.conf', 'sentinel'],
  ['/opt/start', 'sentinel'],
])('with a folder that all services share, `%s` is a %s', (command, role) => {
  const folder = scratchFolder();
  writeFileSync(join(folder, 'sentinel.conf'), 'port 26379\nsentinel monitor main one 6379 2\n');
  writeFileSync(join(folder, 'replica.conf'), 'replicaof one 6379\n');
  const { candidates } = plan({ one: redis(command, bind(folder, '/conf')) });
  expect(candidates[0]?.hints.role).toBe(role);
  expect(candidates[0]?.hints.ports[0]).toBe(role === 'sentinel' ? 26_379 : 6379);
});

it('asks which of two deployments is meant, unless they are for Redlock', () => {
  const services = { a: redis(), b: redis(), c: redis('--replicaof b 6379') };
  expect(() => plan(services)).toThrow(failure('which-compose-server'));
  expect(plan(services, { named: ['c'] }).services).toEqual(['b', 'c']);
  expect(() => plan(services, { named: ['d'] })).toThrow(failure('no-compose-server'));
  expect(plan({ ...services, c: redis() }, { kinds: ['redlock'] }).services).toHaveLength(3);
});

it.each([
  [redis('', bind('/var/run/docker.sock', '/s')), {}],
  [redis('', { network_mode: 'host' }), {}],
  [redis('', { volumes_from: ['container:other'] }), {}],
  [redis('--replicaof redis.example.com 6379'), {}],
  [redis('--replica-announce-ip 192.0.2.7'), {}],
  [redis('--replicaof main 6379', { extra_hosts: ['main=host-gateway'] }), {}],
  [
    { image: 'bitnami/redis-sentinel', environment: { REDIS_MASTER_HOST: 'host.docker.internal' } },
    {},
  ],
  [{ image: 'etcd', environment: { ETCD_INITIAL_CLUSTER: 'a=http://192.0.2.7:2380' } }, {}],
  [{ image: 'zookeeper', environment: { ZOO_SERVERS: 'server.1=192.0.2.7:2888:3888' } }, {}],
  [
    redis('', { networks: { n: null } }),
    { networks: { n: { driver: 'macvlan', ipam: { config: [{ subnet: '192.0.2.0/24' }] } } } },
  ],
])('refuses %j, but only if it would start', (one, rest) => {
  expect(() => plan({ one }, { rest })).toThrow(failure('compose-not-isolated'));
  expect(plan({ one, own: redis() }, { rest, named: ['own'] }).services).toEqual(['own']);
});

it('gives the copy its own names, ports and configuration file', async () => {
  const file = join(scratchFolder(), 'sentinel.conf');
  writeFileSync(
    file,
    '# sentinel monitor old 192.0.2.7 6379 2\r\nport 5000\r\nsentinel monitor main shop-redis 6379 2\r\n',
  );
  const planned = plan(
    {
      data: redis('--requirepass a$$b', {
        container_name: 'shop-redis',
        ports: [{ target: 6379, published: '6379' }],
        networks: { n: null },
      }),
      watch: redis('redis-sentinel /s.conf', { ...bind(file, '/s.conf'), deploy: { replicas: 2 } }),
    },
    { rest: { networks: { n: { name: 'shop' } } } },
  );
  expect(planned.expected.get('lock')).toMatchObject({
    kind: 'redis-sentinel',
    servers: { length: 3 },
  });
  let port = 0;
  const place = {
    projectName: 'copy',
    folder: '/copy',
    reservePort: () => Promise.resolve((port += 1)),
  };
  const text = modelText(privateModel(planned, await copyServices(planned, place), 'copy'));
  expect(JSON.parse(text)).toMatchObject({
    services: {
      data: {
        container_name: 'copy-data',
        command: ['--requirepass', 'a$$b'],
        ports: ['127.0.0.1:1:6379'],
        networks: { n: { aliases: ['data', 'shop-redis'] } },
      },
      'watch-2': { ports: ['127.0.0.1:4:5000', '127.0.0.1:5:26379'] },
    },
  });
  expect(text).not.toContain(file);
  expect(text).not.toContain('"shop"');
});

it('starts a job that configures the servers, and takes no named job for a server', () => {
  const after = { depends_on: { locks: { condition: 'service_started' } } };
  const services = {
    seed: { image: 'tools', ...after },
    accounts: { image: 'etcd', command: ['etcdctl', 'auth', 'enable'], ...after },
    locks: { image: 'etcd' },
  };
  expect(plan(services).services).toEqual(['accounts', 'locks']);
  expect(plan(services, { named: ['seed', 'locks'] }).expected.get('lock')?.kind).toBe('etcd');
});

it("replaces the host's data folder, and keeps only the settings in it", () => {
  const folder = scratchFolder();
  for (const name of ['redis.conf', 'nodes.conf', 'dump.rdb'])
    writeFileSync(join(folder, name), 'dbfilename dump.rdb\ncluster-config-file nodes.conf');
  const { project, notes } = plan({ one: redis('redis-server redis.conf', bind(folder, '/data')) });
  expect(project.model.services.one?.volumes).toEqual([
    { type: 'volume', target: '/data' },
    { type: 'bind', source: join(folder, 'redis.conf'), target: '/data/redis.conf' },
  ]);
  expect(notes).toEqual([expect.stringContaining('/data/redis.conf')]);
});

it('replaces an external network and a volume on the host', () => {
  const uses = { networks: { n: null }, volumes: [{ type: 'volume', source: 'v', target: '/v' }] };
  const rest = {
    networks: { n: { external: true } },
    volumes: { v: { driver_opts: { device: '/srv' } } },
  };
  const { project, notes } = plan({ one: redis('', uses) }, { rest });
  expect([project.model.networks, project.model.volumes]).toEqual([{ n: {} }, { v: {} }]);
  expect(notes).toHaveLength(2);
});

it('names a server that only a profile would start', () => {
  const { services, notes } = plan({
    a: redis(),
    b: redis('--replicaof a 6379', { profiles: ['ha'] }),
  });
  expect([services, notes]).toEqual([['a'], [expect.stringContaining('COMPOSE_PROFILES=ha')]]);
});

it("takes Kafka's ZooKeeper for the lock service only if it is named, alone or shared", () => {
  const environment = { CONNECT: 'zk:2181' };
  const kafka = { zk: { image: 'cp-zookeeper' }, broker: { image: 'cp-kafka', environment } };
  const both = { ...kafka, locks: redis() };
  expect(plan(both).services).toEqual(['locks']);
  expect(plan(both, { named: ['zk'] }).services).toEqual(['zk']);
  expect(plan(kafka).services).toEqual(['zk']);
  expect(() => plan({ ...both, app: { image: 'shop', environment } })).toThrow(
    failure('which-compose-server'),
  );
});

it('takes a read-only MySQL for a replica', () => {
  const withFlag = (flag: string) =>
    plan({ a: { image: 'mysql' }, b: { image: 'mysql', command: [flag] } });
  expect(withFlag('--read-only=ON').expected.get('lock')?.servers).toMatchObject([
    { role: 'primary' },
    { role: 'replica' },
  ]);
  expect(() => withFlag('--read-only=OFF')).toThrow(failure('which-compose-server'));
});

it("extends ZooKeeper's whitelist, and keeps what a health check uses", () => {
  const variablesFor = (words: string) =>
    plan({ zk: { image: 'zookeeper', environment: { ZOO_4LW_COMMANDS_WHITELIST: words } } })
      .candidates[0]?.variables;
  expect(variablesFor('stat, ruok')?.ZOO_4LW_COMMANDS_WHITELIST).toMatch(/^stat,ruok,.*dump/);
  expect(variablesFor('*')).toEqual({});
});

it('copies a mount with its owner and mode', () => {
  const [source, copy] = [scratchFolder(), join(scratchFolder(), 'copy')];
  writeFileSync(join(source, 'a.conf'), '', { mode: 0o640 });
  chmodSync(source, 0o777);
  if (process.getuid?.() === 0) chownSync(join(source, 'a.conf'), 999, 999);
  copyMount(source, copy);
  for (const name of ['', 'a.conf']) {
    const { uid, gid, mode } = statSync(join(source, name));
    expect(statSync(join(copy, name))).toMatchObject({ uid, gid, mode });
  }
});
