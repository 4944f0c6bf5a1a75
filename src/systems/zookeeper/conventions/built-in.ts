/** ZooKeeper conventions, most specific first. With equal confidence, the earlier one wins. */
import {
  curatorLeaderLatch,
  curatorMutex,
  curatorReadWriteLock,
  curatorSemaphore,
} from './curator.ts';
import {
  distributedLockMutex,
  distributedLockReadWrite,
  distributedLockSemaphore,
} from './distributed-lock.ts';
import { goZookeeperLock } from './go-zookeeper.ts';
import { hadoopElector } from './hadoop-elector.ts';
import { kazooLock, kazooSemaphore } from './kazoo.ts';
import { patroniZooKeeper } from './patroni.ts';
import { plainEphemeral, plainPersistent } from './plain-ephemeral.ts';
import { bareLock, bareReadWriteLock, sequentialNodes, zookeeperWriteLock } from './plain.ts';
import { shedLockZooKeeper } from './shedlock.ts';
import type { ZooKeeperConvention } from './types.ts';
import { lockChildren } from './lock-children.ts';

export const zookeeperConventions: readonly ZooKeeperConvention[] = [
  curatorMutex,
  curatorReadWriteLock,
  curatorLeaderLatch,
  curatorSemaphore,
  goZookeeperLock,
  kazooLock,
  kazooSemaphore,
  hadoopElector,
  zookeeperWriteLock,
  lockChildren,
  distributedLockMutex,
  bareLock,
  distributedLockReadWrite,
  bareReadWriteLock,
  distributedLockSemaphore,
  shedLockZooKeeper,
  patroniZooKeeper,
  sequentialNodes,
  plainEphemeral,
  plainPersistent,
];
