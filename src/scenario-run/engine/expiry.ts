/**
 * Lease expiry requires no injection. The evidence must show that the record existed, and that it
 * expired by the server's clock instead of being deleted.
 */
import type { Evidence } from '../../base/domain/evidence.ts';
import type { ObservedEnd } from '../../chaos/protocol/protocol.ts';
import type { SeenHold } from './lock-watch.ts';

/** @param holder the worker whose lease was left to expire */
export function expiryEvidence(
  holder: string,
  hold: SeenHold | undefined,
  end: ObservedEnd | undefined,
  atNs: bigint,
): readonly Evidence[] {
  const left = hold?.ttlMs === undefined ? '' : `, ${hold.ttlMs} ms left at the last poll`;
  return [
    {
      source: 'observer connection',
      atNs,
      fact: hold === undefined ? 'no record was ever seen' : `record of ${hold.owner} seen${left}`,
      proves: `${holder} held the lock`,
      holds: hold !== undefined,
    },
    {
      source: 'lock service',
      atNs,
      fact:
        end === undefined
          ? 'the end of the grant was not observed'
          : `${end.cause}: ${end.witness}`,
      proves: `the lease of ${holder} expired and was not deleted`,
      holds: end?.cause === 'expired' || end?.cause === 'session-ended',
    },
  ];
}
