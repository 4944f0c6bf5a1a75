/** Decides whether the resource accepts a fencing token, given the last accepted one. Pure. */
import type { FencingToken } from '../../locks/model/fence.ts';
import type { AcceptRule } from '../../chaos/model/scenario.ts';
import type { WriteRefusal } from '../../chaos/services/resource/resource.ts';

/** The owner and fencing token of a write. */
export interface WriteClaim {
  readonly owner: string | undefined;
  readonly fence: FencingToken | undefined;
}

/** SQL keeps tokens in a signed 64-bit integer. */
const largestToken = 2n ** 63n - 1n;

/**
 * Compares tokens numerically. `any` is the unprotected control: it accepts every storable token.
 */
export function admit(
  rule: AcceptRule,
  last: WriteClaim,
  asks: WriteClaim,
):
  | 'admitted'
  | Extract<
      WriteRefusal,
      'stale-token' | 'token-used' | 'fence-fault' | 'no-token' | 'token-out-of-range'
    > {
  const { fence } = asks;
  if (fence !== undefined && fence > largestToken) return 'token-out-of-range';
  if (rule === 'any') return 'admitted';
  if (fence === undefined) return 'no-token';
  if (last.fence === undefined || fence > last.fence) return 'admitted';
  if (fence < last.fence) return 'stale-token';
  // Two owners with the same token mean that the token source is broken.
  if (last.owner !== asks.owner) return 'fence-fault';
  return rule === 'greater' ? 'token-used' : 'admitted';
}
