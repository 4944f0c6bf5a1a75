/** Checks that the fixtures cover exactly the registered conventions. */
import { expect, test } from 'vitest';
import { z } from 'zod';
import { etcdConventions } from '../../../src/systems/etcd/conventions/built-in.ts';
import { redisConventions } from '../../../src/systems/redis/conventions/built-in.ts';
import { zookeeperConventions } from '../../../src/systems/zookeeper/conventions/built-in.ts';
import { readFixtures } from '../../contract/locks/conventions/fixture.ts';

test.each([
  // Only `--convention` selects this one, so no record is recognized as it.
  ['redis', redisConventions.filter(({ id }) => id !== 'member')],
  ['etcd', etcdConventions],
  ['zookeeper', zookeeperConventions],
] as const)(
  'each %s convention appears in a fixture, as the match or a candidate',
  (system, all) => {
    const named = readFixtures(system, z.unknown()).flatMap(([, { recognised }]) => [
      recognised.convention,
      ...recognised.candidates,
    ]);
    expect([...new Set(named)].sort()).toEqual([...new Set(all.map(({ id }) => id))].sort());
  },
);
