/** What the members of a ZooKeeper ensemble said, as readings. */
import { known, mapKnown, unknown, type Known } from '../../../domain/known.ts';
import type { ZooKeeperFacts } from './facts.ts';
import type { Reading } from '../../../audit/readings.ts';

/** One reading a member: a line of its settings. */
export function settings({ members }: ZooKeeperFacts, name: string): readonly Reading[] {
  return members.map(({ member, settings: reported }) => ({
    command: `conf ${name} of ${member}`,
    answer: lineOf(reported, name, 'conf'),
  }));
}

/** One reading a member: one of its numbers, in words. */
export function numbers(
  { members }: ZooKeeperFacts,
  name: string,
  words: (value: number) => string,
): readonly Reading[] {
  return members.map(({ member, monitor }) => ({
    command: `mntr ${name} of ${member}`,
    answer: mapKnown(lineOf(monitor, name, 'mntr'), words),
  }));
}

/** One reading a member: a system property, which is absent when nobody has set it. */
export function properties(
  { members }: ZooKeeperFacts,
  name: string,
  otherwise: string,
): readonly Reading[] {
  return members.map(({ member, properties: reported }) => ({
    command: `system_properties ${name} of ${member}`,
    answer: mapKnown(reported, (values) => values.get(name) ?? otherwise),
  }));
}

function lineOf<T>(
  reported: Known<ReadonlyMap<string, T>>,
  name: string,
  source: string,
): Known<T> {
  if (reported.kind === 'unknown') return reported;
  const value = reported.value.get(name);
  return value === undefined ? unknown(`${source} has no ${name}`) : known(value);
}

/** Unknown while the ensemble has voters that the target does not name: they were not queried. */
export function everyVoter({ voters, members }: ZooKeeperFacts): readonly Reading[] {
  const command = '/zookeeper/config';
  if (voters.kind === 'unknown') return [{ command, answer: voters }];
  if (members.length >= voters.value.length) return [];
  const answer = unknown(
    `the target lists ${members.length} of ${voters.value.length} members`,
    'list all members: --target zk://HOST1:2181,HOST2:2181,HOST3:2181',
  );
  return [{ command, answer }];
}
