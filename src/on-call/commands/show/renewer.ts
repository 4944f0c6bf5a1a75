/** Reads the connections again after a renewal, to name the one that is likely to have sent it. */
import { expectedError } from '../../../base/domain/errors.ts';
import type { RenewalSample } from '../../../locks/model/lease.ts';
import {
  activeAtRenewal,
  suspectList,
  type LikelyClient,
} from '../../../locks/model/likely-client.ts';
import { waiterMayRenew } from '../../../locks/model/liveness.ts';
import type { ClientActivity, LockDetail } from '../../../locks/model/lock.ts';
import type { Backend } from '../../../locks/backend.ts';

interface Renewer extends Pick<LockDetail, 'evidence'> {
  readonly likelyClient?: LikelyClient;
}

export async function findRenewer(
  backend: Backend,
  lock: LockDetail,
  sample: RenewalSample | undefined,
  signal: AbortSignal,
): Promise<Renewer> {
  const { ref, evidence, identity } = lock;
  const renewal = sample?.lastRenewal;
  if (renewal === undefined || evidence.every(({ clients }) => clients === undefined))
    return { evidence };
  const now = await backend.inspect(ref, signal).catch(expectedError);
  if (now instanceof Error || now === undefined || now.identity?.expect !== identity?.expect)
    return { evidence };
  const active = activeAtRenewal(
    clientsOf(lock),
    clientsOf(now),
    performance.now() - renewal.afterMs,
  );
  const [first] = active;
  if (first === undefined) return { evidence };
  const suspects = suspectList(active);
  const narrowed = evidence.map((one) => (one.clients === undefined ? one : { ...one, suspects }));
  // The client that was active may be a waiter.
  if (lock.mayOthersExtend === true || waiterMayRenew(lock)) return { evidence: narrowed };
  return {
    evidence: narrowed,
    likelyClient: { address: first.address, name: first.name, others: active.length - 1 },
  };
}

function clientsOf({ evidence }: LockDetail): readonly ClientActivity[] {
  return evidence.flatMap(({ clients }) => clients ?? []);
}
