/** Covers each check that a Redis lab can make pass and fail, and audits by restricted accounts. */
import type { Redis } from 'ioredis';
import { afterAll, afterEach, beforeAll, describe, expect, test, vi } from 'vitest';
import type { AuditReport, Judgement } from '../../../../src/locks/model/audit/audit-report.ts';
import { fencedKeys } from '../../../../src/systems/redis/conventions/fenced-layout.ts';
import { serverChecksOf, soundGroup } from '../../../helpers/audit-facts.ts';
import { useLab } from '../../../helpers/servers.ts';
import { until } from '../../../helpers/until.ts';
import { auditOf, testClaims } from '../../release-gate/audit/stage.ts';
import { openTarget, rawRedis } from './redis-seeder.ts';

const lab = useLab({ system: 'redis', members: 3 });
const alone = useLab({ system: 'redis', options: { appendfsync: 'always' } });
const token = '8f14e45fceea167a5a36dedd4bea2543';
let renewing: NodeJS.Timeout | undefined;
const redisChecks = serverChecksOf('redis');
let raw: Redis;

beforeAll(async () => {
  raw = rawRedis(lab.target);
  await until('both replicas follow', async () =>
    (await raw.info('replication')).includes('connected_slaves:2'),
  );
  const rules = ['reset', 'on', '>pw', '~*', '&*', '+@read', '-@dangerous'];
  await raw.call('ACL', 'SETUSER', 'reader', ...rules);
  const more = ['+info', '+role', '+config|get', '+slowlog|get'];
  const acl = ['+acl|whoami', '+acl|getuser', '+acl|dryrun', '+acl|list', '+time'];
  await raw.call('ACL', 'SETUSER', 'auditor', ...rules, ...more, ...acl);
});
afterAll(async () => {
  await raw.quit();
});

afterEach(() => {
  clearInterval(renewing);
  vi.useRealTimers();
});

function audit(url: string, leaseMs: number, group = soundGroup): Promise<AuditReport> {
  return auditOf(openTarget(url), redisChecks, { leaseMs, groups: [group] });
}

async function judgement(id: string, url: string, leaseMs = 10_000): Promise<Judgement> {
  // With replicas, R10 also requires tokens that a failover cannot repeat.
  const group = id === 'R10' ? { ...soundGroup, fenceSource: 'sql-column' } : soundGroup;
  const { results } = await audit(url, leaseMs, group);
  const found = results.find((result) => result.id === id);
  if (found === undefined) throw new Error(`${id} did not run`);
  return found.judgement;
}

const as = (account: string): string => lab.target.replace('redis://', `redis://${account}:pw@`);
const config = (...pairs: readonly string[]) => raw.call('CONFIG', 'SET', ...pairs);

/** Replaces all data with one plain lock. */
async function onlyLock(value: string): Promise<void> {
  await raw.flushall();
  await raw.set('a:lock', value, 'PX', 600_000);
}

/** Replaces all data with one lock that has an owner, a TTL and a fencing token. */
async function fencedLock(on: Redis = raw): Promise<void> {
  await on.flushall();
  const { lock, fence } = fencedKeys('a');
  await on.hset(lock, { owner: 'web-3@10.0.3.7', fence: '7', grantedAt: '1', leaseMs: '600000' });
  await on.pexpire(lock, 600_000);
  await on.set(fence, '7');
}

/** So short that any server pause exceeds a tenth of it. */
const tinyLeaseMs = 0.000_01;

interface Arrangement {
  readonly arrange?: () => Promise<unknown>;
  readonly url?: () => string;
  readonly leaseMs?: number;
}

const cases: readonly (readonly [id: string, bad: Arrangement, good: Arrangement])[] = [
  [
    'R01',
    { arrange: () => raw.set('a:lock', 'token-3f9c2a77') },
    { arrange: () => raw.set('a:lock', 'token-3f9c2a77', 'PX', 600_000) },
  ],
  [
    'R02',
    { arrange: () => raw.set('a:lock', 'token-3f9c2a77', 'PX', 7_200_000) },
    { arrange: () => raw.set('a:lock', 'token-3f9c2a77', 'PX', 600_000) },
  ],
  [
    'R03',
    {
      arrange: () => {
        const renewed = () => raw.set('a:lock', token, 'PX', 950);
        renewing = setInterval(() => void renewed().catch(() => undefined), 20);
        return renewed();
      },
    },
    {
      arrange: () => {
        clearInterval(renewing);
        return onlyLock(token);
      },
    },
  ],
  [
    'R04',
    { arrange: () => config('maxmemory', '1gb', 'maxmemory-policy', 'volatile-lru') },
    { arrange: () => config('maxmemory-policy', 'noeviction') },
  ],
  [
    'R05',
    { arrange: () => config('maxmemory', '1000', 'maxmemory-policy', 'noeviction') },
    { arrange: () => config('maxmemory', '0') },
  ],
  [
    'R06',
    {
      arrange: async () => {
        await raw.set('filler', 'x'.repeat(1000));
        await config('maxmemory-policy', 'allkeys-lru', 'maxmemory', '1000');
        await until(
          'a key is evicted',
          async () => !(await raw.info('stats')).includes('evicted_keys:0\r'),
        );
        await config('maxmemory', '0', 'maxmemory-policy', 'noeviction');
      },
    },
    { arrange: () => raw.call('CONFIG', 'RESETSTAT') },
  ],
  [
    'R07',
    { arrange: () => onlyLock('1') },
    { arrange: () => onlyLock('8f14e45fceea167a5a36dedd4bea2543') },
  ],
  [
    'R08',
    { arrange: () => onlyLock('8f14e45fceea167a5a36dedd4bea2543') },
    { arrange: () => onlyLock('web-3@10.0.3.7:8f14e45fceea167a5a36dedd4bea2543') },
  ],
  ['R09', { url: () => `redis://127.0.0.1:${lab.lab.servers[1]?.port ?? 0}` }, {}],
  [
    'R10',
    { arrange: () => config('min-replicas-to-write', '0') },
    { arrange: () => config('min-replicas-to-write', '1', 'min-replicas-max-lag', '10') },
  ],
  [
    'R11',
    { arrange: () => config('appendfsync', 'everysec') },
    { arrange: () => config('appendfsync', 'always') },
  ],
  [
    'R12',
    // Skew the local clock instead of the server's.
    {
      arrange: () => {
        vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 60_000 });
        return Promise.resolve();
      },
    },
    {
      arrange: () => {
        vi.useRealTimers();
        return Promise.resolve();
      },
    },
  ],
  [
    'R13',
    {
      arrange: () => config('slowlog-log-slower-than', '0'),
      leaseMs: tinyLeaseMs,
    },
    {
      arrange: async () => {
        await config('slowlog-log-slower-than', '10000');
        await raw.call('SLOWLOG', 'RESET');
      },
      // A busy machine may make any command slow.
      leaseMs: 6_000_000,
    },
  ],
  [
    'R14',
    {
      arrange: async () => {
        await raw.call('BGREWRITEAOF');
        await until('it has forked', async () =>
          /latest_fork_usec:[1-9]/.test(await raw.info('stats')),
        );
      },
      leaseMs: tinyLeaseMs,
    },
    { leaseMs: 6_000_000 },
  ],
  [
    'R15',
    { arrange: () => raw.call('ACL', 'SETUSER', 'app', 'on', '>pw', '~app:*', '&*', '+@all') },
    { arrange: () => raw.call('ACL', 'SETUSER', 'app', '-@dangerous', '-@admin') },
  ],
  ['R16', {}, { arrange: () => config('requirepass', 'pw'), url: () => as('auditor') }],
  [
    'R17',
    { arrange: () => onlyLock('8f14e45fceea167a5a36dedd4bea2543') },
    { arrange: () => fencedLock() },
  ],
  [
    'R19',
    { arrange: () => raw.rpush('redisson_lock_queue:{gone}', 'a') },
    { arrange: () => fencedLock() },
  ],
  [
    'R20',
    { arrange: () => config('tcp-keepalive', '0') },
    { arrange: () => config('tcp-keepalive', '300') },
  ],
  [
    'R22',
    {
      arrange: () => raw.multi().select(1).set('cache', 'x').select(0).set('a', 'x').exec(),
    },
    { arrange: () => raw.flushall() },
  ],
  [
    'R22',
    {
      arrange: async () => {
        await fencedLock();
        const cached = Array.from({ length: 1001 }, (_, at) => [`cache:${at}`, 'x']);
        await raw.mset(cached.flat());
      },
    },
    { arrange: () => fencedLock() },
  ],
  [
    'R18',
    { arrange: () => fencedLock() },
    {
      // Use a standalone server: a primary with replicas can always lose unreplicated writes.
      arrange: async () => {
        const other = rawRedis(alone.target);
        await fencedLock(other);
        await other.quit();
      },
      url: () => alone.target,
    },
  ],
  ['X02', { arrange: () => raw.rpush('b:lock', 'a') }, { arrange: () => fencedLock() }],
  ['X03', {}, { url: () => as('auditor') }],
];

describe('an audit of a real server', () => {
  test.each(cases)('%s fails or passes according to the server state', async (id, bad, good) => {
    for (const [wanted, { arrange, url = () => lab.target, leaseMs }] of [
      ['fail', bad],
      ['pass', good],
    ] as const) {
      await arrange?.();
      expect(await judgement(id, url(), leaseMs)).toMatchObject({ state: wanted });
    }
    await config('requirepass', '', 'min-replicas-to-write', '0');
  });

  test('checks the version, and has a test case for every other check', async () => {
    expect(['pass', 'fail']).toContain((await judgement('R21', lab.target)).state);
    const covered = new Set([...cases.map(([id]) => id), 'R21']);
    expect(redisChecks.filter(({ id }) => !covered.has(id))).toEqual([]);
  });

  test('changes no setting', async () => {
    // CONFIG GET returns settings in no fixed order.
    const settings = async () => [await raw.call('CONFIG', 'GET', '*')].flat().map(String).sort();
    const before = await settings();
    await audit(lab.target, 10_000);
    expect(await settings()).toEqual(before);
  });
});

describe('accounts', () => {
  test('with only +@read, every server check is unknown and names the missing permission', async () => {
    await fencedLock();
    const { results, verdict } = await audit(as('reader'), 10_000);
    expect(verdict).toBe('unknown');
    const ofLocks = ['R01', 'R02', 'R07', 'R08', 'R17', 'R19', 'X02'];
    const ofServer = results.filter(({ id }) => !ofLocks.includes(id));
    for (const { judgement: found } of ofServer) {
      expect(found).toMatchObject({ state: 'unknown' });
      expect(found.state === 'unknown' && found.remedy).toMatch(/^grant \+/);
    }
    expect(results.length - ofServer.length).toBe(ofLocks.length);
  });

  test('with auditor permissions, no check is unknown', async () => {
    const { results } = await audit(as('auditor'), 10_000);
    expect(results.filter(({ judgement: found }) => found.state === 'unknown')).toEqual([]);
  });
});

testClaims('redis/audit');
