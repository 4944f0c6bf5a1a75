/** Turns the changes of one lock node and its children into grants. */
import { known, partial, unknown } from '../../../base/domain/known.ts';
import { parseText, type Text } from '../../../base/domain/text.ts';
import type { FenceRecord } from '../../../locks/model/fence.ts';
import type { Holder } from '../../../locks/model/holder.ts';
import { maskSecrets } from '../../../locks/owner-secrets.ts';
import type { GrantQueue, LoggedGrant } from '../../../locks/server-log/grant-queue.ts';
import { isoTime, serverLogSource } from '../../../locks/server-log/server-log.ts';
import { nodeName } from '../backend/records.ts';
import type { ZooKeeperChild, ZooKeeperConvention, ZooKeeperRecord } from '../conventions/types.ts';
import { unknownZxid } from './survey.ts';
import { noData } from './watched-paths.ts';

/** A watched node with its children, as the log leaves them after each transaction. */
export class Parent {
  readonly path: Text;
  readonly children = new Map<Text, ZooKeeperChild>();
  /** Undefined if it does not exist, or if the log has not shown it. */
  node: ZooKeeperChild | undefined;
  cversion = 0;
  /** False if it may have children that the log has not shown. */
  isWhole: boolean;

  constructor(path: Text, isWhole: boolean) {
    this.path = path;
    this.isWhole = isWhole;
  }

  record(children = [...this.children.values()]): ZooKeeperRecord {
    const { path, cversion } = this;
    const name = parseText(nodeName(path));
    const node = this.node ?? {
      name,
      data: noData,
      czxid: unknownZxid,
      version: 0,
      ephemeralOwner: 0n,
    };
    return { system: 'zookeeper', path, node, cversion, children };
  }
}

export interface GrantMoment {
  readonly timeMs: number;
  /** The nodes are older than the log. */
  readonly isStart: boolean;
}

export interface Decoder {
  /** The convention of a record that has only the new children. */
  conventionOf(record: ZooKeeperRecord): ZooKeeperConvention | undefined;
  turnstileAt(path: Text): Parent | undefined;
  /** Receives the reason why a convention names no holder. */
  explain(reason: string): void;
}

const mayHaveWaited = 'may have waited behind a node that is older than the log';

export class NodeGrants {
  readonly parent: Parent;
  readonly #queue: GrantQueue;
  readonly #decoder: Decoder;
  /** By the name of the child, or by the path of the lock node itself. */
  readonly #holds = new Map<Text, LoggedGrant>();
  #convention: ZooKeeperConvention | undefined;
  /** An exclusive hold excludes every node that is created behind it. */
  #isBlocked = false;

  constructor(parent: Parent, queue: GrantQueue, decoder: Decoder) {
    this.parent = parent;
    this.#queue = queue;
    this.#decoder = decoder;
  }

  /** @param added the children that the transaction created */
  update(added: ZooKeeperChild[], moment: GrantMoment): void {
    const { parent } = this;
    if (this.#isBlocked) return;
    if (parent.children.size === 0 && parent.node === undefined) return;
    if (this.#holds.size === 0 && (added.length > 0 || parent.children.size === 0))
      this.#convention = this.#recognize(added);
    const convention = this.#convention;
    if (convention === undefined) return;
    const { holders, mode } = convention.decode(this.#record(convention));
    if (holders.kind === 'unknown') this.#decoder.explain(holders.reason);
    else for (const holder of holders.value) this.#grant(holder, moment);
    this.#isBlocked = mode === 'exclusive' && this.#holds.size > 0;
  }

  /** @param name of a child, or the path of the lock node */
  end(name: Text, ended: FenceRecord['ended']): void {
    const grant = this.#holds.get(name);
    if (grant === undefined) return;
    grant.ended = ended;
    this.#holds.delete(name);
    this.#isBlocked = false;
  }

  endAll(ended: FenceRecord['ended']): void {
    for (const name of this.#holds.keys()) this.end(name, ended);
  }

  /** Lists the clients that are queued at the end of the log. */
  addWaiters(): void {
    const convention = this.#convention;
    const waiters = convention?.decode(this.#record(convention)).waiters;
    if (waiters?.kind !== 'exact') return;
    for (const { owner, record, mode } of waiters.list) {
      const node = record === undefined ? undefined : this.parent.children.get(record);
      this.#queue.add({
        ...about(owner ?? noData, record, mode, node),
        fence: { kind: 'unknown', reason: 'this client is still waiting for the lock' },
        grantedAt: unknown('still waiting'),
        ended: { how: 'waiting' },
      });
    }
  }

  /** A new child that is no contender, such as a folder, does not change the convention of the others. */
  #recognize(added: ZooKeeperChild[]): ZooKeeperConvention | undefined {
    const { parent } = this;
    const kept = parent.children.size > added.length ? this.#convention : undefined;
    return this.#decoder.conventionOf(parent.record(added)) ?? kept;
  }

  #record({ turnstile }: ZooKeeperConvention): ZooKeeperRecord {
    const record = this.parent.record();
    const path = turnstile?.pathFor(record.path);
    if (path === undefined) return record;
    const children = [...(this.#decoder.turnstileAt(path)?.children.values() ?? [])];
    return { ...record, turnstile: { path, children } };
  }

  #grant({ owner, record, mode }: Holder, { timeMs, isStart }: GrantMoment): void {
    const { parent } = this;
    const child = record === undefined ? undefined : parent.children.get(record);
    const [name, node] = [child?.name ?? parent.path, child ?? parent.node];
    if (node === undefined || this.#holds.has(name)) return;
    const at = isoTime(timeMs);
    const grant: LoggedGrant = {
      ...about(owner, record, mode, node),
      fence:
        node.czxid === unknownZxid
          ? { kind: 'unknown', reason: 'the node is older than the log' }
          : { kind: 'token', token: node.czxid, source: 'czxid' },
      grantedAt: isStart ? partial(at, 'the lock was already held when the log began') : known(at),
      ended: { how: 'holding' },
      ...(child !== undefined && !parent.isWhole && { flags: [mayHaveWaited] }),
    };
    this.#holds.set(name, grant);
    this.#queue.add(grant);
  }
}

function about(
  owner: Text,
  record: Text | undefined,
  mode: Holder['mode'],
  node: ZooKeeperChild | undefined,
): Pick<FenceRecord, 'owner' | 'record' | 'mode' | 'session' | 'source'> {
  const isUnread = node?.czxid === unknownZxid;
  const session = isUnread ? 0n : (node?.ephemeralOwner ?? 0n);
  return {
    owner: isUnread ? unknown('the node is older than the log') : known(maskSecrets(owner)),
    source: serverLogSource,
    ...(record !== undefined && { record }),
    ...(mode !== undefined && { mode }),
    ...(session !== 0n && { session: `0x${session.toString(16)}` }),
  };
}
