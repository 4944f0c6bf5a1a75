/** Checks that the fixtures cover exactly the registered conventions. */
import { expect, test } from 'vitest';
import { z } from 'zod';
import { etcdConventions } from '../../../src/systems/etcd/conventions/built-in.ts';
import { redisConventions } from '../../../src/systems/redis/conventions/built-in.ts';
import { zookeeperConventions } from '../../../src/systems/zookeeper/conventions/built-in.ts';
import { readFixtures } from '../../contract/locks/conventions/fixture.ts';

/** Only `--convention` selects `member`. The others have no holder to release, and blocking-records.test.ts has their records. */
const withoutFixture = ['member', 'token-list-empty', 'asynq-task-id', 'bullmq-job-id'];

test.each([
  ['redis', redisConventions.filter(({ id }) => !withoutFixture.includes(id))],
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
