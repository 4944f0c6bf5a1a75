/**
 * The names of Patroni's records, which are the same on etcd and ZooKeeper.
 * @see patroni@de6b22c patroni/dcs/__init__.py
 */
import { parseText, type Text } from '../../base/domain/text.ts';

/** Excludes `optime/leader`, which stores the leader's log position. */
export function isLeaderPath(path: Text): boolean {
  return path.endsWith('/leader') && /^\/(?:[^/]+\/)*(?!optime\/)[^/]+\/leader$/.test(path);
}

export function isInDefaultNamespace(path: Text): boolean {
  return path.startsWith('/service/');
}

/** In another namespace, only the cluster's `initialize` record shows that a leader is Patroni's. */
export function patroniWitness(path: Text): Text | undefined {
  return isLeaderPath(path) && !isInDefaultNamespace(path)
    ? parseText(path.replace(/leader$/, 'initialize'))
    : undefined;
}
