/** The holders and waiters of a lock, as reported by the lock service. */
import type { Known } from '../../base/domain/known.ts';
import type { Lease } from './lease.ts';
import type { Text } from '../../base/domain/text.ts';

/** Random value that proves the releaser is the acquirer. It has no order. */
export type OwnerToken = Text;

/** Where the owner runs, according to its value, node data or session. */
export interface OwnerPlace {
  readonly host?: Text;
  readonly pid?: number;
  readonly thread?: Text;
  /** Where this was read: `value`, `CLIENT LIST`, `AdminServer connections` … */
  readonly source: string;
}

export interface Holder {
  readonly owner: OwnerToken;
  /** `unknown` when the value names no host (a random token). */
  readonly place: Known<OwnerPlace>;
  /** Reentrant hold count; 1 if the convention has none. */
  readonly holds: number;
  /** The lock is reentrant, but the server does not report the count. `holds` is a lower bound. */
  readonly mayHoldMore?: true;
  /** Per-holder lease where it differs from the record's (read/write locks, semaphores). */
  readonly lease?: Lease;
  readonly mode?: 'read' | 'write';
  /** The holder's own record (etcd key, ZooKeeper node), if it has one. */
  readonly record?: Text;
  /** The name that the client gave when it connected. */
  readonly application?: Text | undefined;
}

/** The session of a waiter takes a request. Deadlocks form at the front, so the rest are only named. */
export const maxDetailedWaiters = 200;

export const unreadWaiter = {
  kind: 'unknown',
  reason: `sessions are read for at most the first ${maxDetailedWaiters} waiters`,
} as const;

export interface Waiter {
  /** 1 is next. */
  readonly position: number;
  /** Undefined if only the queue position is known. */
  readonly owner: OwnerToken | undefined;
  readonly record?: Text;
  readonly lease?: Lease;
  readonly place?: Known<OwnerPlace>;
  /** What this waiter watches: its predecessor's record, nothing (stranded), or unknown. */
  readonly watches?: Known<Text | 'nothing'>;
  readonly mode?: 'read' | 'write';
  readonly note?: string;
  /** The name that the client gave when it connected. */
  readonly application?: Text | undefined;
  readonly waitedMs?: number | undefined;
}

/** One database session in a chain of waits. A fact that the server does not show is undefined. */
export interface ChainLink {
  readonly session: Text;
  /** 0 for the root. Any other session waits for the last one before it with a smaller depth. */
  readonly depth: number;
  readonly application?: Text | undefined;
  readonly address?: Text | undefined;
  readonly user?: Text | undefined;
  readonly state?: Text | undefined;
  readonly transactionAgeMs?: number | undefined;
  /** Its current or last statement, without values. */
  readonly statement?: Text | undefined;
  readonly waitsFor?: Text | undefined;
  readonly waitedMs?: number | undefined;
}

/** What an observation showed of waiters that the server does not count. */
export interface Demand {
  /**
   * - `requests`: a client accessed the record without renewing it
   * - `extensions`: the lease is extended so often that a waiter may be doing it
   * - `blocked-clients`: clients wait in a command that fits this lock
   * - `subscribers`: its channel has at least one, but they could not be counted
   */
  readonly seen: 'nothing' | 'requests' | 'extensions' | 'blocked-clients' | 'subscribers';
  readonly count?: number | undefined;
  /** The sign fits another record, or the holder, equally well. */
  readonly isAmbiguous?: boolean | undefined;
}

/** An ordered list, a count, or unknown if the convention does not store waiters. */
export type Waiters =
  | {
      readonly kind: 'exact';
      readonly list: readonly Waiter[];
      /** Set if a client can keep asking for the lock without joining this queue: which one does. */
      readonly omits?: string;
    }
  | {
      readonly kind: 'count';
      readonly count: number;
      readonly source: string;
      /** Every client that asks for the lock is counted. Subscribers and blocked clients are only some. */
      readonly isComplete?: true;
    }
  | {
      readonly kind: 'unknown';
      readonly reason: string;
      readonly remedy?: string;
      readonly demand?: Demand;
    };

/** Only such a queue shows that nobody waits. */
export function isCompleteQueue(waiters: Waiters): boolean {
  if (waiters.kind === 'unknown') return false;
  return waiters.kind === 'exact' ? waiters.omits === undefined : waiters.isComplete === true;
}

/** Undefined if the waiters were counted, or if nobody has looked for them. */
export function demandOf(waiters: Waiters | undefined): Demand | undefined {
  return waiters?.kind === 'unknown' ? waiters.demand : undefined;
}

export function isPolled(waiters: Waiters): boolean {
  const seen = demandOf(waiters)?.seen;
  return seen === 'requests' || seen === 'extensions';
}
