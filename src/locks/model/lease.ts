/** Leases, and observations of their renewal. */
import type { Known } from '../../base/domain/known.ts';
import type { Text } from '../../base/domain/text.ts';

export type Lease =
  | {
      /** The record has a time to live, counted by the server. */
      readonly kind: 'ttl';
      /** Remaining time when observed, in milliseconds by the server's clock. */
      readonly ttlMs: number;
      /** The granted duration, if the server or record reports it (etcd grantedTTL). */
      readonly grantedMs: Known<number>;
      /** Server-side id of the lease (etcd: hex), if leases have ids. */
      readonly id?: Text;
      /** The raft term of the reading (etcd). A new term resets every TTL. */
      readonly epoch?: string;
      /** Other records that end with this lease. */
      readonly shared?: Known<readonly Text[]>;
    }
  | {
      /** The record lives as long as a client session (ZooKeeper). */
      readonly kind: 'session';
      /** `0x…` hex, as the server's own tools print it. */
      readonly sessionId: Text;
      readonly timeoutMs: Known<number>;
      readonly shared?: Known<readonly Text[]>;
    }
  | {
      /** The record lasts until it is deleted. */
      readonly kind: 'never';
    }
  | {
      readonly kind: 'unknown';
      readonly reason: string;
      readonly remedy?: string;
      /** For an expiry in an unknown time zone: the least time that is left, if it has not passed. */
      readonly minTtlMs?: number;
    };

/** One poll of the lease. `atMs` is local monotonic time; `ttlMs` comes from the server. */
export interface LeaseObservation {
  readonly atMs: number;
  readonly ttlMs: number | undefined;
  /** The incarnation seen. A change ends the observation. */
  readonly incarnation: string | undefined;
  /** Raft term, run id, leader … when it changes, observations across it are discarded. */
  readonly epoch: string | undefined;
}

/**
 * How long to observe a lease. A number is observed in full. `auto` ends when a renewal is seen or
 * overdue, within 20 s. `atLeastMs` lengthens that window, and `atMostMs` replaces it. Both end at
 * the first renewal.
 */
export type ObservationWindow =
  | number
  | 'auto'
  | { readonly atLeastMs: number }
  | { readonly atMostMs: number };

export interface SeenRenewal {
  readonly agoMs: number;
  /** The time between two renewals, if that is known. */
  readonly intervalMs?: number | undefined;
}

/** The result of observing a lease. */
export interface RenewalSample {
  /** The duration of the observation. */
  readonly windowMs: number;
  /** When a renewal becomes overdue. If unknown, the absence of a renewal proves nothing. */
  readonly neededMs: Known<number>;
  /** The library also grants leases that it never renews, so a live holder can be overdue. */
  readonly mayBeFixedLease?: true;
  readonly observations: readonly LeaseObservation[];
  /** Number of times the deadline moved forward beyond jitter. Unknown where nothing renews. */
  readonly renewals: Known<number>;
  /** The last renewal lies between these two local monotonic times. */
  readonly lastRenewal?:
    | {
        readonly afterMs: number;
        readonly beforeMs: number;
        readonly intervalMs?: number | undefined;
      }
    | undefined;
  readonly outcome:
    | 'renewed'
    | 'not-renewed'
    | 'changed-hands'
    | 'gone'
    | 'not-applicable'
    | 'discarded';
  /** One sentence, such as "no renewal in 19s (the TTL counted down from 30s to 11s)". */
  readonly note: string;
}
