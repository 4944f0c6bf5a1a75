import { applicationCheck } from '../../../locks/audit/application.ts';
import { commonChecks } from '../../../locks/audit/common.ts';
import type { AuditSuite } from '../../../locks/audit/suite.ts';
import * as access from './access.ts';
import * as leases from './leases.ts';
import * as members from './members.ts';
import * as storage from './storage.ts';
import type { EtcdBackend } from '../backend/etcd-backend.ts';
import type { EtcdFacts } from './facts.ts';
import { requiringAllMembers } from '../../../locks/audit/all-members.ts';
import { everyMember } from './readings.ts';

const checks = [
  members.clusterSize,
  members.oneLeader,
  members.leaderChanges,
  storage.diskLatency,
  storage.databaseSize,
  storage.alarms,
  leases.immortalKeys,
  leases.leaseLength,
  leases.sharedLeases,
  members.leaseLists,
  access.openCluster,
  access.wideRoles,
  storage.applyLag,
  members.supportedVersions,
  storage.keptHistory,
  access.fenceInUse,
  applicationCheck('user get, role get', {
    id: 'E17',
    reads: ['user get USER', 'role get of each of its roles'],
    fix: "etcdctl role grant-permission ROLE readwrite PREFIX --prefix=true, using only the prefix of the application's locks",
  }),
  ...commonChecks({ account: 'the target', rights: 'etcd users and roles' }),
];

const memberChecks = ['E04', 'E05', 'E13'];

export const suite: AuditSuite<EtcdBackend, EtcdFacts> = {
  kinds: ['etcd'],
  read: async (...args) => (await import('./read-facts.ts')).readAuditFacts(...args),
  checks: requiringAllMembers<EtcdFacts>(checks, memberChecks, (facts) =>
    facts.peers.kind === 'unknown' ? [] : everyMember(facts),
  ),
  fenceSource: { name: 'revision' },
  checklist: {
    ttl: ['E07', 'E08'],
    isolation: ['E05', 'E06'],
    failover: ['E01', 'E02'],
    'fence-source': ['E16'],
  },
};
