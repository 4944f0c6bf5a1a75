/** Compares the members that an etcd cluster reports with those that answer. */
import type {
  ClusterHealth,
  HealthProblem,
  Member,
} from '../../../chaos/protocol/cluster-access.ts';
import { requestTimeoutMs } from '../../../chaos/protocol/timing.ts';
import { expectedError } from '../../../base/domain/errors.ts';
import { known, partial, unknown, valueOf, type Known } from '../../../base/domain/known.ts';
import { distinctEndpoints, type Endpoint, type Target } from '../../../base/domain/target.ts';
import { stringToText } from '../../../base/domain/text.ts';
import { neverAborted } from '../../../base/domain/waiting.ts';
import { readMembers } from '../backend/probe.ts';
import { EtcdConnection } from '../client/connection.ts';
import { statusCall, type MemberStatus } from '../client/reads.ts';
import { memberStatus } from '../protocols/members.ts';

interface ListedMember {
  /** Hex. */
  readonly id: string;
  readonly name: string;
  readonly votes: boolean;
  /** Empty if it was added, but has never started. */
  readonly advertised: readonly Endpoint[];
}

type Answer = Pick<Member, 'endpoint'> & { readonly status: MemberStatus | undefined };

export function connectTo(target: Target, endpoints = target.endpoints): EtcdConnection {
  return new EtcdConnection(
    { ...target, endpoints },
    { connectTimeoutMs: requestTimeoutMs, requestTimeoutMs },
  );
}

/** Asks each address in turn, because a learner refuses this request. */
async function listMembers(
  target: Target,
  answers: readonly Answer[],
): Promise<Known<readonly ListedMember[]>> {
  let reason = 'no member reports its status';
  for (const { endpoint } of answers.filter(({ status }) => status !== undefined)) {
    const connection = connectTo(target, [endpoint]);
    const members = await readMembers(connection, neverAborted()).catch(expectedError);
    connection.close();
    if (members instanceof Error) {
      reason = members.message;
      continue;
    }
    return known(
      members.map(({ ID, name, isLearner, clientURLs }) => ({
        id: BigInt(ID).toString(16),
        name: stringToText(name),
        votes: !isLearner,
        advertised: clientURLs.flatMap(endpointOf),
      })),
    );
  }
  return unknown(reason);
}

function endpointOf(url: string): readonly Endpoint[] {
  const [, host, port] = /^https?:\/\/\[?([\w.:-]+?)\]?:(\d+)/.exec(url) ?? [];
  return host === undefined ? [] : [{ host, port: Number(port) }];
}

/** A learner accepts no login, so a member that refuses is asked again with the login of another. */
async function askAll<One extends Pick<Member, 'endpoint'>>(
  target: Target,
  members: readonly One[],
): Promise<readonly (One & Answer)[]> {
  const answers = await Promise.all(
    members.map(async (one) => ({
      ...one,
      status: await memberStatus(target, one.endpoint, requestTimeoutMs),
    })),
  );
  const voter = answers.find(({ status }) => status !== undefined);
  if (voter === undefined || target.username === undefined) return answers;
  return Promise.all(
    answers.map(async (one) => {
      if (one.status !== undefined) return one;
      const connection = connectTo(target, [voter.endpoint, one.endpoint]);
      const [, status] = await connection.each(statusCall, { signal: neverAborted() });
      connection.close();
      return status instanceof Error ? one : { ...one, status };
    }),
  );
}

/** Prefers the user's address of each member, because the advertised one may not work from here. */
export async function discover(
  target: Target,
  configured: readonly Endpoint[],
): Promise<readonly Endpoint[]> {
  const given = distinctEndpoints([...target.endpoints, ...configured]);
  const answers = await askAll(
    target,
    given.map((endpoint) => ({ endpoint })),
  );
  const inUrl = answers.filter(({ endpoint }) => target.endpoints.includes(endpoint));
  const listed = valueOf(await listMembers(target, inUrl));
  const clusterId = inUrl.find(({ status }) => status)?.status?.answer.clusterId;
  const own = answers.filter(({ status }) => status && status.answer.clusterId === clusterId);
  const byId = new Map(own.map(({ status, endpoint }) => [status?.answer.memberId, endpoint]));
  const others =
    listed?.filter(({ id }) => !byId.has(id)).flatMap(({ advertised }) => advertised.slice(0, 1)) ??
    inUrl.filter(({ status }) => status === undefined).map(({ endpoint }) => endpoint);
  return distinctEndpoints([...byId.values(), ...others]);
}

export async function health(target: Target, members: readonly Member[]): Promise<ClusterHealth> {
  const all = await askAll(target, members);
  const leader = all.find(({ status }) => status && status.leader === status.answer.memberId);
  const listing = await listMembers(target, leader ? [leader] : all);
  const listed = valueOf(listing) ?? [];
  const entryOf = ({ status }: Answer): ListedMember | undefined =>
    listed.find(({ id }) => id === status?.answer.memberId);
  const voters = all.filter((one) => entryOf(one)?.votes ?? true).map(({ name }) => name);
  const stranger = all.find((one) => entryOf(one) === undefined);
  const counted = stranger
    ? partial(
        voters,
        `${stranger.name} is not in the member list`,
        'correct its address, or remove it',
      )
    : known(voters);
  const problems = await memberProblems(target, all, leader);
  return {
    problems: problems.length > 0 ? problems : missingMembers(listed, all),
    replicaSet: leader && {
      primary: leader.name,
      replicas: voters.filter((name) => name !== leader.name),
    },
    voters:
      listing.kind === 'known'
        ? counted
        : partial(voters, listing.reason, 'use an account that may run `etcdctl member list`'),
  };
}

async function memberProblems(
  target: Target,
  first: readonly (Member & Answer)[],
  leader: (Member & Answer) | undefined,
): Promise<readonly HealthProblem[]> {
  const committed = leader?.status?.raftIndex ?? 0n;
  const isBehind = ({ status }: Answer): boolean => (status?.raftIndex ?? committed) < committed;
  // In a busy cluster, a follower is always a little behind, so it is asked once more.
  const all = first.some(isBehind) ? await askAll(target, first) : first;
  return all.flatMap((one) => {
    const { name: subject, status } = one;
    if (status === undefined) return { subject, text: 'is down, or has no quorum' };
    if (leader === undefined || status.leader !== leader.status?.leader)
      return { subject, text: 'follows no leader that answers' };
    return isBehind(one) ? { subject, text: `is behind ${leader.name}` } : [];
  });
}

function missingMembers(
  listed: readonly ListedMember[],
  answers: readonly Answer[],
): readonly HealthProblem[] {
  return listed
    .filter(({ id }) => !answers.some(({ status }) => status?.answer.memberId === id))
    .map(({ id, name }) => ({
      subject: `member ${name === '' ? id : name}`,
      text: 'answers at no known address: start it, or add it to `servers`',
    }));
}

/** A learner serves no locks. */
export async function entryPoints(
  target: Target,
  members: readonly Member[],
): Promise<readonly Endpoint[]> {
  const voters = valueOf((await health(target, members)).voters) ?? [];
  return members.filter(({ name }) => voters.includes(name)).map(({ endpoint }) => endpoint);
}
