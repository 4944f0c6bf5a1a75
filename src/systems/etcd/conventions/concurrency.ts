/**
 * Go's concurrency package, `etcdctl lock` and `elect`, and the v3lock and v3election services
 * (jetcd). Keys are `name/<lease id in hex>`. The value is empty for a mutex, and the proposal for
 * an election. The etcd-lease protocol is an election whose proposal is the owner token.
 * @see etcd c34dc7e: client/v3/concurrency/mutex.go, election.go
 */
import { decodeQueue, hasGoSuffix, isOnOwnLease, queueOf } from './queue.ts';
import { everyThirdOrNever } from '../../../locks/conventions/renewal.ts';
import type { EtcdConvention, EtcdRecord } from './types.ts';

export const etcdConcurrency: EtcdConvention = {
  id: 'etcd-concurrency',
  title: 'etcd concurrency mutex',
  renewal: everyThirdOrNever,
  recognises: '<name>/<lease id> with an empty value: Go concurrency, etcdctl lock, v3lock, jetcd',
  system: 'etcd',
  layout: 'prefix',
  waitsForPrefix: true,
  matches: (record) => (record.keys.some(({ value }) => value !== '') ? undefined : sure(record)),
  fits: (record) => sure(record) !== undefined,
  decode: decodeQueue,
};

export const etcdElection: EtcdConvention = {
  id: 'etcd-election',
  title: 'etcd concurrency election',
  resemblesRegistration: true,
  renewal: everyThirdOrNever,
  recognises: '<name>/<lease id> → proposal: Go concurrency, etcdctl elect',
  system: 'etcd',
  layout: 'prefix',
  waitsForPrefix: true,
  matches: (record) => (record.keys.some(({ value }) => value !== '') ? sure(record) : undefined),
  fits: (record) => sure(record) !== undefined,
  decode: decodeQueue,
};

/**
 * A key named after its own lease confirms the convention. Otherwise, the match may be accidental.
 */
function sure(record: EtcdRecord): 'high' | 'low' | undefined {
  if (
    record.keys.length === 0 ||
    record.keys.some((key) => !hasGoSuffix(key) || queueOf(key) !== record.name)
  ) {
    return undefined;
  }
  return record.keys.some(isOnOwnLease) ? 'high' : 'low';
}
