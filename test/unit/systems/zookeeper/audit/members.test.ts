import { expect, test } from 'vitest';
import { known } from '../../../../../src/base/domain/known.ts';
import { findCheck } from '../../../../helpers/audit-checks.ts';
import { zkMember, zooKeeperFacts } from '../../../../helpers/zookeeper-audit-facts.ts';

test.each([
  ['unknown', ['follower', 'follower', 'follower']],
  ['unknown', ['leader', 'follower', 'observer']],
  ['pass', ['leader', 'follower', 'follower', 'observer']],
])('Z02 reports %s for three voters if the target lists %j', (state, roles) => {
  const members = roles.map((role, index) => ({
    ...zkMember(1, { role: known(role) }),
    member: `zk${index}:2181`,
  }));
  expect(findCheck('Z02').judge(zooKeeperFacts({ members }), { leaseMs: 20_000 })).toMatchObject({
    state,
  });
});
