/**
 * Hadoop's ActiveStandbyElector (HDFS NameNode, YARN ResourceManager): an ephemeral lock node and a
 * persistent breadcrumb, both with the active instance's data. The breadcrumb survives a crash, so
 * that the next instance can fence the old one before it starts.
 * @see apache/hadoop@00e37c8 ActiveStandbyElector
 */
import { known, unknown } from '../../../base/domain/known.ts';
import type { LockNote } from '../../../locks/model/lock.ts';
import { parseText } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import { sessionPings } from '../../../locks/conventions/renewal.ts';
import { ownerOf } from './queue.ts';
import type { ZooKeeperChild, ZooKeeperConvention, ZooKeeperRecord } from './types.ts';

const lockName = 'ActiveStandbyElectorLock';
const breadcrumbName = 'ActiveBreadCrumb';

export const hadoopElector: ZooKeeperConvention = {
  id: 'hadoop-elector',
  title: 'Hadoop active/standby elector',
  recognises: 'ActiveStandbyElectorLock with a sibling ActiveBreadCrumb',
  system: 'zookeeper',
  renewal: sessionPings,
  uniqueNames: false,
  contender: (child) => (child === lockName ? { kind: 'exclusive', sequence: 0 } : undefined),
  helper: (child) => child === breadcrumbName,
  // The data shows whether fencing is pending. Each cluster has only one such parent.
  needsData: (names) => matches(names) !== undefined,
  warnings: [
    'after the release, a standby fences the instance named in ActiveBreadCrumb and becomes active immediately',
    'ActiveBreadCrumb is not deleted, because without it two instances could be active at the same time',
  ],
  matches,
  decode,
};

function matches(record: ZooKeeperRecord): 'high' | undefined {
  return (childNamed(record, lockName) ?? childNamed(record, breadcrumbName)) ? 'high' : undefined;
}

function childNamed({ children }: ZooKeeperRecord, name: string): ZooKeeperChild | undefined {
  return children.find((child) => child.name === name);
}

function decode(record: ZooKeeperRecord): Decoded {
  const lock = childNamed(record, lockName);
  const breadcrumb = childNamed(record, breadcrumbName);
  return {
    state: lock === undefined ? 'free' : lock.ephemeralOwner === 0n ? 'no-ttl' : 'held',
    mode: 'exclusive',
    holders: known(
      lock === undefined
        ? []
        : [
            {
              owner: ownerOf(lock),
              place: unknown(
                'the znode data is in an application-specific format',
                'look up the client address of the session',
              ),
              holds: 1,
              record: lock.name,
            },
          ],
    ),
    waiters: {
      kind: 'unknown',
      reason: 'Hadoop standbys cannot be listed: they watch the lock znode and create no znodes',
    },
    fence:
      lock === undefined
        ? { kind: 'none', whileFree: true }
        : { kind: 'token', token: lock.czxid, source: 'czxid' },
    heldForMs: unknown(
      'the hold time is not calculated for this lock; the znode’s ctime shows when it was acquired',
    ),
    helpers: breadcrumb === undefined ? [] : [parseText(`${record.path}/${breadcrumbName}`)],
    notes: notesOf(lock, breadcrumb),
    weakOwner: false,
  };
}

function notesOf(
  lock: ZooKeeperChild | undefined,
  breadcrumb: ZooKeeperChild | undefined,
): LockNote[] {
  if (breadcrumb === undefined) return [];
  if (lock === undefined) {
    return [
      {
        code: 'awaiting-fencing',
        severity: 'warn',
        text: `no instance is active: the last one (${ownerOf(breadcrumb)}) stopped unexpectedly and must be fenced by the next; do not delete ActiveBreadCrumb`,
      },
    ];
  }
  if (lock.data === breadcrumb.data) return [];
  return [
    {
      code: 'fencing-under-way',
      severity: 'warn',
      text: `ActiveBreadCrumb still names ${ownerOf(breadcrumb)}: the new active instance has not fenced it yet`,
    },
  ];
}
