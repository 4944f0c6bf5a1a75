/** Audit facts for a healthy ZooKeeper ensemble, with per-test overrides. */
import type { AuditFacts } from '../../src/locks/audit/check.ts';
import { known, unknown, type Known } from '../../src/base/domain/known.ts';
import type { LockSnapshot } from '../../src/locks/model/lock.ts';
import { stringToText, type Text } from '../../src/base/domain/text.ts';
import type {
  ZooKeeperFacts,
  ZooKeeperMemberFacts,
} from '../../src/systems/zookeeper/audit/facts.ts';
import { lock, lockSample } from './audit-facts.ts';

const soundMonitor: Readonly<Record<string, number>> = {
  max_latency: 40,
  open_file_descriptor_count: 90,
  max_file_descriptor_count: 4096,
  avg_fsynctime: 2,
  cnt_fsynctime: 1000,
  synced_followers: 2,
};

const soundSettings: Readonly<Record<string, string>> = {
  tickTime: '2000',
  minSessionTimeout: '4000',
  maxSessionTimeout: '40000',
  maxClientCnxns: '60',
  dataDir: '/data',
  dataLogDir: '/log',
  secureClientPort: '2281',
};

const texts = (values: Readonly<Record<string, string>>): Known<ReadonlyMap<string, Text>> =>
  known(new Map(Object.entries(values).map(([name, value]) => [name, stringToText(value)])));

export interface MemberChanges extends Partial<
  Pick<ZooKeeperMemberFacts, 'trouble' | 'outstanding' | 'interfaces' | 'role'>
> {
  readonly numbers?: Readonly<Record<string, number>>;
  readonly conf?: Readonly<Record<string, string>>;
  readonly set?: Readonly<Record<string, string>>;
}

/** One of three members. Member 1 is the leader. */
export function zkMember(number: 1 | 2 | 3, changes: MemberChanges = {}): ZooKeeperMemberFacts {
  const { numbers = {}, conf = {}, set = {}, ...rest } = changes;
  return {
    member: `10.0.0.${number}:2181`,
    role: known(number === 1 ? 'leader' : 'follower'),
    trouble: undefined,
    monitor: known(new Map(Object.entries({ ...soundMonitor, ...numbers }))),
    settings: texts({ ...soundSettings, ...conf }),
    properties: texts(set),
    outstanding: known(0),
    interfaces: ['AdminServer'],
    ...rest,
  };
}

/** A lock whose holder is the child `record` of its node. */
export function contended(record: string, owner: string): LockSnapshot {
  const place = unknown('the node data names no address');
  const holder = { owner: stringToText(owner), record: stringToText(record), place, holds: 1 };
  return {
    ...lock('/locks/a', 9000),
    holders: known([holder]),
    fence: { kind: 'token', token: 41n, source: 'czxid' },
  };
}

export function zooKeeperFacts(
  changes: Partial<ZooKeeperFacts> = {},
  locks = lockSample([contended('lock-0000000007', '10.0.3.7')]),
): AuditFacts<ZooKeeperFacts> {
  return {
    server: {
      kind: 'zookeeper',
      server: '10.0.0.1:2181',
      at: '2026-12-01T10:00:00.000Z',
      local: false,
      voters: known(['server.1', 'server.2', 'server.3']),
      members: [zkMember(1), zkMember(2), zkMember(3)],
      connections: known(new Map([['10.0.3.7 at 10.0.0.1:2181', 3]])),
      sessions: known([{ id: stringToText('0x1'), timeoutMs: 20_000 }]),
      queues: known([{ lock: stringToText('/locks/a'), stranded: [] }]),
      parents: known([{ path: stringToText('/locks/a'), anyone: 'r' }]),
      folders: known([{ path: stringToText('/locks'), children: 9, sampled: 0, empty: 0 }]),
      account: known(stringToText('auditor')),
      mayWrite: known(false),
      ...changes,
    },
    locks,
  };
}

/** Facts from a member without diagnostics, as seen by an account without permissions. */
export function refusedZooKeeper(): AuditFacts<ZooKeeperFacts> {
  const refused = unknown('it was refused', 'needs it');
  const silent = { role: refused, monitor: refused, settings: refused, properties: refused };
  return zooKeeperFacts(
    {
      voters: refused,
      members: [{ ...zkMember(1), ...silent, outstanding: refused }],
      connections: refused,
      sessions: refused,
      queues: refused,
      parents: refused,
      folders: refused,
      account: refused,
      mayWrite: refused,
    },
    refused,
  );
}
