/** The records and conventions of ZooKeeper. */
import type { Text } from '../../../domain/text.ts';
import type { Convention } from '../../../locks/conventions/convention.ts';
import type { Template } from '../../../locks/conventions/custom/template.ts';
import type { CustomDescription } from '../../../locks/conventions/custom/description.ts';

/** One ZooKeeper parent with its children. */
export interface ZooKeeperRecord {
  readonly system: 'zookeeper';
  readonly path: Text;
  /** The parent itself; also the whole lock where a layout is one node without children. */
  readonly node: ZooKeeperChild;
  readonly cversion: number;
  readonly children: readonly ZooKeeperChild[];
  /** The lock at which waiters queue, where the convention has a gate and it was read. */
  readonly gate?: { readonly path: Text; readonly children: readonly ZooKeeperChild[] };
  /** This machine's wall clock in epoch ms when read: ZooKeeper tells no time. Undefined: not noted. */
  readonly readAtMs?: number;
}

export interface ZooKeeperChild {
  readonly name: Text;
  readonly data: Text;
  readonly czxid: bigint;
  readonly version: number;
  /** 0n for a persistent node. */
  readonly ephemeralOwner: bigint;
}

/**
 * How one child name reads in a layout. `sequence` is the unsigned reading of the server's counter,
 * so it goes on growing past 2147483647.
 */
export interface ContenderName {
  readonly kind: 'exclusive' | 'read' | 'write';
  readonly sequence: number;
}

export interface ZooKeeperConvention extends Convention<ZooKeeperRecord> {
  /** How a child reads in this layout; undefined: not a contender. */
  contender(child: Text): ContenderName | undefined;
  /** Children that belong to the lock and contend for nothing, e.g. a breadcrumb. Never listed. */
  helper?(child: Text): boolean;
  /** Names hold a GUID, so the same name can never be created again. */
  readonly uniqueNames: boolean;
  /**
   * A listing reads names first. Whether, by these names, it is worth reading the data as well
   * before `matches` is asked again; undefined: names are enough to recognise and to order.
   */
  needsData?(names: ZooKeeperRecord): boolean;
  /** Where the lock is called otherwise than its node: `/sem` for the permits at `/sem/leases`. */
  nameOf?(path: Text): Text | undefined;
  /** The inverse of `nameOf`. */
  pathOf?(name: Text): Text;
  /** Semaphores: another lock is taken first, so its contenders are the waiters of this one. */
  readonly gate?: ZooKeeperGate;
  /** Data that frees the lock: written conditionally, as the library does, instead of deleting. */
  readonly freedBy?: Text;
  /** What a plan of a forced release says of this layout. */
  readonly warnings?: readonly string[];
}

/** The gate belongs to its semaphore: it is never listed while that one is there. */
export interface ZooKeeperGate {
  /** Path of the gate of the semaphore at `path`. */
  pathFor(path: Text): Text;
  /** Path of the semaphore whose gate is at `gate`; undefined: the path is nobody's gate. */
  semaphoreAt(gate: Text): Text | undefined;
  contender(child: Text): ContenderName | undefined;
}

/** A convention as a conventions file describes it. */
export interface CustomZooKeeper extends CustomDescription {
  /** `node`: one node. `queue`: sequential children of it. */
  readonly type: 'node' | 'queue';
  /** `queue` only: names of the contenders, without the sequence. */
  readonly contender: Template | undefined;
}
