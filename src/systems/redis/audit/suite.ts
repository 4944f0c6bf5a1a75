import { applicationCheck } from '../../../locks/audit/application.ts';
import { commonChecks } from '../../../locks/audit/common.ts';
import { sampleReads } from '../../../locks/audit/locks.ts';
import type { AuditSuite } from '../../../locks/audit/suite.ts';
import * as access from './access.ts';
import * as clock from './clock.ts';
import * as cluster from './cluster.ts';
import * as durability from './durability.ts';
import * as fenceKeys from './fence-keys.ts';
import * as locks from './locks.ts';
import * as memory from './memory.ts';
import * as owners from './owners.ts';
import * as pauses from './pauses.ts';
import * as redlock from './redlock.ts';
import * as sentinels from './sentinels.ts';
import * as server from './server.ts';
import * as users from './users.ts';
import type { TopologyFacts } from './group-facts.ts';
import { onEveryNode, onlyFor, requireWholeDeployment } from './group.ts';
import type { RedisBackend } from '../backend/types.ts';

const serverChecks = [
  locks.immortalLocks,
  locks.longTtl,
  clock.shortTtl,
  memory.evictionPolicy,
  memory.memoryHeadroom,
  memory.evictedKeys,
  owners.tokens,
  owners.ownersNamed,
  server.lockRole,
  durability.replicasToWrite,
  durability.persistence,
  clock.steadyClock,
  pauses.slowCommands,
  pauses.forkTime,
  users.dangerousRights,
  access.openAccess,
  owners.fenced,
  fenceKeys.lastingFences,
  owners.leftovers,
  pauses.idleConnections,
  server.supportedVersion,
  memory.sharedInstance,
  applicationCheck('ACL DRYRUN', {
    id: 'R23',
    reads: [
      sampleReads,
      "ACL DRYRUN USER with the library's commands, on those locks",
      'ACL DRYRUN USER FLUSHALL, KEYS, CONFIG SET, DEBUG',
    ],
    fix: 'use ACL SETUSER to add a ~ or %RW~ pattern for each listed key, an & pattern for each channel, and -@dangerous',
  }),
  locks.spreadTags,
  locks.tagsTogether,
  ...commonChecks({
    account: 'ACL WHOAMI',
    rights: 'ACL DRYRUN user SET fencepost:audit',
    triesLocks: true,
  }),
];

/** The checks of settings and accounts, which a replica does not get from its primary. */
const standbyChecks = ['R04', 'R05', 'R10', 'R11', 'R15', 'R16', 'R18', 'R20', 'R21', 'R23'];

export const suite: AuditSuite<RedisBackend, TopologyFacts> = {
  kinds: ['redis', 'redis-sentinel', 'redis-cluster', 'redlock'],
  read: async (...args) => (await import('./read-groups.ts')).readTopologyFacts(...args),
  validate: requireWholeDeployment,
  checks: [
    ...serverChecks.map((check) => onEveryNode(check, standbyChecks.includes(check.id))),
    ...onlyFor('redis-sentinel', [
      sentinels.sentinelCount,
      sentinels.quorumMajority,
      sentinels.failoverInLease,
      sentinels.failoverPossible,
      sentinels.onePrimary,
    ]),
    ...onlyFor('redis-cluster', [
      cluster.allSlots,
      cluster.oneSlot,
      cluster.replicated,
      cluster.noReadsWhenDown,
      cluster.restingSlots,
    ]),
    ...onlyFor('redlock', [
      redlock.majority,
      redlock.independent,
      redlock.spread,
      redlock.remembered,
      redlock.wholeLocks,
      redlock.clocksTogether,
    ]),
  ],
  fenceSource: { name: 'redis-counter', optional: true },
  checklist: {
    scope: ['C02'],
    waiting: ['R19'],
    ttl: ['R01', 'R02', 'R03'],
    owner: ['R07'],
    isolation: ['R04', 'R05', 'R06', 'R11', 'R22'],
    failover: ['R10', 'S02', 'S03', 'C03', 'K01', 'K04'],
    'fence-source': ['R17', 'R18'],
  },
};
