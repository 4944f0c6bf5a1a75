/** Fencing tokens: increasing numbers, one per grant, checked by the resource. */
import type { Known } from '../../base/domain/known.ts';
import type { OwnerToken } from './holder.ts';
import type { Text } from '../../base/domain/text.ts';

/** Always a bigint: etcd revisions and zxids can exceed 2^53. */
export type FencingToken = bigint;

/** Where a token comes from. */
export type FenceSource = 'counter' | 'create-revision' | 'czxid' | 'attempt' | 'record';

export type Fence =
  | { readonly kind: 'token'; readonly token: FencingToken; readonly source: FenceSource }
  /** `whileFree`: the next holder will have a token. Otherwise the convention has none. */
  | { readonly kind: 'none'; readonly whileFree?: true | undefined }
  | { readonly kind: 'unknown'; readonly reason: string; readonly remedy?: string };

/** Whether the lock's holders get no token, so that a paused one can still write. */
export function isUnfenced(fence: Fence): boolean {
  return fence.kind === 'none' && fence.whileFree !== true;
}

export interface SeenGrant {
  /** The time of the first poll that saw the grant: RFC 3339, by the recorder's clock. */
  readonly at: string;
  /** True if it was granted since the previous poll. Otherwise it may be arbitrarily older. */
  readonly afterGrant: boolean;
  /** The first poll that no longer saw the grant if it `ended`, or else the end of the recording. */
  readonly until: string;
  readonly ended: boolean;
  /** It may have ended long before `until`. */
  readonly endedInGap: boolean;
}

/** One past or present grant of a lock. */
export interface FenceRecord {
  readonly fence: Fence;
  readonly owner: Known<OwnerToken>;
  readonly record?: Text;
  /** The key of the previous record was overwritten with this owner. It is no new grant, and has no new token. */
  readonly isRewrite?: true;
  /** In a read/write lock. */
  readonly mode?: 'read' | 'write';
  /** The ZooKeeper session that owned the node, from a server log. */
  readonly session?: string;
  /** The Redis database, from a server log. */
  readonly database?: number;
  /** When the lease would have ended after its last renewal, from a server log. */
  readonly leaseUntil?: string;
  /** Its times are rounded down to a second. */
  readonly hasRoundedTimes?: true;
  /** ISO time by the server's clock, where the server keeps one. */
  readonly grantedAt: Known<string>;
  /** When a recording first saw the grant, which differs from when it was granted. */
  readonly seen?: SeenGrant;
  readonly ended:
    | { readonly how: 'holding' }
    | { readonly how: 'waiting' }
    | {
        readonly how:
          | 'released'
          | 'replaced'
          | 'deleted'
          | 'expired'
          /** The holder closed its session without releasing the lock. */
          | 'session-closed'
          | 'lease-ended-or-deleted'
          /** Ended before its lease could expire. */
          | 'released-or-deleted'
          | 'force-released';
        readonly at?: string;
        readonly revision?: bigint;
      }
    | {
        readonly how: 'unknown';
        readonly reason: string;
        /** The last time at which it is known to have been held. */
        readonly heldAt?: string;
      };
  /** `etcd revisions`, `acquire stream`, `present contenders`, `recording` … */
  readonly source: string;
  /** Anomalies, such as a decreasing token or a renewal in the last third of the lease. */
  readonly flags?: readonly string[];
}

/** Orders tokens numerically; negative when `a` is older. */
export function compareFences(a: FencingToken, b: FencingToken): number {
  return a < b ? -1 : a > b ? 1 : 0;
}
