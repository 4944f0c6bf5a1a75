/** Tests group-wide and per-server checks of Sentinel, Cluster and Redlock deployments. */
import { describe, expect, test } from 'vitest';
import type { AuditFacts, LockSample } from '../../../../../src/locks/audit/check.ts';
import { checksOf, findCheck } from '../../../../helpers/audit-checks.ts';
import type { Judgement } from '../../../../../src/locks/model/audit/audit-report.ts';
import { known, unknown, type Known } from '../../../../../src/base/domain/known.ts';
import type {
  ClusterNodeFacts,
  RedisGroupFacts,
  RedisNode,
  SentinelStatus,
} from '../../../../../src/systems/redis/audit/group-facts.ts';
import { stringToText } from '../../../../../src/base/domain/text.ts';
import {
  facts,
  lock,
  lockSample,
  soundClock,
  type Changes,
} from '../../../../helpers/audit-facts.ts';

const refused = unknown('it was refused', 'needs it');

function judge(id: string, of: AuditFacts, leaseMs = 10_000): Judgement {
  const judgement = findCheck(id).judge(of, { leaseMs });
  if (judgement === undefined) throw new Error(`${id} is not about this`);
  return judgement;
}

function node(number: number, changes: Changes = {}): RedisNode {
  const ids = { run_id: `run${number}`, master_replid: `repl${number}`, connected_slaves: '0' };
  const own = facts({ ...changes, info: { ...ids, ...changes.info } });
  return { endpoint: `10.0.0.${number}:6379`, facts: known(own.server) };
}

const heard: Pick<RedisGroupFacts, 'server' | 'at'> = {
  server: '10.0.0.1:6379',
  at: '2026-12-01T10:00:00.000Z',
};

const soundWord: SentinelStatus = {
  primary: stringToText('10.0.0.1:6379'),
  quorum: 2,
  others: 2,
  downAfterMs: 5000,
  ckquorum: known(stringToText('OK 3 usable Sentinels')),
};

function sentinels(
  changes: Partial<SentinelStatus> = {},
  locks: Known<LockSample> = lockSample([lock('a', 9000)]),
): AuditFacts<RedisGroupFacts> {
  const words = [soundWord, { ...soundWord, ...changes }, soundWord];
  const told = words.map((word, at) => ({ sentinel: `10.0.0.${at + 1}:26379`, word: known(word) }));
  return { server: { kind: 'redis-sentinel', ...heard, nodes: [node(1)], sentinels: told }, locks };
}

function clusterNode(number: number, changes: Partial<ClusterNodeFacts> = {}): ClusterNodeFacts {
  const info = { cluster_state: 'ok', cluster_slots_ok: '16384' };
  return {
    ...node(number),
    info: known(new Map(Object.entries(info).map(([name, value]) => [name, stringToText(value)]))),
    lines: known([
      { id: 'p', flags: ['myself', 'master'], replicaOf: undefined, moving: [] },
      { id: 'r', flags: ['slave'], replicaOf: 'p', moving: [] },
    ]),
    ...changes,
  };
}

function cluster(
  changes: Partial<ClusterNodeFacts> = {},
  locks: Known<LockSample> = lockSample([lock('a', 9000)]),
): AuditFacts<RedisGroupFacts> {
  const nodes = [clusterNode(1), clusterNode(2, changes), clusterNode(3)];
  return { server: { kind: 'redis-cluster', ...heard, nodes }, locks };
}

function redlock(
  nodes: readonly RedisNode[] = [node(1), node(2), node(3)],
  locks: Known<LockSample> = lockSample([lock('a', 9000)]),
): AuditFacts<RedisGroupFacts> {
  return { server: { kind: 'redlock', ...heard, nodes }, locks };
}

const unfenced = lockSample([{ ...lock('a', 9000), fence: { kind: 'none' } }]);
const splitNote = {
  code: 'split-slots',
  severity: 'warn',
  text: 'x lies in another hash slot: so',
} as const;

const failing: readonly (readonly [id: string, title: string, of: AuditFacts, found: string])[] = [
  ['S01', 'two sentinels', sentinels({ others: 1 }), '2 sentinels'],
  ['S02', 'a quorum of one', sentinels({ quorum: 1 }), 'quorum 1 of 3'],
  [
    'S03',
    'a lease that outlives a failover, without a fence',
    sentinels({}, unfenced),
    'failover after 5s: a (no fence)',
  ],
  [
    'S04',
    'no majority',
    sentinels({ ckquorum: known(stringToText('NOQUORUM 1 usable')) }),
    'NOQUORUM',
  ],
  ['S05', 'two primaries', sentinels({ primary: stringToText('10.0.0.9:6379') }), '10.0.0.9:6379'],
  [
    'C01',
    'a slot that nobody serves',
    cluster({ info: known(new Map([['cluster_state', stringToText('fail')]])) }),
    'cluster_state fail',
  ],
  [
    'C02',
    'a fence in another slot',
    cluster({}, lockSample([{ ...lock('a', 9000), notes: [splitNote] }])),
    'x lies in another hash slot',
  ],
  [
    'C03',
    'a primary alone',
    cluster({
      lines: known([{ id: 'p', flags: ['myself', 'master'], replicaOf: undefined, moving: [] }]),
    }),
    '10.0.0.2:6379 has no replica',
  ],
  [
    'C03',
    'a replica that has failed',
    cluster({
      lines: known([
        { id: 'p', flags: ['myself', 'master'], replicaOf: undefined, moving: [] },
        { id: 'r', flags: ['slave', 'fail'], replicaOf: 'p', moving: [] },
      ]),
    }),
    'has no replica',
  ],
  [
    'C04',
    'reads while down',
    cluster(node(2, { settings: { 'cluster-allow-reads-when-down': 'yes' } })),
    'yes',
  ],
  [
    'C05',
    'a slot on the move',
    cluster({
      lines: known([{ id: 'p', flags: ['myself'], replicaOf: undefined, moving: ['[5->-q]'] }]),
    }),
    '10.0.0.2:6379: 1 slots migrating',
  ],
  ['K01', 'two servers', redlock([node(1), node(2)]), '2 servers'],
  [
    'K02',
    'one server twice',
    redlock([node(1), node(1), node(2)]),
    '10.0.0.1:6379 and 10.0.0.1:6379 are the same server',
  ],
  [
    'K02',
    'a replica',
    redlock([node(1), node(2, { info: { role: 'slave' } }), node(3)]),
    'is a replica',
  ],
  [
    'K03',
    'one machine for all',
    redlock([1, 2, 3].map((number) => ({ ...node(number), endpoint: `10.0.0.1:${number}` }))),
    '3 of 3 on 10.0.0.1',
  ],
  [
    'K04',
    'a restart that forgot',
    redlock([
      node(1),
      node(2, { info: { uptime_in_seconds: '3' }, settings: { appendfsync: 'no' } }),
    ]),
    '10.0.0.2:6379 up for 3 s',
  ],
  [
    'K05',
    'a lock on a minority',
    redlock(undefined, lockSample([{ ...lock('a', 9000), state: 'partial' }])),
    'on a minority only',
  ],
  [
    'K05',
    'several owners',
    redlock(undefined, lockSample([{ ...lock('a', 9000), state: 'split' }])),
    'several owners',
  ],
  [
    'K06',
    'clocks apart',
    redlock([
      node(1),
      node(2, { redis: { clock: known({ ...soundClock, offsetMs: 400 }) } }),
      node(3),
    ]),
    '388 ms apart',
  ],
];

const own = new Set(failing.map(([id]) => id));
const sound: Readonly<Record<string, AuditFacts>> = { S: sentinels(), C: cluster(), K: redlock() };

describe('every group check', () => {
  test.each([...own])('%s passes on a healthy group', (id) => {
    expect(judge(id, sound[id.charAt(0)] ?? redlock())).toMatchObject({ state: 'pass' });
  });

  test.each(failing)('%s fails on %s', (id, _title, of, found) => {
    const judgement = judge(id, of);
    expect(judgement).toMatchObject({
      state: 'fail',
      found: expect.stringContaining(found) as string,
    });
    expect(judgement.evidence).not.toHaveLength(0);
  });

  test('K04 is unknown if a server reports no valid uptime', () => {
    const unreported = node(2, {
      info: { uptime_in_seconds: 'n/a' },
      settings: { appendfsync: 'no' },
    });
    expect(judge('K04', redlock([node(1), unreported, node(3)])).state).toBe('unknown');
  });

  test('has a failing test case', () => {
    const all = (['redis-sentinel', 'redis-cluster', 'redlock'] as const).flatMap(checksOf);
    const special = all.filter(({ kinds }) => kinds.length === 1).map(({ id }) => id);
    expect(own).toEqual(new Set(special));
  });

  test('is unknown when all queries are denied', () => {
    const silent: RedisNode = { endpoint: '10.0.0.1:6379', facts: refused };
    const word = { sentinel: '10.0.0.1:26379', word: refused };
    const none: Readonly<Record<string, AuditFacts<RedisGroupFacts>>> = {
      S: {
        server: { kind: 'redis-sentinel', ...heard, nodes: [silent], sentinels: [word] },
        locks: unfenced,
      },
      C: {
        server: {
          kind: 'redis-cluster',
          ...heard,
          nodes: [{ ...silent, info: refused, lines: refused }],
        },
        locks: refused,
      },
      K: redlock([silent], refused),
    };
    // K01 and K03 use only the target's endpoints, so they are never unknown.
    for (const id of [...own].filter((one) => one !== 'K01' && one !== 'K03')) {
      expect([id, judge(id, none[id.charAt(0)] ?? redlock()).state]).toEqual([id, 'unknown']);
    }
  });
});

describe('a per-server check on a group', () => {
  const replica: Changes = { redis: { role: known('replica') } };

  test('passes if every server passes, and merges identical findings', () => {
    expect(judge('R09', redlock())).toMatchObject({ state: 'pass', found: 'primary' });
  });

  test('fails if one server fails, and names it', () => {
    expect(judge('R09', redlock([node(1), node(2, replica), node(3)]))).toMatchObject({
      state: 'fail',
      found: '10.0.0.2:6379: replica',
      evidence: [{ command: '10.0.0.2:6379 ROLE', value: 'replica' }],
    });
  });

  test('counts servers with the same failure', () => {
    const found = judge(
      'R21',
      redlock([1, 2].map((n) => node(n, { info: { redis_version: '5.0.1' } })).concat(node(3))),
    );
    expect(found).toMatchObject({
      state: 'fail',
      found: expect.stringMatching(/^10\.0\.0\.1:6379 and 1 more: 5\.0\.1/) as string,
    });
  });

  test('is unknown if the quorum query is denied', () => {
    const { state } = judge('S04', sentinels({ ckquorum: refused }));
    expect(state).toBe('unknown');
  });

  test('is unknown if one server does not reply', () => {
    const silent: RedisNode = { endpoint: '10.0.0.2:6379', facts: refused };
    expect(judge('R09', redlock([node(1), silent, node(3)]))).toMatchObject({
      state: 'unknown',
      reason: '10.0.0.2:6379: it was refused',
      remedy: 'needs it',
    });
  });

  test('checks the account on every server', () => {
    const wide = node(2, { redis: { mayWrite: known(true) } });
    expect(judge('X03', redlock([node(1), wide, node(3)])).state).toBe('fail');
  });
});
