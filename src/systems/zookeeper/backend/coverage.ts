/** Connections and watches are local to one member, so a missing one may be on another member. */
import { partial, valueOf, type Known, known } from '../../../base/domain/known.ts';
import type { ServerView } from '../../../locks/model/lock.ts';
import type { Target } from '../../../base/domain/target.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import { countMembers } from './ensemble.ts';
import { readFingerprint } from './fingerprint.ts';
import type { Connections } from './snapshot.ts';
import type { ServerWatches } from './siblings.ts';
import { chrootOf } from '../client/chroot.ts';
import { readConnections, readWatches } from '../client/members.ts';
import { withSessionOn } from '../client/member-session.ts';

interface CoverageContext {
  readonly session: ZooKeeperSession;
  readonly target: Target;
  readonly server: ServerView;
  readonly timeoutMs: number;
}

/** The connections of the ensemble. A list that lacks our own is not complete. */
export async function readAllConnections(context: CoverageContext): Promise<Connections> {
  const connections = await readConnections(context.target, context.timeoutMs);
  if (connections.kind !== 'known' || connections.value.has(context.session.sessionId))
    return withCoverage(context, connections);
  return partial(
    connections.value,
    "the list of connections lacks fencepost's own, so it may lack the holder's too",
    'list every member of the ensemble in the target, without a load balancer',
  );
}

export async function readAllWatches(context: CoverageContext): Promise<ServerWatches> {
  const { target, timeoutMs } = context;
  const watches = await withCoverage(context, await readWatches(target, timeoutMs));
  return { watches, chroot: chrootOf(target) };
}

/** Marks the members' combined report as partial unless the target names every member. */
export async function withCoverage<T>(
  context: CoverageContext,
  report: Known<T>,
): Promise<Known<T>> {
  const { session, server } = context;
  if (report.kind !== 'known' || valueOf(server.role) === 'standalone') return report;
  const members = await countMembers(session);
  const queried = members === undefined ? 0 : await countNamedMembers(context);
  if (members !== undefined && queried >= members) return report;
  const why =
    members === undefined
      ? '/zookeeper/config cannot be read'
      : `the target names ${queried} of ${members}`;
  return partial(
    report.value,
    `the client may be connected to another member: ${why}`,
    'list every member of the ensemble in the target, without a chroot',
  );
}

const namedMembers = new WeakMap<ZooKeeperSession, Promise<number>>();

/** Two addresses can lead to the same member, and an address can lead to another ensemble. */
async function countNamedMembers(context: CoverageContext): Promise<number> {
  const { session, target } = context;
  if (target.endpoints.length === 1) return 1;
  const counting = namedMembers.get(session) ?? readServerIds(context).then(({ size }) => size);
  namedMembers.set(session, counting);
  const count = await counting;
  // A member may have been slow to answer.
  if (count < target.endpoints.length) namedMembers.delete(session);
  return count;
}

/** The first byte of a session ID is the ID of the member that has opened the session. */
const serverIdShift = 56n;

/** The IDs of the target's members that have the same data as the one that serves us. */
async function readServerIds(context: CoverageContext): Promise<ReadonlySet<bigint>> {
  const { target, timeoutMs } = context;
  // The configuration is left out, because a member may name itself 0.0.0.0 in its own copy.
  const dataOf = async (session: ZooKeeperSession): Promise<string | undefined> =>
    valueOf(await readFingerprint(session, target.path, undefined));
  const ours = await dataOf(context.session);
  const ids = await Promise.all(
    target.endpoints.map((_, index) =>
      withSessionOn(target, index, timeoutMs, async (session) =>
        known((await dataOf(session)) === ours ? [session.sessionId >> serverIdShift] : []),
      ),
    ),
  );
  return new Set(ids.flatMap((one) => valueOf(one) ?? []));
}
