/** Compares the members in a ZooKeeper ensemble's configuration with those that answer. */
import {
  permissionKey,
  type ClusterHealth,
  type HealthProblem,
  type Member,
} from '../../../chaos/protocol/cluster-access.ts';
import type { MemberRole } from '../../../chaos/protocol/system-traits.ts';
import { requestTimeoutMs } from '../../../chaos/protocol/timing.ts';
import { amount } from '../../../base/domain/amount.ts';
import { expectedError } from '../../../base/domain/errors.ts';
import { known, partial, valueOf } from '../../../base/domain/known.ts';
import {
  displayEndpoint,
  distinctEndpoints,
  type Endpoint,
  type Target,
} from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import type { LeanConnection } from '../client/connection.ts';
import { fourLetterWord } from '../client/four-letter-words.ts';
import { LeaseSession } from '../protocols/lease.ts';

export const sessionMs = 4000;

/** A member reports a mode only once it has caught up with the leader. */
async function modeOf(
  target: Target,
  member: Endpoint,
  timeoutMs: number,
): Promise<string | undefined> {
  const reply = await fourLetterWord({ ...target, endpoints: [member] }, 0, 'srvr', timeoutMs);
  return /^Mode: (leader|follower|observer|standalone)/m.exec(valueOf(reply) ?? '')?.[1];
}

export async function memberRole(
  target: Target,
  member: Endpoint,
  timeoutMs: number,
): Promise<MemberRole> {
  const mode = await modeOf(target, member, timeoutMs);
  return mode === 'leader' || mode === 'follower' ? mode : undefined;
}

/** Uses a new session, which a member grants only with a quorum. Undefined after any failure. */
export async function onMember<T>(
  target: Target,
  member: Endpoint,
  request: (connection: LeanConnection) => Promise<T>,
): Promise<T | undefined> {
  const alone: Target = { ...target, endpoints: [member] };
  const session = await LeaseSession.open({ target: alone, requestTimeoutMs }, sessionMs).catch(
    expectedError,
  );
  if (session instanceof Error) return undefined;
  const result = await session.use(request).catch(expectedError);
  await session.close();
  return result instanceof Error ? undefined : result;
}

interface Identity {
  readonly ensemble: string | undefined;
  readonly serverId: bigint;
}

/** ZooKeeper has no cluster ID, but a node has the same stat on every member, and on no other server. */
async function identify(connection: LeanConnection): Promise<Identity> {
  const stat = await connection.exists(`/${permissionKey}`);
  return {
    ensemble: stat && `${stat.czxid} ${stat.ctimeMs}`,
    // A session ID begins with the ID of the member that created it.
    serverId: connection.session.id >> 56n,
  };
}

/** The configuration need not have client ports, so the addresses come from the URL and the context. */
export async function discover(
  target: Target,
  configured: readonly Endpoint[],
): Promise<readonly Endpoint[]> {
  const given = await Promise.all(
    distinctEndpoints([...target.endpoints, ...configured]).map(async (endpoint) => ({
      endpoint,
      isInUrl: target.endpoints.includes(endpoint),
      ...(await onMember(target, endpoint, identify)),
    })),
  );
  const own = given.flatMap(({ isInUrl, ensemble = [] }) => (isInUrl ? ensemble : []));
  const members = given
    .filter(({ isInUrl, ensemble = '' }) => isInUrl || own.includes(ensemble))
    .map(({ endpoint, serverId }) => [serverId ?? endpoint, endpoint] as const);
  return [...new Map(members).values()];
}

/** Keeps the order of the URL, to which the ports of `admin=` refer. */
export function entryPoints(
  target: Target,
  members: readonly Member[],
): Promise<readonly Endpoint[]> {
  const all = members.map(({ endpoint }) => endpoint);
  const names = all.map(displayEndpoint);
  const inUrl = target.endpoints.filter((one) => names.includes(displayEndpoint(one)));
  return Promise.resolve(distinctEndpoints([...inUrl, ...all]));
}

export async function health(target: Target, members: readonly Member[]): Promise<ClusterHealth> {
  const modes = await Promise.all(
    members.map(({ endpoint }) => modeOf(target, endpoint, requestTimeoutMs)),
  );
  const having = (...wanted: readonly (string | undefined)[]): readonly string[] =>
    members.filter((_, at) => wanted.includes(modes[at])).map(({ name }) => name);
  const text = 'is down, has no quorum, or does not allow `srvr`';
  const problems: HealthProblem[] = having(undefined).map((subject) => ({ subject, text }));
  const voters = having('leader', 'follower', 'standalone');
  const config = problems.length > 0 ? undefined : await readQuorumConfig(target, members, modes);
  const lines = config?.servers ?? [];
  if (lines.length > members.length)
    problems.push({
      subject: 'the ensemble',
      text: `has ${amount(lines.length, 'member')} (${stringToText(lines.join(', '))}), but only ${members.length} answered: start the others, and add them to \`servers\``,
    });
  const [primary, ...rivals] = having('leader', 'standalone');
  const hasLeader = primary !== undefined && rivals.length === 0;
  if (!hasLeader) problems.push({ subject: 'the known members', text: 'have no single leader' });
  return {
    problems,
    replicaSet: hasLeader ? { primary, replicas: having('follower') } : undefined,
    voters: checkedVoters(voters, config),
    otherQuorumRule: config?.otherRule,
  };
}

interface QuorumConfig {
  /** The `server.N` lines. A standalone server has none. */
  readonly servers: readonly string[];
  /** Any other lines, such as `group.N` and `weight.N`. */
  readonly otherRule?: string | undefined;
}

function checkedVoters(
  voters: readonly string[],
  config: QuorumConfig | undefined,
): ClusterHealth['voters'] {
  if (config === undefined)
    return partial(voters, '/zookeeper/config cannot be read', 'let the account read that node');
  const { length } = config.servers.filter((line) => !/:observer(?:;|$)/.test(line));
  if (config.servers.length === 0 || length === voters.length) return known(voters);
  return partial(
    voters,
    `/zookeeper/config has ${amount(length, 'voter')}, but ${voters.length} answered as leader or follower`,
    'give all members the same `server.N` lines, and list each under `servers` once',
  );
}

/**
 * Reads /zookeeper/config, which is outside any chroot. After a change of zoo.cfg, the leader can
 * serve the old node from its snapshot. The other members rewrite theirs when they synchronize.
 */
async function readQuorumConfig(
  target: Target,
  members: readonly Member[],
  modes: readonly (string | undefined)[],
): Promise<QuorumConfig | undefined> {
  if (members.length === 0 || modes.includes('standalone')) return { servers: [] };
  const asked = members.length === 1 ? members : members.filter((_, at) => modes[at] !== 'leader');
  const configs = await Promise.all(
    asked.map(async ({ endpoint }) => {
      const node = await onMember({ ...target, path: '' }, endpoint, (connection) =>
        connection.getData('/zookeeper/config'),
      );
      return node?.data.toString('utf8').split('\n') ?? [];
    }),
  );
  const [servers = []] = configs
    .map((lines) => lines.filter((line) => line.startsWith('server.')))
    .sort((a, b) => b.length - a.length);
  const others = [...new Set(configs.flat())].filter(
    (line) => !/^(?:server\.|version=|$)/.test(line),
  );
  if (servers.length === 0) return undefined;
  return { servers, otherRule: others.length > 0 ? stringToText(others.join(', ')) : undefined };
}
