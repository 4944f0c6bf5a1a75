/** Converts the members' replies to audit readings. */
import { known, mapKnown, unknown, valueOf, type Known } from '../../../base/domain/known.ts';
import type { ZooKeeperFacts } from './facts.ts';
import { reading, type Description, type Reading } from '../../../locks/audit/readings.ts';

/** A `conf` setting of each member. */
export function settings({ members }: ZooKeeperFacts, name: string): readonly Reading[] {
  return members.map(({ member, settings: reported }) => ({
    command: `conf ${name} of ${member}`,
    answer: lineOf(reported, name, 'conf'),
  }));
}

/** One reading per member, from one of its `mntr` values. */
export function numbers(
  { members }: ZooKeeperFacts,
  name: string,
  describe: (value: number) => Description,
): readonly Reading[] {
  return members.map(({ member, monitor }) =>
    reading(`mntr ${name} of ${member}`, lineOf(monitor, name, 'mntr'), describe),
  );
}

/** A system property of each member, or `otherwise` if it is unset. */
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

/** Returns an unknown reading if the target omits voters, because they were not queried. */
export function everyVoter({ voters, members }: ZooKeeperFacts): readonly Reading[] {
  const command = '/zookeeper/config';
  if (voters.kind === 'unknown') return [{ command, answer: voters }];
  const listed = members.filter(({ role }) => valueOf(role) !== 'observer').length;
  if (listed >= voters.value.length) return [];
  const note = listed < members.length ? ', not counting observers' : '';
  const answer = unknown(
    `the target lists ${listed} of ${voters.value.length} members${note}`,
    'list all members: --target zk://HOST1:2181,HOST2:2181,HOST3:2181',
  );
  return [{ command, answer }];
}
