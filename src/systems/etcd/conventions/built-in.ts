/** etcd conventions, most specific first; of two that are equally sure the first one is named. */
import type { EtcdConvention } from '../../../locks/conventions/convention.ts';
import { etcdConcurrency, etcdElection } from './concurrency.ts';
import { etcd3Lock, patroniEtcd, plainEtcd, pythonEtcd3, shedLockEtcd } from './single-key.ts';

export const etcdConventions: readonly EtcdConvention[] = [
  etcdConcurrency,
  etcdElection,
  patroniEtcd,
  pythonEtcd3,
  shedLockEtcd,
  etcd3Lock,
  plainEtcd,
];
