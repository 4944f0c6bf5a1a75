/** Descriptions in, conventions out, by system and in the order of the file. */
import type { CustomConventions } from '../../locks/conventions/convention-set.ts';
import type { CustomDescription } from '../../locks/conventions/custom/description.ts';
import { customEtcd } from '../../systems/etcd/conventions/custom.ts';
import { customRedis } from '../../systems/redis/conventions/custom.ts';
import { customZooKeeper } from '../../systems/zookeeper/conventions/custom.ts';

export function toConventions(descriptions: readonly CustomDescription[]): CustomConventions {
  return {
    redis: descriptions.flatMap((one) => (one.system === 'redis' ? [customRedis(one)] : [])),
    etcd: descriptions.flatMap((one) => (one.system === 'etcd' ? [customEtcd(one)] : [])),
    zookeeper: descriptions.flatMap((one) =>
      one.system === 'zookeeper' ? [customZooKeeper(one)] : [],
    ),
  };
}
