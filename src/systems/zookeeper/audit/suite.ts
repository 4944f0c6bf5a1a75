import { applicationCheck } from '../../../locks/audit/application.ts';
import { commonChecks } from '../../../locks/audit/common.ts';
import type { AuditSuite } from '../../../locks/audit/suite.ts';
import * as access from './access.ts';
import * as locks from './locks.ts';
import * as members from './members.ts';
import * as sessions from './sessions.ts';
import type { ZooKeeperBackend } from '../backend/zookeeper-backend.ts';
import type { ZooKeeperFacts } from './facts.ts';
import { requiringAllMembers } from '../../../locks/audit/all-members.ts';
import { everyVoter } from './readings.ts';

const checks = [
  members.ensembleSize,
  members.everyMemberServes,
  locks.ephemeralLocks,
  sessions.sessionLength,
  sessions.clampedTimeouts,
  sessions.latency,
  locks.strandedWaiters,
  locks.emptyParents,
  access.openParents,
  locks.ownerInData,
  access.operatorAccess,
  sessions.connectionRoom,
  members.synced,
  locks.sequenceRoom,
  access.securePort,
  applicationCheck('getAcl', {
    id: 'Z16',
    reads: ['getAcl of at most 100 lock parents'],
    fix: 'use setAcl on the lock parents: crd for the application, and only r for world:anyone',
  }),
  ...commonChecks({ account: 'the target', rights: 'getAcl of the lock parents, or of /' }),
];

const memberChecks = ['Z05', 'Z06', 'Z12', 'Z13', 'Z15'];

export const suite: AuditSuite<ZooKeeperBackend, ZooKeeperFacts> = {
  kinds: ['zookeeper'],
  read: async (...args) => (await import('./read-facts.ts')).readAuditFacts(...args),
  checks: requiringAllMembers<ZooKeeperFacts>(checks, memberChecks, (facts) =>
    facts.voters.kind === 'unknown' ? [] : everyVoter(facts),
  ),
  fenceSource: { name: 'czxid' },
  checklist: {
    waiting: ['Z07'],
    ttl: ['Z04', 'Z05'],
    owner: ['Z03'],
    isolation: ['Z13'],
    failover: ['Z01', 'Z02'],
    'fence-source': ['Z14'],
  },
};
