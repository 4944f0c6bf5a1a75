/** Converts the replies of etcd members to audit readings. */
import type { EtcdFacts, EtcdMemberFacts, EtcdStatus } from './facts.ts';
import { known, mapKnown, unknown, type Known } from '../../../domain/known.ts';
import type { Reading } from '../../../audit/readings.ts';

/** One reading per member, from its status. */
export function statuses(
  { members }: EtcdFacts,
  words: (status: EtcdStatus) => string,
): readonly Reading[] {
  return members.map(({ member, status }) => ({
    command: `endpoint status of ${member}`,
    answer: mapKnown(status, words),
  }));
}

/** One reading per member, from its metrics. `words` returns undefined if a metric is missing. */
export function metrics(
  { members }: EtcdFacts,
  name: string,
  words: (metrics: ReadonlyMap<string, number>, member: EtcdMemberFacts) => string | undefined,
): readonly Reading[] {
  return members.map((one) => ({
    command: `/metrics ${name} of ${one.member}`,
    answer: reported(one.metrics, name, (values) => words(values, one)),
  }));
}

function reported(
  values: EtcdMemberFacts['metrics'],
  name: string,
  words: (metrics: ReadonlyMap<string, number>) => string | undefined,
): Known<string> {
  if (values.kind === 'unknown') return values;
  const text = words(values.value);
  return text === undefined ? unknown(`/metrics has no ${name}`) : known(text);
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
