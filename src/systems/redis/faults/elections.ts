/** Who votes in each Redis topology, and what would keep a replica from being promoted. */
import type { ClusterHealth } from '../../../chaos/protocol/cluster-access.ts';
import { known, partial, valueOf } from '../../../base/domain/known.ts';
import { displayEndpoint, type Target } from '../../../base/domain/target.ts';
import { replyText, type DataServer, type ReplicationFacts } from './redis-servers.ts';
import { addressIn, readSentinelVoters, sentinelFields } from './sentinels.ts';

export type Server = DataServer & ReplicationFacts;

export interface Elections extends Pick<ClusterHealth, 'problems' | 'voters'> {
  /** Why none of a primary's replicas would replace it. */
  readonly whyNoFailover?: (replicas: readonly Server[]) => string | undefined;
}

export async function readElections(target: Target, all: readonly Server[]): Promise<Elections> {
  if (target.kind === 'redis-sentinel') return sentinelElections(target, all);
  if (target.kind === 'redis-cluster') return clusterElections(all);
  // Redlock elects no primary, but each grant needs a majority of its servers.
  return { problems: [], voters: known(target.kind === 'redlock' ? primaryNames(all) : []) };
}

function primaryNames(servers: readonly Server[]): readonly string[] {
  return servers.filter(({ role }) => role === 'master').map(({ name }) => name);
}

async function sentinelElections(target: Target, all: readonly Server[]): Promise<Elections> {
  const [{ problems, voters, whyNoFailover }, missing] = await Promise.all([
    readSentinelVoters(target),
    missingReplicas(target, all),
  ]);
  return {
    problems,
    voters:
      missing.length === 0
        ? voters
        : partial(
            valueOf(voters) ?? [],
            `Sentinel lists a replica that does not answer (${missing.join(', ')})`,
            'start it and add it to `servers`; if it was removed or has a new address, run SENTINEL RESET on each sentinel',
          ),
    whyNoFailover: (replicas) =>
      replicas.every(({ hasZeroPriority }) => hasZeroPriority)
        ? 'every replica has `replica-priority 0`'
        : whyNoFailover,
  };
}

/** Each is a replica that is down, or the former address of a member. Sentinel cannot tell which. */
async function missingReplicas(target: Target, all: readonly Server[]): Promise<readonly string[]> {
  const lists = await Promise.all(
    target.endpoints.map((sentinel) => sentinelFields(target, sentinel, 'REPLICAS')),
  );
  // Sentinel learns the new run ID of a restarted member late, so only a surplus entry counts.
  const missing = lists
    .filter(({ length }) => length > all.length - 1)
    .flat()
    .filter((replica) => !all.some(({ runId }) => runId === replica.get('runid')));
  return [...new Set(missing.map((replica) => displayEndpoint(addressIn(target, replica))))];
}

/** The primaries that serve slots vote. */
async function clusterElections(all: readonly Server[]): Promise<Elections> {
  const answering = all.filter(({ role }) => role !== undefined);
  const lists = await Promise.all(
    answering.map(({ connection }) => replyText(connection, 'CLUSTER', 'NODES')),
  );
  const reporting = (pattern: RegExp): readonly Server[] =>
    answering.filter((_, at) => pattern.test(lists[at] ?? ''));
  const unpromotable = reporting(/ myself,\S*nofailover/);
  const whyNoFailover = (replicas: readonly Server[]): string | undefined => {
    if (replicas.length === 0) return 'it has no replica';
    return replicas.every((one) => unpromotable.includes(one))
      ? 'each of its replicas has `cluster-replica-no-failover yes`'
      : undefined;
  };
  const voters = lists.includes('')
    ? partial(primaryNames(all), 'CLUSTER NODES failed', 'grant +cluster|nodes')
    : clusterVoters(primaryNames(reporting(/myself\S*(?: \S+){4} connected \d/)), lists);
  return { problems: [], voters, whyNoFailover };
}

/**
 * A node that has lost its address, or is still joining, is not among the members.
 * @param lists the replies to CLUSTER NODES, with escaped line endings
 */
export function clusterVoters(
  names: readonly string[],
  lists: readonly string[],
): ClusterHealth['voters'] {
  const missing = lists
    .flatMap((list) => list.split('\\n').filter(Boolean))
    .filter(
      (line) => !/ (?:myself,)?(?:master|slave)(?:,nofailover)?(?: \S+){4} connected/.test(line),
    )
    .map((line) => line.replace(/ ([^@ ]*).*/, ' at $1'));
  if (missing.length === 0) return known(names);
  return partial(
    names,
    `the Cluster lists a node that is not healthy (${[...new Set(missing)].join(', ')})`,
    'start it and add it to `servers`; if it was removed, run CLUSTER FORGET on each node',
  );
}
