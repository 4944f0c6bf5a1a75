/**
 * Observes ZooKeeper locks in a separate session. It reads the current holder after a sync, and
 * tracks each lock's grants from the first query. Session expiry is inferred from the members'
 * connection lists.
 */
import { sendFourLetterWord } from '../client/four-letter-words.ts';
import type { OwnerToken } from '../../../locks/model/holder.ts';
import type { Target } from '../../../base/domain/target.ts';
import type {
  LockObserver,
  ObservedEnd,
  ObservedGrant,
  ObservedState,
  ProtocolContext,
  Surroundings,
} from '../../../chaos/protocol/protocol.ts';
import { requireRunPrefix } from '../../../chaos/protocol/observation.ts';
import { lockPath, reachZooKeeper } from './client.ts';
import { removeTree } from '../lock-reader.ts';
import { GrantFollower, type ZooKeeperLayout } from './follow.ts';
import { LeaseSession } from './lease.ts';
import { SessionTrack } from './sessions.ts';

const sessionMs = 10_000;
const answerWithinMs = 2000;

/** Opens its own session. @throws {FencepostError} */
export async function observeZooKeeperLocks(
  context: Omit<ProtocolContext, 'mutation'>,
  layout: ZooKeeperLayout,
): Promise<LockObserver> {
  await reachZooKeeper(context);
  const session = await LeaseSession.open({ ...context, isReplaceable: true }, sessionMs);
  const track = new SessionTrack(context.target, context.requestTimeoutMs);
  return new ZooKeeperObserver(session, track, layout, context.target);
}

class ZooKeeperObserver implements LockObserver {
  readonly #session: LeaseSession;
  readonly #track: SessionTrack;
  readonly #layout: ZooKeeperLayout;
  readonly #target: Target;
  readonly #stopPinging: () => void;
  readonly #followers = new Map<string, GrantFollower>();

  constructor(session: LeaseSession, track: SessionTrack, layout: ZooKeeperLayout, target: Target) {
    this.#target = target;
    this.#session = session;
    this.#track = track;
    this.#layout = layout;
    this.#stopPinging = session.keepAlive();
  }

  /** ZooKeeper does not report its clock to clients. */
  serverTimeMs(): Promise<undefined> {
    return Promise.resolve(undefined);
  }

  async state(lock: string): Promise<ObservedState> {
    const { present } = await this.#read(lock);
    if (present === undefined) return { kind: 'absent' };
    const { owner, record } = present;
    // The server does not report a session's remaining time.
    return { kind: 'held', owner, fence: this.#fence(present.fence), ttlMs: undefined, record };
  }

  async grants(lock: string): Promise<readonly ObservedGrant[]> {
    const { holds } = await this.#read(lock);
    return holds.map(({ owner, fence, order }) => ({ owner, fence: this.#fence(fence), order }));
  }

  async end(lock: string, owner: OwnerToken): Promise<ObservedEnd> {
    const follower = await this.#read(lock);
    const hold = follower.holds.findLast((one) => one.owner === owner);
    if (hold?.end !== undefined) return { owner, ...(await hold.end) };
    const witness =
      hold === undefined
        ? `this owner was never seen as the holder; ${follower.completeness}`
        : 'the node is still there';
    return { owner, cause: 'unknown', order: undefined, witness };
  }

  /** Returns undefined unless every member reports its connections. */
  async clientAddresses(): Promise<readonly string[] | undefined> {
    const connections = await this.#track.connections();
    if (connections.kind !== 'known') return undefined;
    const others = [...connections.value.values()].filter(
      ({ sessionId }) => sessionId !== this.#session.id,
    );
    return others.map(({ address }) => address);
  }

  async surroundings(): Promise<Surroundings> {
    const addresses = await this.clientAddresses();
    const index = this.#target.endpoints.indexOf(this.#session.member);
    const reply = await sendFourLetterWord(this.#target, index, 'srvr', answerWithinMs);
    const nodes = reply.kind === 'answer' ? /^Node count: (\d+)/m.exec(reply.text)?.[1] : undefined;
    return {
      clients: addresses === undefined ? undefined : { count: addresses.length, as: 'connections' },
      records: nodes === undefined ? undefined : Number(nodes),
    };
  }

  async cleanUp(prefix: string): Promise<void> {
    requireRunPrefix(prefix);
    await this.#session.use((connection) => removeTree(connection, lockPath(prefix)));
  }

  async close(): Promise<void> {
    this.#stopPinging();
    this.#track.close();
    await this.#session.close();
  }

  #fence(czxid: bigint): bigint | undefined {
    return this.#layout === 'queue' ? czxid : undefined;
  }

  async #read(lock: string): Promise<GrantFollower> {
    const follower =
      this.#followers.get(lock) ??
      new GrantFollower(this.#session, this.#track, this.#layout, lock);
    this.#followers.set(lock, follower);
    await follower.read();
    return follower;
  }
}
