/** The records and conventions of ZooKeeper. */
import type { Text } from '../../../base/domain/text.ts';
import type { Convention } from '../../../locks/conventions/convention.ts';
import type { Witnessed } from '../../../locks/conventions/witness.ts';
import type { Template } from '../../../locks/conventions/custom/template.ts';
import type { CustomDescription } from '../../../locks/conventions/custom/description.ts';

/** One ZooKeeper parent with its children. */
export interface ZooKeeperRecord extends Witnessed {
  readonly system: 'zookeeper';
  readonly path: Text;
  /** The parent node, which is the lock itself in single-node conventions. */
  readonly node: ZooKeeperChild;
  readonly cversion: number;
  readonly children: readonly ZooKeeperChild[];
  /** The lock at which waiters queue, where the convention has a turnstile and it was read. */
  readonly turnstile?: { readonly path: Text; readonly children: readonly ZooKeeperChild[] };
  /** The local time of the read in epoch ms, if recorded. ZooKeeper does not report its clock. */
  readonly readAtMs?: number;
}

export interface ZooKeeperChild {
  readonly name: Text;
  readonly data: Text;
  /** Known before the data is read. */
  readonly dataBytes?: number;
  readonly czxid: bigint;
  /** The creation time by the leader's clock, in epoch ms. Missing if only the name was read. */
  readonly ctimeMs?: number;
  /** The last creation or deletion of one of its children. */
  readonly pzxid?: bigint;
  readonly version: number;
  /** 0n for a persistent node. */
  readonly ephemeralOwner: bigint;
}

/** A parsed contender name. `sequence` is unsigned, so it keeps increasing after 2147483647. */
export interface ContenderName {
  readonly kind: 'exclusive' | 'read' | 'write';
  readonly sequence: number;
}

export interface ZooKeeperConvention extends Convention<ZooKeeperRecord> {
  /** Parses a child name. Returns undefined if it is not a contender. */
  contender(child: Text): ContenderName | undefined;
  /** Whether a child is auxiliary, such as a breadcrumb. Auxiliary nodes are never listed. */
  helper?(child: Text): boolean;
  /** Set if the library queues behind every child, in the order of this key. */
  readonly sortKey?: ((child: Text) => string) | undefined;
  /** Whether names contain a GUID and are therefore never reused. */
  readonly uniqueNames: boolean;
  /**
   * Given a record with only names, whether a listing must read the data before calling `matches`.
   * By default, names suffice to recognize and order contenders.
   */
  needsData?(names: ZooKeeperRecord): boolean;
  /** The lock name, if it differs from the path: `/sem` for the permits at `/sem/leases`. */
  nameOf?(path: Text): Text | undefined;
  /** The inverse of `nameOf`. */
  pathOf?(name: Text): Text;
  /** Semaphores: another lock is taken first, so its contenders are the waiters of this one. */
  readonly turnstile?: ZooKeeperTurnstile;
  /** Data that frees the lock: written conditionally, as the library does, instead of deleting. */
  readonly freedBy?: Text;
  /** Shown in the release plan. */
  readonly warnings?: readonly string[];
}

/** A turnstile is not listed separately while its semaphore exists. */
export interface ZooKeeperTurnstile {
  /** Path of the turnstile of the semaphore at `path`. */
  pathFor(path: Text): Text;
  /** The path of the turnstile's semaphore, or undefined if `turnstile` is not a turnstile path. */
  semaphoreAt(turnstile: Text): Text | undefined;
  contender(child: Text): ContenderName | undefined;
}

/** A convention as a conventions file describes it. */
export interface CustomZooKeeper extends CustomDescription {
  /** `node`: one node. `queue`: sequential children of it. */
  readonly type: 'node' | 'queue';
  /** `queue` only: names of the contenders, without the sequence. */
  readonly contender: Template | undefined;
}
