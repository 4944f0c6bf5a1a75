/**
 * Tracks a lock's grants and how they ended, starting at the first read. ZooKeeper has no history,
 * so contenders that exist only between two reads are missed. The parent's cversion gives their
 * number.
 */
import type { WatchEvent } from '../client/connection.ts';
import { expectedError } from '../../../base/domain/errors.ts';
import type { OwnerToken } from '../../../locks/model/holder.ts';
import { bytesToText } from '../../../base/domain/text.ts';
import type { ObservedEnd } from '../../../chaos/protocol/protocol.ts';
import { lockPath } from './client.ts';
import { ifPresent } from '../client/errors.ts';
import { contendersOf, marksItsRelease } from './contenders.ts';
import type { LeaseSession } from './lease.ts';
import type { SessionTrack } from './sessions.ts';
import type { NodeStat } from '../client/node-stat.ts';

const timeoutMs = 5000;
/** The expected maximum delay between a release's write and its delete. */
const promptMs = 1000;

/** `queue`: contenders under the lock's node, the first holds. `node`: the lock's node itself. */
export type ZooKeeperLayout = 'queue' | 'node';

/** One node that holds the lock or waits for it. */
interface Noted {
  readonly path: string;
  readonly owner: OwnerToken;
  readonly czxid: bigint;
  readonly session: bigint;
  /** When a write to the node was first seen. In a queue, that is the first step of a release. */
  markedMs: number | undefined;
  /** The number of the connection on which the watch was set. */
  armedOn: number;
}

/** An observed grant. */
export interface FollowedGrant {
  readonly owner: OwnerToken;
  /** czxid of its node. */
  readonly fence: bigint;
  /** Transaction that made it the holder. */
  readonly order: bigint;
  readonly record: string;
  /** Set as soon as the node's deletion is observed. */
  end: Promise<Omit<ObservedEnd, 'owner'>> | undefined;
}

/** The result of one read, with contenders in queue order. */
interface Reading {
  readonly present: readonly Noted[];
  /** The zxid of the last change. Only queues have it. */
  readonly changedAt: bigint | undefined;
}

export class GrantFollower {
  readonly #session: LeaseSession;
  readonly #track: SessionTrack;
  readonly #layout: ZooKeeperLayout;
  readonly #path: string;
  readonly #noted = new Map<bigint, Noted>();
  readonly #holds: FollowedGrant[] = [];
  #counted: { readonly parent: bigint; readonly creations: number } | undefined;
  #missed = 0;
  /** The start of the last successful read, by the local monotonic clock. */
  #readMs: number | undefined;
  #readings: Promise<unknown> = Promise.resolve();

  constructor(session: LeaseSession, track: SessionTrack, layout: ZooKeeperLayout, lock: string) {
    this.#session = session;
    this.#track = track;
    this.#layout = layout;
    this.#path = lockPath(lock);
    session.onEvent((event) => {
      this.#take(event);
    });
  }

  /** In the order of grants. */
  get holds(): readonly FollowedGrant[] {
    return this.#holds;
  }

  /** The last hold, if it has not ended. */
  get present(): FollowedGrant | undefined {
    const last = this.#holds.at(-1);
    return last?.end === undefined ? last : undefined;
  }

  /** Describes any gaps in `holds`, for use in evidence. */
  get completeness(): string {
    const missed = `${this.#missed} clients joined and left the lock's queue between two polls`;
    return this.#layout === 'queue'
      ? missed
      : 'a lock that is acquired and released between two polls cannot be observed';
  }

  /**
   * Refreshes the state. Reads are serialized.
   * @throws {FencepostError}
   */
  read(): Promise<void> {
    const reading = this.#readings.then(() => this.#readWithRetries());
    this.#readings = reading.catch(() => undefined);
    return reading;
  }

  #take({ type, path }: WatchEvent): void {
    if (path !== this.#path && !path.startsWith(`${this.#path}/`)) return;
    for (const noted of this.#noted.values()) {
      if (noted.path === path && type === 'changed') noted.markedMs ??= performance.now();
    }
    // The next requested read reports the same failure.
    this.read().catch(expectedError);
  }

  /** Reads are safe to retry after a lost connection or an election. */
  #readWithRetries(): Promise<void> {
    return this.#session.persist(() => this.#readOnce(), performance.now() + timeoutMs);
  }

  async #readOnce(): Promise<void> {
    const begunMs = performance.now();
    const known = new Set(this.#noted.keys());
    await this.#session.use((connection) => connection.sync(this.#path));
    const reading = this.#layout === 'queue' ? await this.#readQueue() : await this.#readNode();
    const present = new Set(reading.present.map(({ czxid }) => czxid));
    const gone = [...this.#noted.values()].filter(({ czxid }) => !present.has(czxid));
    for (const noted of gone) this.#remove(noted, reading.changedAt);
    const answered = { session: this.#session.id, afterMs: begunMs };
    await this.#track.follow(
      reading.present.map(({ session, czxid }) => ({
        session,
        // A new node shows that its session was active after the previous read.
        heardAfterMs: known.has(czxid) ? undefined : this.#readMs,
        answered,
      })),
    );
    this.#readMs = begunMs;
    const [first] = reading.present;
    if (first === undefined || this.present !== undefined) return;
    const { owner, czxid: fence, path: record } = first;
    const order = reading.changedAt ?? fence;
    this.#holds.push({ owner, fence, order, record, end: undefined });
  }

  async #readQueue(): Promise<Reading> {
    const parent = await ifPresent(
      this.#session.use((connection) => connection.getChildren(this.#path, true)),
    );
    if (parent === undefined) {
      await this.#session.use((connection) => connection.exists(this.#path, true));
      return { present: [], changedAt: undefined };
    }
    const { children, stat } = parent;
    const present: Noted[] = [];
    let added = 0;
    for (const { name } of contendersOf(children)) {
      const path = `${this.#path}/${name}`;
      const known = [...this.#noted.values()].find((noted) => noted.path === path);
      const noted = await this.#note(path, known);
      if (noted === undefined) continue;
      present.push(noted);
      if (known === undefined) added += 1;
    }
    this.#count(stat, added);
    return { present, changedAt: stat.pzxid };
  }

  async #readNode(): Promise<Reading> {
    const path = this.#path;
    // Unlike a getData watch, this also reports creation.
    const stat = await this.#session.use((connection) => connection.exists(path, true));
    if (stat === undefined) return { present: [], changedAt: undefined };
    const noted = await this.#note(path, this.#noted.get(stat.czxid));
    return { present: noted === undefined ? [] : [noted], changedAt: undefined };
  }

  /** Reads a node and watches it, unless that was done on this connection. */
  async #note(path: string, known: Noted | undefined): Promise<Noted | undefined> {
    const armedOn = this.#session.connections;
    if (known?.armedOn === armedOn) return known;
    const node = await ifPresent(this.#session.use((connection) => connection.getData(path, true)));
    if (node === undefined) return undefined;
    const { data, stat } = node;
    const before = this.#noted.get(stat.czxid);
    const noted = before ?? {
      path,
      owner: bytesToText(data),
      czxid: stat.czxid,
      session: stat.ephemeralOwner,
      markedMs: undefined,
      armedOn,
    };
    noted.armedOn = armedOn;
    if (stat.version > 0) noted.markedMs ??= performance.now();
    this.#noted.set(noted.czxid, noted);
    return noted;
  }

  /** Counts missed contenders from the parent's cversion, which is creations plus deletions. */
  #count({ czxid: parent, cversion, numChildren }: NodeStat, added: number): void {
    const creations = (cversion + numChildren) / 2;
    const before = this.#counted?.parent === parent ? this.#counted.creations : creations - added;
    this.#missed += Math.max(0, creations - before - added);
    this.#counted = { parent, creations };
  }

  #remove(noted: Noted, changedAt: bigint | undefined): void {
    this.#noted.delete(noted.czxid);
    const { present } = this;
    if (present?.fence === noted.czxid) present.end = this.#endOf(noted, changedAt);
    else this.#track.forget(noted.session);
  }

  async #endOf(noted: Noted, order: bigint | undefined): Promise<Omit<ObservedEnd, 'owner'>> {
    const at = order === undefined ? '' : ` at zxid ${order}`;
    const queue = this.#layout === 'queue';
    if (queue && noted.markedMs !== undefined) {
      return this.#endOfMarked(noted, noted.markedMs, order);
    }
    if (noted.armedOn !== this.#session.connections) {
      this.#track.forget(noted.session);
      return { order, cause: 'unknown', witness: `gone${at} while the observer was disconnected` };
    }
    const { fate, seen } = await this.#track.endOf(noted.session);
    const witness = `deleted${at}; ${seen}`;
    if (fate === 'alive') {
      // Without the marker write, a release looks like a deletion by another client.
      const cause = queue && !marksItsRelease(noted.path) ? 'unknown' : 'removed-early';
      return { order, cause, witness };
    }
    if (fate === 'ran-out') return { order, cause: 'expired', witness };
    if (fate === 'unknown') return { order, cause: 'unknown', witness };
    // Closing the session releases a single-node lock. A queue release deletes the node first.
    return { order, cause: queue ? 'session-ended' : 'released', witness };
  }

  /** If a release's delete was lost, the node remains until its session ends. */
  async #endOfMarked(
    { session }: Noted,
    markedMs: number,
    order: bigint | undefined,
  ): Promise<Omit<ObservedEnd, 'owner'>> {
    const at = order === undefined ? '' : ` at zxid ${order}`;
    const left = performance.now() - markedMs > promptMs;
    const end = left ? await this.#track.endOf(session) : undefined;
    this.#track.forget(session);
    return end?.fate === 'ran-out'
      ? {
          order,
          cause: 'expired',
          witness: `marked as released by its owner, deleted later${at}; ${end.seen}`,
        }
      : { order, cause: 'released', witness: `marked as released by its owner, then deleted${at}` };
  }
}
