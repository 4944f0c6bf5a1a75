/** Guesses which connection renews a lock whose owner value names none. The guess decides nothing. Pure. */
import type { Text } from '../../base/domain/text.ts';
import type { ClientActivity } from './lock.ts';

export interface LikelyClient {
  readonly address: Text;
  readonly name: Text;
  /** How many other connections were also active at the renewal. */
  readonly others: number;
}

const maxSuspects = 10;
const idleResolutionMs = 1000;

export function suspectList(
  clients: readonly ClientActivity[],
  total = clients.length,
): readonly string[] {
  const more = total > maxSuspects ? [`and ${total - maxSuspects} more`] : [];
  return [...clients.slice(0, maxSuspects).map(({ description }) => description), ...more];
}

/**
 * The connections that have been active since a renewal, the likeliest first. A renewer is quiet
 * before and after its renewal, unlike a client that polls or does other work.
 */
export function activeAtRenewal(
  before: readonly ClientActivity[],
  after: readonly ClientActivity[],
  renewalAgoMs: number,
): readonly ClientActivity[] {
  const busy = new Set(
    before.filter(({ idleMs }) => idleMs <= idleResolutionMs).map(({ address }) => address),
  );
  const doubt = ({ address, idleMs, mayBePolling }: ClientActivity): number =>
    [busy.has(address), mayBePolling, idleMs < renewalAgoMs - 2 * idleResolutionMs].filter(Boolean)
      .length;
  return after
    .filter(({ idleMs }) => idleMs <= renewalAgoMs + idleResolutionMs)
    .sort((a, b) => doubt(a) - doubt(b));
}
