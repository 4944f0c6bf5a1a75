/** A queue whose keys spell the lease id differently from Go's concurrency package, as Vitess does. */
import { decodeQueue, hasGoSuffix, isOnOwnLease, queueOf } from './queue.ts';
import type { EtcdConvention } from './types.ts';

/** Service registries also name keys by lease id. Their values are addresses. */
const address = /^(?:\w+:\/\/)?[\w.:[\]-]+:\d{2,5}\/?$|"(?:addr|address|endpoints?|port)"\s*:/i;

export const leaseQueue: EtcdConvention = {
  id: 'lease-queue',
  title: 'queue of leased keys',
  renewal: 'unknown',
  recognises: '<name>/<lease id in decimal, padded or labeled>: Vitess',
  resemblesRegistration: true,
  system: 'etcd',
  layout: 'prefix',
  warnings: [
    'a Vitess holder checks only its lease: without --end-session, it continues as if it held the lock',
  ],
  matches({ name, keys }) {
    if (keys.every(hasGoSuffix) || keys.some((key) => queueOf(key) !== name)) return undefined;
    const isRegistry = keys.every(({ value }) => address.test(value));
    return keys.some(isOnOwnLease) && !isRegistry ? 'high' : 'low';
  },
  decode: decodeQueue,
};
