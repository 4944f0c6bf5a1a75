/** Replays the transactions of a log, and follows one lock. */
import { parseText, type Text } from '../../../base/domain/text.ts';
import type { FenceRecord } from '../../../locks/model/fence.ts';
import { GrantQueue, outlasting } from '../../../locks/server-log/grant-queue.ts';
import { isoTime } from '../../../locks/server-log/server-log.ts';
import { nodeName, parentOf } from '../backend/records.ts';
import type { ZooKeeperChild } from '../conventions/types.ts';
import type { LockPaths } from './lock-paths.ts';
import type { LogVisitor } from './log-walk.ts';
import { NodeGrants, Parent } from './node-grants.ts';
import { unknownZxid, type StretchStart, type LogSurvey } from './survey.ts';
import type { NodeChange, LoggedTransaction } from './txn-reader.ts';

/** The log does not have the count of the children that a parent had before it. */
const maxCversion = 2 ** 31 - 1;

export class NodeReplay implements LogVisitor {
  readonly queue = new GrantQueue();
  /** Why a convention names no holder. */
  readonly explanations = new Set<string>();
  readonly #paths: LockPaths;
  readonly #survey: LogSurvey;
  #start: StretchStart | undefined;
  #stretches = 0;
  #parents = new Map<string, Parent>();
  #locks: readonly NodeGrants[] = [];
  /** The children that the current transaction has created. */
  readonly #added = new Set<ZooKeeperChild>();
  #hasChanged = false;

  constructor(paths: LockPaths, survey: LogSurvey) {
    this.#paths = paths;
    this.#survey = survey;
  }

  begin(): void {
    this.#endAll(false);
    const start = this.#survey.starts[this.#stretches++];
    if (start === undefined) return;
    this.#start = start;
    this.#parents = new Map(this.#paths.all.map((path) => [path, new Parent(path, start.isWhole)]));
    this.#locks = [...this.#parents.values()]
      .filter(({ path }) => this.#paths.isLock(path))
      .map(
        (parent) =>
          new NodeGrants(parent, this.queue, {
            conventionOf: (record) => this.#paths.conventionOf(record, this.#survey),
            turnstileAt: (path) => this.#parents.get(path),
            explain: (reason) => this.explanations.add(reason),
          }),
      );
    for (const [path, node] of start.nodes) this.#put(path, node, maxCversion);
    this.#update(start.stretch.fromMs, true);
  }

  visit(transaction: LoggedTransaction): void {
    for (const change of transaction.changes) this.#apply(change, transaction);
    this.#update(transaction.timeMs, false);
  }

  finish(isLogWhole: boolean): void {
    this.#endAll(isLogWhole);
    if (isLogWhole) for (const lock of this.#locks) lock.addWaiters();
  }

  #endAll(isLogWhole: boolean): void {
    for (const lock of this.#locks)
      lock.endAll(outlasting(isLogWhole, isoTime(this.#start?.stretch.toMs)));
  }

  #apply(change: NodeChange, transaction: LoggedTransaction): void {
    if (change.kind === 'close') {
      this.#closeSession(change.paths, transaction);
      return;
    }
    const { path } = change;
    const node = this.#nodeAt(path);
    if (change.kind === 'create') this.#create(change, transaction);
    else if (change.kind === 'delete') this.#remove(path, deletionOf(node, transaction));
    else if (node !== undefined)
      this.#put(path, { ...node, data: change.data, version: node.version + 1 });
  }

  #create(change: NodeChange & { kind: 'create' }, { zxid, sessionId }: LoggedTransaction): void {
    const { path, data, isEphemeral, parentCversion } = change;
    const own = this.#parents.get(path);
    if (own !== undefined) [own.isWhole, own.cversion] = [true, 0];
    const node = {
      name: parseText(nodeName(path)),
      data,
      dataBytes: data.length,
      czxid: zxid,
      version: 0,
      ephemeralOwner: isEphemeral ? sessionId : 0n,
    };
    this.#put(path, node, parentCversion);
  }

  #closeSession(listed: readonly Text[], { sessionId, cxid, timeMs }: LoggedTransaction): void {
    const paths = new Set(listed);
    for (const { path, node, children } of this.#parents.values()) {
      if (node?.ephemeralOwner === sessionId) paths.add(path);
      for (const { name, ephemeralOwner } of children.values())
        if (ephemeralOwner === sessionId) paths.add(parseText(`${path}/${name}`));
    }
    for (const path of paths)
      this.#remove(path, { how: cxid === 0 ? 'expired' : 'session-closed', at: isoTime(timeMs) });
  }

  #nodeAt(path: Text): ZooKeeperChild | undefined {
    return (
      this.#parents.get(path)?.node ?? this.#above(path)?.children.get(parseText(nodeName(path)))
    );
  }

  #above(path: Text): Parent | undefined {
    return this.#parents.get(parentOf(path) ?? '');
  }

  #put(path: Text, node: ZooKeeperChild, parentCversion?: number): void {
    const [own, above] = [this.#parents.get(path), this.#above(path)];
    if (own !== undefined) own.node = node;
    if (above !== undefined) {
      above.children.set(node.name, node);
      above.cversion = parentCversion ?? above.cversion;
    }
    this.#added.add(node);
    this.#hasChanged = true;
  }

  #remove(path: Text, ended: FenceRecord['ended']): void {
    const [own, above] = [this.#parents.get(path), this.#above(path)];
    const name = parseText(nodeName(path));
    if (own !== undefined) own.node = undefined;
    above?.children.delete(name);
    for (const lock of this.#locks) {
      if (lock.parent === own) lock.end(path, ended);
      if (lock.parent === above) lock.end(name, ended);
    }
    this.#hasChanged = true;
  }

  #update(timeMs: number, isStart: boolean): void {
    if (!this.#hasChanged) return;
    for (const lock of this.#locks) {
      const added = [...this.#added].filter((node) => lock.parent.children.get(node.name) === node);
      lock.update(added, { timeMs, isStart });
    }
    this.#added.clear();
    this.#hasChanged = false;
  }
}

/** Only an ephemeral node shows whether its own session deleted it. */
function deletionOf(
  node: ZooKeeperChild | undefined,
  { sessionId, timeMs }: LoggedTransaction,
): FenceRecord['ended'] {
  const at = isoTime(timeMs);
  if (node === undefined || node.ephemeralOwner === 0n || node.czxid === unknownZxid)
    return { how: 'released-or-deleted', at };
  return { how: node.ephemeralOwner === sessionId ? 'released' : 'deleted', at };
}
