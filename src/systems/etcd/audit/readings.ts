/** Converts the replies of etcd members to audit readings. */
import type { EtcdFacts, EtcdMemberFacts, EtcdStatus } from './facts.ts';
import { unknown, type Unknown } from '../../../base/domain/known.ts';
import { reading, type Description, type Reading } from '../../../locks/audit/readings.ts';

/** One reading per member, from its status. */
export function statuses(
  { members }: EtcdFacts,
  describe: (status: EtcdStatus) => Description,
): readonly Reading[] {
  return members.map(({ member, status }) =>
    reading(`endpoint status of ${member}`, status, describe),
  );
}

/** One reading per member, from its metrics. `describe` returns undefined if a metric is missing. */
export function metrics(
  { members }: EtcdFacts,
  name: string,
  describe: (
    metrics: ReadonlyMap<string, number>,
    member: EtcdMemberFacts,
  ) => Description | Unknown | undefined,
): readonly Reading[] {
  return members.map((member) => {
    const command = `/metrics ${name} of ${member.member}`;
    if (member.metrics.kind === 'unknown') return { command, answer: member.metrics };
    const description =
      describe(member.metrics.value, member) ?? unknown(`/metrics has no ${name}`);
    return typeof description === 'object' && 'reason' in description
      ? { command, answer: description }
      : reading(command, member.metrics, () => description);
  });
}

/** Returns an unknown reading if the target omits some members, because they were not queried. */
export function everyMember({ peers, members }: EtcdFacts): readonly Reading[] {
  const command = 'member list';
  if (peers.kind === 'unknown') return [{ command, answer: peers }];
  const [all, requested] = [peers.value.length, members.length];
  if (requested >= all) return [];
  const answer = unknown(
    `the target lists ${requested} of ${all} members`,
    'list all members: --target etcd://HOST1:2379,HOST2:2379,HOST3:2379',
  );
  return [{ command, answer }];
}
