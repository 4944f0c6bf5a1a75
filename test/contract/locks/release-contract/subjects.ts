/** The libraries that the release contract runs. */
import type { drivers } from './drivers.ts';

export interface Subject {
  readonly convention: string;
  readonly driver: keyof typeof drivers;
  /** The driver's word for the lock. */
  readonly kind: string;
  readonly waiterKind?: string;
  /** The name that the driver gets and the name that fencepost lists. `*` is unique to the lock. */
  readonly key?: string;
  readonly name?: string;
  /** For a lock that never expires: the kind that runs the library's own recovery. */
  readonly recovery?: string;
  /** For a library that removes expired holds only on its next request: the kind that sends one. */
  readonly sweep?: string;
  readonly flags?: readonly string[];
  /** The holder's only check is its session, which a release cannot end. The plan must say so. */
  readonly keepsSession?: true;
  /** A release leaves the fencing counter one higher than an expiry does. */
  readonly raisesCounter?: true;
}

type Details = Omit<Subject, 'convention' | 'driver' | 'kind'>;

const of =
  (driver: Subject['driver'], shared: Details = {}) =>
  (convention: string, kind = convention, details: Details = {}): Subject => ({
    convention,
    driver,
    kind,
    ...shared,
    ...details,
  });

const [python, node, go, php] = [of('python'), of('node'), of('go'), of('php')];
const [redisson, spring, java] = [of('redisson'), of('spring'), of('java')];
const inZooKeeper = { name: '/locks/*' };
const kazoo = of('python', { ...inZooKeeper, keepsSession: true });
const curator = of('java', { ...inZooKeeper, keepsSession: true });

export const subjects: Readonly<Record<'redis' | 'etcd' | 'zookeeper', readonly Subject[]>> = {
  redis: [
    python('redis-py'),
    python('python-redis-lock', undefined, { name: 'lock:*' }),
    python('pottery', undefined, { name: 'redlock:*' }),
    python('aioredlock'),
    python('celery-once', undefined, { name: 'qo_*' }),
    python('redbeat', undefined, { name: '*::lock' }),
    python('huey', 'huey', { name: '*.lock.report', recovery: 'huey-flush' }),
    python('huey', 'huey-expire', {
      name: 'huey.r.*.*.lock.report',
      recovery: 'huey-expire-flush',
    }),
    python('token-list', 'semaphore', { name: '*:GRABBED', recovery: 'semaphore-stale' }),
    node('node-redlock', 'redlock'),
    node('uuid-string', 'mutex', { name: 'mutex:*' }),
    node('redis-semaphore', 'semaphore', { name: 'semaphore:*' }),
    node('redis-semaphore', 'multi-semaphore', { name: 'semaphore:*' }),
    node('token-set', 'semaphore', { name: 'semaphore:*', flags: ['--convention', 'token-set'] }),
    // Some of its tokens look like words.
    node('verrou', undefined, { flags: ['--convention', 'verrou'] }),
    node('plain', 'verrou', { flags: ['--convention', 'plain'] }),
    node('bullmq', undefined, { name: 'bull:*:job:lock' }),
    node('redfour', 'redfour', { name: '*:job' }),
    node('redfour', 'ioredfour', { name: '*:job' }),
    go('redsync'),
    go('bsm-redislock', 'redislock'),
    go('rueidislock'),
    php('laravel', undefined, { name: 'shop_cache:*' }),
    php('symfony-lock', 'symfony-write'),
    php('symfony-lock', 'symfony-read', { waiterKind: 'symfony-write' }),
    php('symfony-semaphore', undefined, { name: '{*}:time' }),
    ...['lock', 'fair', 'spin'].map((kind) => redisson('redisson', kind)),
    redisson('redisson', 'fenced', { raisesCounter: true }),
    redisson('redisson-read-write', 'read', { waiterKind: 'write' }),
    redisson('redisson-read-write', 'write', { waiterKind: 'read' }),
    redisson('redisson-faster-multilock', 'faster-multi', { key: '*,item' }),
    redisson('redisson-permits', 'one-permit', { sweep: 'count-permits' }),
    redisson('redisson-latch', 'latch', {
      recovery: 'count-down',
      flags: ['--convention', 'redisson-latch'],
    }),
    spring('shedlock-redis', 'shedlock', { name: 'job-lock:default:*' }),
    spring('spring-integration', 'spin', { key: 'registry:*', name: 'registry:*' }),
    spring('spring-integration', 'pub-sub', { key: 'registry:*', name: 'registry:*' }),
  ],
  etcd: [
    go('etcd-concurrency', 'mutex'),
    go('etcd-concurrency', 'mutex-session', { keepsSession: true }),
    go('etcd-concurrency', 'mutex-session', { flags: ['--end-session'] }),
    go('etcd-election', 'election'),
    java('etcd-concurrency', 'jetcd'),
    node('etcd3-lock', 'etcd3'),
    of('pythonEtcd3')('python-etcd3', undefined, { name: '/locks/*' }),
    of('etcd3gw')('plain', 'etcd3gw', { name: '/locks/*' }),
  ],
  zookeeper: [
    kazoo('kazoo-lock'),
    kazoo('kazoo-lock', 'kazoo-read', { waiterKind: 'kazoo-write' }),
    kazoo('kazoo-semaphore'),
    python('plain-persistent', 'kazoo-barrier', {
      ...inZooKeeper,
      recovery: 'kazoo-barrier-remove',
    }),
    python('lock-children', 'aiozk', inZooKeeper),
    kazoo('bare-lock', 'recipe-lock'),
    kazoo('bare-read-write', 'recipe-write'),
    kazoo('lock-children', 'recipe-named'),
    kazoo('sequential-nodes', 'recipe-sequential'),
    kazoo('plain-ephemeral', 'recipe-node'),
    go('go-zookeeper', 'zk', inZooKeeper),
    curator('curator-mutex', 'mutex'),
    curator('curator-read-write', 'read', { waiterKind: 'write' }),
    curator('curator-read-write', 'write', { waiterKind: 'read' }),
    curator('curator-semaphore', 'semaphore'),
    curator('curator-leader-latch', 'latch'),
    curator('zookeeper-write-lock', 'write-lock'),
    java('hadoop-elector', 'hadoop', inZooKeeper),
    java('shedlock-zookeeper', undefined, { name: '/shedlock/*' }),
  ],
};
