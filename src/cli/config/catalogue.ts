/** Every convention that fencepost knows, built in or a team's own: for lists, completion and checks. */
import type { CustomConventions } from '../../locks/conventions/convention-set.ts';
import type {
  EtcdConvention,
  RedisConvention,
  ZooKeeperConvention,
} from '../../locks/conventions/convention.ts';
import { etcdConventions } from '../../systems/etcd/conventions/built-in.ts';
import { redisConventions } from '../../systems/redis/conventions/built-in.ts';
import { zookeeperConventions } from '../../systems/zookeeper/conventions/built-in.ts';
import { UsageError } from '../../domain/errors.ts';
import { unrecognised, type ConventionId } from '../../domain/lock/lock.ts';
import { nearestName } from '../../domain/nearest.ts';

export type KnownConvention = RedisConvention | EtcdConvention | ZooKeeperConvention;

export const builtInConventions: CustomConventions = {
  redis: redisConventions,
  etcd: etcdConventions,
  zookeeper: zookeeperConventions,
};

/** A team's own first, as they are asked; by system. */
export function allConventions(custom: CustomConventions): readonly KnownConvention[] {
  return [
    ...[...custom.redis, ...builtInConventions.redis],
    ...[...custom.etcd, ...builtInConventions.etcd],
    ...[...custom.zookeeper, ...builtInConventions.zookeeper],
  ];
}

/**
 * Refuses names that no convention of any system has: a listing restricted to one would be empty,
 * and say nothing of why.
 * @throws {UsageError} `unknown-convention`
 */
export function checkConventionNames(
  ids: readonly ConventionId[],
  custom: CustomConventions,
): void {
  const known = [...new Set(allConventions(custom).map(({ id }) => id)), unrecognised];
  const wrong = ids.find((id) => !known.includes(id));
  if (wrong === undefined) return;
  const near = nearestName(wrong, known);
  throw new UsageError(`"${wrong}" is no lock layout that is known`, {
    code: 'unknown-convention',
    hint: near === undefined ? '`fencepost conventions` lists them all' : `did you mean "${near}"?`,
    definite: true,
  });
}
