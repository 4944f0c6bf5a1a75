/** etcd conventions, most specific first. With equal confidence, the first wins. */
import { etcdConcurrency, etcdElection } from './concurrency.ts';
import { etcd3Lock, patroniEtcd, plainEtcd, pythonEtcd3, shedLockEtcd } from './single-key.ts';
import type { EtcdConvention } from './types.ts';
import { leaseQueue } from './lease-queue.ts';

export const etcdConventions: readonly EtcdConvention[] = [
  etcdConcurrency,
  etcdElection,
  leaseQueue,
  patroniEtcd,
  pythonEtcd3,
  shedLockEtcd,
  etcd3Lock,
  plainEtcd,
];
