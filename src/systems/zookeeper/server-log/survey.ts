/**
 * Finds the nodes that are older than each stretch of a log. Without them, the first waiter in the log
 * would look like the holder. Such a node is either deleted in the stretch, or is in its snapshots.
 */
import { parseText, type Text } from '../../../base/domain/text.ts';
import { nodeName, parentOf, unreadSession } from '../backend/records.ts';
import type { ZooKeeperChild } from '../conventions/types.ts';
import type { ZxidFile } from './files.ts';
import type { LogVisitor, LogStretch } from './log-walk.ts';
import { readSnapshot } from './snapshot-reader.ts';
import type { LoggedTransaction } from './txn-reader.ts';
import { noData, type WatchedPaths } from './watched-paths.ts';

export interface StretchStart {
  readonly stretch: LogStretch;
  readonly nodes: Map<Text, ZooKeeperChild>;
  /** False if older nodes may exist that the stretch never mentions. */
  isWhole: boolean;
}

/** The czxid of a node that only its deletion shows. */
export const unknownZxid = 0n;

/** The first transaction of a standalone server, and of an ensemble. */
const firstZxids = [1n, 0x1_0000_0001n];

export class LogSurvey implements LogVisitor {
  readonly starts: StretchStart[] = [];
  /** The paths that have children at any time. */
  readonly parents = new Set<string>();
  /** Whether the log deletes the node with the lock's own name. */
  isLockDeleted = false;
  readonly #lock: Text;
  /** The nodes that the stretch has created and not deleted, with their sessions. */
  readonly #created = new Map<Text, bigint | undefined>();

  constructor(lock: Text) {
    this.#lock = lock;
  }

  begin(stretch: LogStretch): void {
    this.#created.clear();
    this.starts.push({
      stretch,
      nodes: new Map(),
      isWhole: firstZxids.includes(stretch.firstZxid),
    });
  }

  visit({ changes, sessionId }: LoggedTransaction): void {
    for (const change of changes) {
      if (change.kind === 'close') {
        for (const path of change.paths) this.#noteExisting(path);
        for (const [path, owner] of this.#created)
          if (owner === sessionId) this.#created.delete(path);
        continue;
      }
      const { kind, path } = change;
      this.parents.add(parentOf(path) ?? '');
      if (kind === 'create') this.#created.set(path, change.isEphemeral ? sessionId : undefined);
      else this.#noteExisting(path);
      if (kind === 'delete') this.#created.delete(path);
      this.isLockDeleted ||= kind === 'delete' && path === this.#lock;
    }
  }

  /** Completes each start from the oldest snapshot that was taken during its stretch. Pauses after each batch. */
  *addSnapshots(snapshots: readonly ZxidFile[], watched: WatchedPaths): Generator<void> {
    for (const start of this.starts) {
      const { firstZxid, lastZxid } = start.stretch;
      for (const { path, zxid } of snapshots) {
        if (start.isWhole || zxid < firstZxid - 1n || zxid > lastZxid) continue;
        const nodes = yield* readSnapshot(path, watched);
        start.isWhole = nodes !== undefined;
        for (const [nodePath, node] of nodes ?? []) {
          this.parents.add(parentOf(nodePath) ?? '');
          if (node.czxid < firstZxid) start.nodes.set(nodePath, node);
        }
      }
    }
  }

  #noteExisting(path: Text): void {
    if (this.#created.has(path)) return;
    this.parents.add(parentOf(path) ?? '');
    this.starts.at(-1)?.nodes.set(path, {
      name: parseText(nodeName(path)),
      data: noData,
      czxid: unknownZxid,
      version: 0,
      ephemeralOwner: unreadSession,
    });
  }
}
