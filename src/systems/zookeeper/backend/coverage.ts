/** Connections and watches are local to one member, so a missing one may be on another member. */
import { partial, valueOf, type Known } from '../../../domain/known.ts';
import type { ServerView } from '../../../domain/lock/lock.ts';
import { displayEndpoint, type Target } from '../../../domain/target.ts';
import type { ZooKeeperSession } from '../client/session.ts';
import { countMembers } from './ensemble.ts';

interface CoverageContext {
  readonly session: ZooKeeperSession;
  readonly target: Target;
  readonly server: ServerView;
}

/** Marks the members' combined report as partial unless the target names every member. */
export async function withCoverage<T>(
  { session, target, server }: CoverageContext,
  report: Known<T>,
): Promise<Known<T>> {
  if (report.kind !== 'known' || valueOf(server.role) === 'standalone') return report;
  const members = await countMembers(session);
  const queried = new Set(target.endpoints.map(displayEndpoint)).size;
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
