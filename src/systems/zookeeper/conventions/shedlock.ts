/**
 * ShedLock on ZooKeeper: a persistent node `/shedlock/<name>` for each task, containing the expiry
 * time and no owner. A release writes a past time.
 * @see lukas-krecan/ShedLock@2495b14 ZookeeperCuratorLockProvider
 */
import { unknown } from '../../../base/domain/known.ts';
import type { Lease } from '../../../locks/model/lease.ts';
import type { Confidence, LockNote } from '../../../locks/model/lock.ts';
import { stringToText, type Text } from '../../../base/domain/text.ts';
import type { Decoded } from '../../../locks/conventions/convention.ts';
import type { ZooKeeperConvention, ZooKeeperRecord } from './types.ts';

const usualPlace = /^(?:\/.+)?\/shedlock\/[^/]+$/i;
const instant = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d{1,9})?Z$/;

export const shedLockZooKeeper: ZooKeeperConvention = {
  id: 'shedlock-zookeeper',
  title: 'ShedLock',
  recognises: '/shedlock/<name> → expiry timestamp',
  system: 'zookeeper',
  renewal: 'never',
  uniqueNames: false,
  contender: () => undefined,
  needsData: (names) => isLeaf(names) && usualPlace.test(names.path),
  freedBy: stringToText('1970-01-01T00:00:00.000Z'),
  warnings: [
    'a running task is not notified of the release, so a second run may start while it continues',
  ],
  matches,
  decode,
};

function isLeaf({ children, node }: ZooKeeperRecord): boolean {
  return children.length === 0 && node.ephemeralOwner === 0n;
}

function matches(record: ZooKeeperRecord): Confidence | undefined {
  if (!isLeaf(record)) return undefined;
  if (usualPlace.test(record.path)) return 'high';
  return instant.test(record.node.data) ? 'low' : undefined;
}

function decode(record: ZooKeeperRecord): Decoded {
  const untilMs = instantOf(record.node.data);
  const now = record.readAtMs;
  const leftMs = untilMs === undefined || now === undefined ? undefined : untilMs - now;
  const free = leftMs !== undefined && leftMs <= 0;
  return {
    state: free ? 'free' : untilMs === undefined ? 'no-ttl' : 'held',
    mode: 'exclusive',
    holders: free
      ? { kind: 'known', value: [] }
      : unknown('ShedLock does not store the owner in ZooKeeper', 'check the application log'),
    waiters: { kind: 'unknown', reason: 'this lock format does not record waiters' },
    fence: { kind: 'none' },
    heldForMs: unknown('the znode stores the expiry time, but not the acquire time'),
    lease: leaseOf(free, untilMs, leftMs),
    helpers: [],
    notes: notesOf(record.node.data, untilMs),
    weakOwner: true,
  };
}

/** Returns undefined for an invalid timestamp, which ShedLock treats as locked. */
function instantOf(data: Text): number | undefined {
  const ms = instant.test(data) ? Date.parse(data) : Number.NaN;
  return Number.isNaN(ms) ? undefined : ms;
}

function leaseOf(free: boolean, untilMs: number | undefined, leftMs: number | undefined): Lease {
  if (free) return { kind: 'unknown', reason: 'the lock is not held' };
  if (untilMs === undefined) return { kind: 'never' };
  if (leftMs === undefined)
    return {
      kind: 'unknown',
      reason: 'the remaining lease time was not calculated; `fencepost show` reports it',
    };
  return {
    kind: 'ttl',
    ttlMs: leftMs,
    grantedMs: unknown('the znode stores the expiry time, but not the acquire time'),
  };
}

function notesOf(data: Text, untilMs: number | undefined): LockNote[] {
  if (untilMs === undefined) {
    return [
      {
        code: 'unreadable-instant',
        severity: 'warn',
        text: `the znode data ${data === '' ? 'is empty' : 'is not a timestamp'}, so ShedLock treats the lock as held forever`,
      },
    ];
  }
  return [
    {
      code: 'locked-until',
      severity: 'info',
      text: `locked until ${data} by the clients' clocks; the TTL shown uses this machine's clock`,
    },
  ];
}
