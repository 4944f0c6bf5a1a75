import { describe, expect, test } from 'vitest';
import type { AuditFacts } from '../../../../../src/locks/audit/check.ts';
import { checksOf, findCheck } from '../../../../helpers/audit-checks.ts';
import type { Judgement } from '../../../../../src/locks/model/audit/audit-report.ts';
import { known, partial, unknown } from '../../../../../src/base/domain/known.ts';
import { stringToText } from '../../../../../src/base/domain/text.ts';
import { lock, lockSample } from '../../../../helpers/audit-facts.ts';
import {
  contended,
  refusedZooKeeper,
  zkMember,
  zooKeeperFacts,
} from '../../../../helpers/zookeeper-audit-facts.ts';

// X01 concerns the profile and is tested in declared.test.ts.
const ids = checksOf('zookeeper').flatMap(({ id }) => (id === 'X01' ? [] : id));

function judge(id: string, of: AuditFacts, leaseMs = 20_000): Judgement {
  const judgement = findCheck(id).judge(of, { leaseMs });
  if (judgement === undefined) throw new Error(`${id} is not about ZooKeeper`);
  return judgement;
}

const withMember = (changes: Parameters<typeof zkMember>[1]): AuditFacts =>
  zooKeeperFacts({ members: [zkMember(1), zkMember(2, changes), zkMember(3)] });

const failing: readonly (readonly [id: string, title: string, of: AuditFacts, found: string])[] = [
  ['Z01', 'a server alone', zooKeeperFacts({ voters: known([]) }), 'a standalone server'],
  ['Z01', 'four voters', zooKeeperFacts({ voters: known(['1', '2', '3', '4']) }), '4 voting'],
  [
    'Z02',
    'a member that is down',
    withMember({ trouble: '10.0.0.2:2181 does not answer' }),
    '10.0.0.2:2181 does not answer',
  ],
  [
    'Z02',
    'a follower that lags',
    zooKeeperFacts({
      members: [zkMember(1, { numbers: { synced_followers: 1 } }), zkMember(2), zkMember(3)],
    }),
    '1 of 2 followers in sync',
  ],
  [
    'Z02',
    'two leaders',
    withMember({ role: known('leader') }),
    'two members report that they are the leader',
  ],
  [
    'Z03',
    'a persistent lock node',
    zooKeeperFacts({}, lockSample([{ ...lock('/locks/a', undefined) }])),
    'held by a persistent node',
  ],
  [
    'Z04',
    'a session timeout of a minute',
    zooKeeperFacts({ sessions: known([{ id: stringToText('0x1'), timeoutMs: 60_000 }]) }),
    'sessions of 1m',
  ],
  [
    'Z04',
    'a session below two ticks',
    zooKeeperFacts({ sessions: known([{ id: stringToText('0x1'), timeoutMs: 3000 }]) }),
    'sessions of 3s',
  ],
  [
    'Z05',
    'a timeout that is cut',
    withMember({ conf: { maxSessionTimeout: '9000' } }),
    'a requested session timeout of 20s becomes 9s',
  ],
  [
    'Z05',
    'a timeout that is stretched',
    withMember({ conf: { minSessionTimeout: '30000' } }),
    'a requested session timeout of 20s becomes 30s',
  ],
  [
    'Z06',
    'a request that took too long',
    withMember({ numbers: { max_latency: 7000 } }),
    'the slowest request since the member started, or since `srst`, took 7s',
  ],
  ['Z06', 'outstanding requests', withMember({ outstanding: known(40) }), '40 requests wait'],
  [
    'Z07',
    'a stranded waiter',
    zooKeeperFacts({
      queues: known([{ lock: stringToText('/locks/a'), stranded: ['lock-0000000009'] }]),
    }),
    '/locks/a (lock-0000000009)',
  ],
  [
    'Z08',
    'many empty parents',
    zooKeeperFacts({
      folders: known([{ path: stringToText('/locks'), children: 20_000, sampled: 100, empty: 90 }]),
    }),
    'about 18000 of them empty',
  ],
  [
    'Z09',
    'a parent open to all',
    zooKeeperFacts({ parents: known([{ path: stringToText('/locks/a'), anyone: 'cdrwa' }]) }),
    '/locks/a (world:anyone cdrwa)',
  ],
  [
    'Z10',
    'an empty node',
    zooKeeperFacts({}, lockSample([contended('lock-0000000007', 'lock-0000000007')])),
    'an empty node',
  ],
  [
    'Z11',
    'a member that reports nothing',
    withMember({ interfaces: [] }),
    '10.0.0.2:2181 reports nothing',
  ],
  [
    'Z11',
    'a member that tells everybody',
    withMember({ interfaces: ['AdminServer', 'four-letter words'] }),
    'respond without authentication',
  ],
  [
    'Z12',
    'few files left',
    withMember({ numbers: { open_file_descriptor_count: 4000 } }),
    '98 % of 4096 open files',
  ],
  [
    'Z12',
    'many connections from one address',
    zooKeeperFacts({ connections: known(new Map([['10.0.3.7 at 10.0.0.1:2181', 55]])) }),
    '92 % of 60 connections from 10.0.3.7',
  ],
  ['Z13', 'writes without sync', withMember({ set: { forceSync: 'no' } }), 'forceSync no'],
  [
    'Z13',
    'a busy disk',
    withMember({ conf: { dataLogDir: '/data' }, numbers: { avg_fsynctime: 35 } }),
    'a sync takes 35 ms',
  ],
  [
    'Z14',
    'a high sequence number',
    zooKeeperFacts({}, lockSample([contended('lock-2000000001', 'w')])),
    'sequence 2000000001',
  ],
  ['Z15', 'clear text only', withMember({ conf: { secureClientPort: '-1' } }), 'clear text only'],
  [
    'X02',
    'a record in no known layout',
    zooKeeperFacts(
      {},
      known({ locks: [], read: 1, others: 1, alike: [stringToText('/lock')], complete: true }),
    ),
    '/lock',
  ],
  [
    'X03',
    'an account that may write',
    zooKeeperFacts({ mayWrite: known(true) }),
    '"auditor" may write',
  ],
];

describe('every ZooKeeper check', () => {
  test.each(ids)('%s passes on a healthy ensemble', (id) => {
    expect(judge(id, zooKeeperFacts())).toMatchObject({ state: 'pass' });
  });

  test.each(failing)('%s fails on %s', (id, _title, of, found) => {
    const judgement = judge(id, of);
    expect(judgement.state).toBe('fail');
    expect(judgement.state === 'fail' && judgement.found).toContain(found);
    expect(judgement.evidence).not.toHaveLength(0);
  });

  test('has a failing test case', () => {
    expect(new Set(failing.map(([id]) => id))).toEqual(new Set(ids));
  });

  // Z11 checks whether members report their status, so a missing report is a finding.
  test.each(ids.filter((id) => id !== 'Z11'))('%s is unknown when all queries are denied', (id) => {
    expect(judge(id, refusedZooKeeper())).toMatchObject({
      state: 'unknown',
      remedy: 'needs it',
    });
  });
});

describe('incomplete data gives unknown', () => {
  test('if the target omits members', () => {
    const of = zooKeeperFacts({ members: [zkMember(1)] });
    expect(judge('Z02', of)).toMatchObject({
      state: 'unknown',
      reason: 'the target lists 1 of 3 members',
    });
  });

  test('if only some queues were checked', () => {
    const some = partial(
      [{ lock: stringToText('/locks/a'), stranded: [] }],
      'only 20 of 40 queues were checked',
    );
    expect(judge('Z07', zooKeeperFacts({ queues: some })).state).toBe('unknown');
  });

  test('if the AdminServer omits a setting', () => {
    const settings = known(new Map([['tickTime', stringToText('2000')]]));
    const members = [{ ...zkMember(1), settings }];
    expect(judge('Z15', zooKeeperFacts({ members })).state).toBe('unknown');
  });

  test('if AdminServer properties are unavailable', () => {
    const members = [{ ...zkMember(1), properties: unknown('refused', 'open it') }];
    expect(judge('Z13', zooKeeperFacts({ members }))).toMatchObject({
      state: 'unknown',
      remedy: 'open it',
    });
  });
});

describe('non-applicable checks', () => {
  test.each(['Z03', 'Z04', 'Z07', 'Z08', 'Z09', 'Z10', 'Z14'])('%s without locks', (id) => {
    const none = {
      sessions: known([]),
      queues: known([]),
      parents: known([]),
      folders: known([]),
    };
    expect(judge(id, zooKeeperFacts(none, lockSample([])))).toMatchObject({
      state: 'unknown',
      sawNoLock: true,
    });
  });

  test('Z02 on a standalone server', () => {
    expect(judge('Z02', zooKeeperFacts({ voters: known([]) })).state).toBe('not-applicable');
  });
});

test.each([
  [0, 0, 'unknown'],
  [2, 35, 'unknown'],
  [20, 35, 'fail'],
])('Z13 after %i syncs of %i ms in a shared folder is %s', (syncs, tookMs, state) => {
  const numbers = { cnt_fsynctime: syncs, avg_fsynctime: tookMs };
  expect(judge('Z13', withMember({ conf: { dataLogDir: '/data' }, numbers })).state).toBe(state);
});
