import { describe, expect, test } from 'vitest';
import type { AuditFacts } from '../../../../../src/locks/audit/check.ts';
import { findCheck } from '../../../../helpers/audit-checks.ts';
import type { Judgement } from '../../../../../src/locks/model/audit/audit-report.ts';
import { known, unknown } from '../../../../../src/base/domain/known.ts';
import { stringToText } from '../../../../../src/base/domain/text.ts';
import {
  facts,
  lock,
  lockSample,
  refusedFacts,
  soundClock,
  type Changes,
  serverChecksOf,
} from '../../../../helpers/audit-facts.ts';

const redisChecks = serverChecksOf('redis');
const limits = { leaseMs: 10_000 };

function judge(id: string, of: AuditFacts): Judgement {
  const judgement = findCheck(id).judge(of, limits);
  if (judgement === undefined) throw new Error(`${id} is not about this kind of service`);
  return judgement;
}

/** Adds a fence counter and removes the replicas, so that no failover can roll it back. */
function counting({ redis, ...changes }: Changes = {}): Changes {
  const fenceKeys = known([{ key: stringToText('{a}:fence'), ttlMs: undefined }]);
  return { info: { connected_slaves: '0' }, ...changes, redis: { fenceKeys, ...redis } };
}

/** Changes to a healthy server that make each check fail, with part of the expected finding. */
const failing: readonly (readonly [id: string, title: string, change: Changes, found: string])[] = [
  [
    'R01',
    'a lock without a TTL',
    { locks: lockSample([lock('a', 9000), lock('b', undefined), lock('c', undefined)]) },
    'b (no TTL) and 1 more',
  ],
  ['R02', 'a TTL over an hour', { locks: lockSample([lock('a', 7_200_000)]) }, 'a (2h left)'],
  [
    'R03',
    'a lock that is renewed to less than a second',
    {
      redis: {
        shortLocks: known([{ name: stringToText('job:lock'), maxMs: 400, renewed: true }]),
      },
    },
    'job:lock renewed to 400 ms',
  ],
  [
    'R03',
    'a lease of a few round trips',
    { redis: { clock: known({ ...soundClock, roundTripMs: 1500 }) } },
    '--lease), maximum round trip 1500.0 ms',
  ],
  [
    'R04',
    'an eviction policy',
    { settings: { 'maxmemory-policy': 'volatile-ttl' } },
    'maxmemory-policy volatile-ttl',
  ],
  [
    'R05',
    'fragmented memory',
    { info: { used_memory_rss: '900000000' } },
    '90 % of system memory, including fragmentation',
  ],
  ['R05', 'little memory left', { info: { used_memory: '90000000' } }, '90 % of maxmemory'],
  [
    'R05',
    'a machine almost full without a limit',
    { info: { maxmemory: '0', used_memory: '950000000' } },
    '95 % of system memory; container limits are not visible',
  ],
  [
    'R06',
    'evicted keys',
    { info: { evicted_keys: '7' } },
    '7 keys evicted since the server started 1d ago',
  ],
  [
    'R07',
    'a value that every holder writes',
    {
      locks: lockSample([
        {
          ...lock('a', 9000),
          notes: [{ code: 'weak-owner', severity: 'warn', text: 'the owner value is short: so' }],
        },
      ]),
    },
    'a (the owner value is short)',
  ],
  [
    'R08',
    'a value that has no host',
    {
      locks: lockSample([
        {
          ...lock('a', 9000),
          holders: known([{ owner: stringToText('3f9c'), place: unknown('random'), holds: 1 }]),
        },
      ]),
    },
    'a (its value contains no host)',
  ],
  ['R09', 'a replica', { redis: { role: known('replica') } }, 'replica'],
  [
    'R10',
    'replicas that need not follow',
    { settings: { 'min-replicas-to-write': '0' }, info: { connected_slaves: '2' } },
    'min-replicas-to-write 0, max-lag 10 s, 2 connected',
  ],
  [
    'R10',
    'replicas that may lag for long',
    { settings: { 'min-replicas-max-lag': '60' } },
    'max-lag 60 s',
  ],
  ['R10', 'a window that no fencing token covers', {}, 'for 10 s, an isolated primary'],
  ['R11', 'no append-only file', { settings: { appendonly: 'no' } }, 'no append-only file'],
  ['R11', 'writes of each second', { settings: { appendfsync: 'everysec' } }, 'everysec'],
  [
    'R12',
    'a clock that is off',
    { redis: { clock: known({ ...soundClock, offsetMs: -900 }) } },
    'offset -900 ms',
  ],
  [
    'R12',
    'a clock that was stepped',
    { redis: { clock: known({ ...soundClock, stepMs: 2000 }) } },
    'step 2000 ms',
  ],
  [
    'R13',
    'a command slower than a tenth of the lease',
    { redis: { slowest: known({ name: stringToText('KEYS'), tookMs: 1500, among: 9 }) } },
    'KEYS took 1.5s, slowest of the last 9 logged',
  ],
  ['R14', 'a long fork', { info: { latest_fork_usec: '1200000' } }, 'the latest fork took 1.2s'],
  [
    'R15',
    'a user who may drop everything',
    { redis: { users: known([{ user: stringToText('app'), may: ['FLUSHALL', 'KEYS'] }]) } },
    'app can run FLUSHALL, KEYS',
  ],
  [
    'R16',
    'a default user without a password',
    { redis: { openToAll: known(true) } },
    'no password',
  ],
  ['R16', 'clear text beyond loopback', { redis: { encrypted: false } }, 'bound to "10.0.0.4"'],
  [
    'R17',
    'a lock without a fence',
    { locks: lockSample([{ ...lock('a', 9000), fence: { kind: 'none' } }]) },
    'a (no fence)',
  ],
  [
    'R18',
    'a counter that ends',
    counting({ redis: { fenceKeys: known([{ key: stringToText('{a}:fence'), ttlMs: 9000 }]) } }),
    '{a}:fence with a TTL',
  ],
  [
    'R18',
    'a counter that may be evicted',
    counting({ settings: { 'maxmemory-policy': 'allkeys-lru' } }),
    'may be evicted (allkeys-lru)',
  ],
  [
    'R18',
    'writes of each second',
    counting({ settings: { appendfsync: 'everysec' } }),
    'be rolled back by a restart',
  ],
  [
    'R18',
    'replicas that follow later',
    counting({ info: { connected_slaves: '1' } }),
    'be rolled back by a failover',
  ],
  [
    'R19',
    'waiters without a lock',
    { locks: lockSample([{ ...lock('a', 9000), state: 'orphan-waiters' }]) },
    'a (waiters, but no lock)',
  ],
  ['R20', 'a timeout shorter than the lease', { settings: { timeout: '5' } }, 'timeout 5 s'],
  ['R20', 'no keepalive', { settings: { 'tcp-keepalive': '0' } }, 'tcp-keepalive 0 s'],
  ['R21', 'an end-of-life version', { info: { redis_version: '7.0.15' } }, '7.0.15'],
  ['R22', 'keys in two databases', { info: { db3: 'keys=1' } }, 'keys in db0 db3'],
  [
    'X02',
    'a record in no known layout',
    {
      locks: known({
        locks: [],
        read: 1,
        others: 1,
        alike: [stringToText('a:lock')],
        complete: true,
      }),
    },
    'a:lock',
  ],
  ['X03', 'an account that may write', { redis: { mayWrite: known(true) } }, '"auditor" may write'],
];

describe('every check', () => {
  test.each(redisChecks.map(({ id }) => id))('%s passes on a healthy server', (id) => {
    expect(judge(id, facts(['R10', 'R18'].includes(id) ? counting() : {}))).toMatchObject({
      state: 'pass',
    });
  });

  test.each(failing)('%s fails on %s', (id, _title, change, found) => {
    const judgement = judge(id, facts(change));
    expect(judgement.state).toBe('fail');
    expect(judgement.state === 'fail' && judgement.found).toContain(found);
    expect(judgement.evidence).not.toHaveLength(0);
  });

  test('has a failing test case', () => {
    expect(new Set(failing.map(([id]) => id))).toEqual(new Set(redisChecks.map(({ id }) => id)));
  });

  test.each(redisChecks.map(({ id }) => id))(
    '%s is unknown, with a remedy, when all queries are denied',
    (id) => {
      expect(judge(id, refusedFacts())).toMatchObject({ state: 'unknown', remedy: 'grant +it' });
    },
  );

  test('has a unique ID, in sorted order', () => {
    const ids = redisChecks.map(({ id }) => id);
    expect(ids).toEqual([...new Set(ids)].sort());
  });
});

describe('a managed server that hides CONFIG', () => {
  const hidden = facts({ redis: { settings: new Map() } });

  test('is checked with INFO where possible', () => {
    expect(judge('R04', hidden).state).toBe('pass');
  });

  test('is unknown for checks that require CONFIG', () => {
    for (const id of ['R10', 'R11', 'R13', 'R20']) expect(judge(id, hidden).state).toBe('unknown');
  });

  test('fails R11 if INFO reports no append-only file', () => {
    const info = known(new Map([['aof_enabled', stringToText('0')]]));
    expect(judge('R11', facts({ redis: { settings: new Map(), info } })).state).toBe('fail');
  });
});

describe('a non-numeric reply', () => {
  test.each([
    ['R05', { info: { used_memory: 'much' } }],
    ['R06', { info: { evicted_keys: '' } }],
    ['R10', { settings: { 'min-replicas-to-write': 'one' } }],
    ['R14', { info: { latest_fork_usec: '-1' } }],
    ['R20', { settings: { timeout: 'never' } }],
    ['R21', { info: { redis_version: 'unstable' } }],
  ] as const)('makes %s unknown', (id, changes) => {
    expect(judge(id, facts(changes)).state).toBe('unknown');
  });
});

describe('a primary without connected replicas', () => {
  test('passes R10 if it refuses writes without them', () => {
    expect(judge('R10', facts({ info: { connected_slaves: '0' } })).state).toBe('pass');
  });
});

describe('total system memory', () => {
  test('is not required if maxmemory is set', () => {
    expect(judge('R05', facts({ info: { total_system_memory: '' } })).state).toBe('pass');
  });
});

describe('non-applicable checks', () => {
  test('R10 without replicas', () => {
    const alone = { info: { connected_slaves: '0' }, settings: { 'min-replicas-to-write': '0' } };
    expect(judge('R10', facts(alone)).state).toBe('not-applicable');
  });

  test('R14 without forks', () => {
    expect(judge('R14', facts({ info: { total_forks: '0' } })).state).toBe('not-applicable');
  });

  test('R01 without locks', () => {
    expect(judge('R01', facts({ locks: lockSample([]) }))).toMatchObject({
      state: 'unknown',
      sawNoLock: true,
    });
  });
});

describe('incomplete data gives unknown', () => {
  test('for a partial lock sample without findings', () => {
    const some = lockSample([lock('a', 9000)], false);
    for (const id of ['R01', 'X02']) {
      expect(judge(id, facts({ locks: some })).state).toBe('unknown');
    }
  });

  test('for a slow log that is disabled or has too high a threshold', () => {
    for (const threshold of ['-1', '5000000']) {
      const quiet = facts({ settings: { 'slowlog-log-slower-than': threshold } });
      expect(judge('R13', quiet).state).toBe('unknown');
    }
  });

  test('for the role only if both ROLE and INFO are denied', () => {
    const refused = unknown('refused', 'grant +role');
    const { state } = judge('R09', facts({ redis: { role: refused } }));
    expect(state).toBe('pass');
    expect(judge('R09', facts({ redis: { role: refused, info: refused } })).state).toBe('unknown');
  });
});

describe('clear text', () => {
  const local = { redis: { encrypted: false }, settings: { bind: '127.0.0.1 -::1' } };

  test('passes on loopback', () => {
    expect(judge('R16', facts(local)).state).toBe('pass');
  });

  test('is unknown if the bind address is unavailable', () => {
    const of = facts({ redis: { encrypted: false, settings: new Map() } });
    expect(judge('R16', of).state).toBe('unknown');
  });
});
