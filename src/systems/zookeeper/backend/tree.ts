/** Walks the node tree with bounded concurrency. The caller selects the children to visit. */
import { Interrupted } from '../../../base/domain/errors.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import { isRefused, isNoNode } from '../client/errors.ts';
import { childPath } from '../lock-reader.ts';
import type { NodeStat } from '../client/node-stat.ts';

/** The number of requests in flight. Lower values measured slower, and higher ones no faster. */
export const walkConcurrency = 64;

export interface WalkedNode {
  readonly path: string;
  readonly children: readonly string[];
  readonly stat: NodeStat;
}

export interface WalkOptions {
  readonly root: string;
  /** Whether this child's own children must be read. */
  descend(parent: WalkedNode, child: string): boolean;
  /** Called once for each node whose children may not be listed. */
  onHidden(path: string): void;
  /** Waits until the rate limit admits another request. */
  admit(): Promise<void>;
}

/**
 * Yields `root` and its descendants in no particular order. Memory use is bounded by the unvisited
 * names and `walkConcurrency`.
 */
export async function* walk(
  session: ZooKeeperSession,
  options: WalkOptions,
  signal: AbortSignal,
): AsyncGenerator<WalkedNode> {
  const frontier = [options.root];
  const inFlight = new Set<Promise<void>>();
  const ready: WalkedNode[] = [];
  let failure: unknown;
  const visit = async (path: string): Promise<void> => {
    await options.admit();
    const node = await readTreeNode(session, path, options);
    if (node === undefined) return;
    for (const child of node.children) {
      if (options.descend(node, child)) frontier.push(childPath(path, child));
    }
    ready.push(node);
  };
  while (frontier.length > 0 || inFlight.size > 0 || ready.length > 0) {
    if (signal.aborted) throw new Interrupted({ definite: true });
    if (failure !== undefined) throw failure as Error;
    while (inFlight.size < walkConcurrency && ready.length < walkConcurrency) {
      const next = frontier.pop();
      if (next === undefined) break;
      const task: Promise<void> = visit(next)
        .catch((error: unknown) => {
          failure ??= error;
        })
        .finally(() => inFlight.delete(task));
      inFlight.add(task);
    }
    const node = ready.shift();
    if (node !== undefined) yield node;
    else if (inFlight.size > 0) await Promise.race(inFlight);
  }
  if (failure !== undefined) throw failure as Error;
}

/** Returns undefined if the node is missing or unreadable. The latter calls `onHidden`. */
async function readTreeNode(
  session: ZooKeeperSession,
  path: string,
  options: WalkOptions,
): Promise<WalkedNode | undefined> {
  try {
    const { children, stat } = await session.getChildren(path);
    return { path, children, stat };
  } catch (error) {
    if (isNoNode(error)) return undefined;
    if (!isRefused(error)) throw error;
    options.onHidden(path);
    return undefined;
  }
}
