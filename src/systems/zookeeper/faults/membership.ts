/** Compares the members in a ZooKeeper ensemble's configuration with those that answer. */
import {
  permissionKey,
  type ClusterHealth,
  type HealthProblem,
  type Member,
} from '../../../chaos/protocol/cluster-access.ts';
import type { MemberRole } from '../../../chaos/protocol/system-traits.ts';
import { requestTimeoutMs } from '../../../chaos/protocol/timing.ts';
import { amount } from '../../../domain/amount.ts';
import { expectedError } from '../../../domain/errors.ts';
import { known, partial, valueOf } from '../../../domain/known.ts';
import {
  displayEndpoint,
  distinctEndpoints,
  type Endpoint,
  type Target,
} from '../../../domain/target.ts';
import { stringToText } from '../../../domain/text.ts';
import { readConfig } from '../backend/fingerprint.ts';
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
  const lines = problems.length > 0 ? undefined : await configuredMembers(target, members, modes);
  if (lines !== undefined && lines.length > members.length)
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
    voters: lines
      ? known(voters)
      : partial(voters, '/zookeeper/config cannot be read', 'let the account read that node'),
  };
}

/** The `server.N` lines, which are outside any chroot. */
async function configuredMembers(
  target: Target,
  [first]: readonly Member[],
  modes: readonly (string | undefined)[],
): Promise<readonly string[] | undefined> {
  if (first === undefined || modes.includes('standalone')) return [];
  const config = await onMember({ ...target, path: '' }, first.endpoint, (one) =>
    readConfig(one, ''),
  );
  return config?.members.length === 0 ? undefined : config?.members;
}
