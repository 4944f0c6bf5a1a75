/** Descriptions in, conventions out, by system and in the order of the file. */
import type { OwnConventions } from '../../locks/conventions/convention-set.ts';
import type { OwnDescription } from '../../locks/conventions/custom/description.ts';
import { ownEtcd } from '../../systems/etcd/conventions/custom.ts';
import { ownRedis } from '../../systems/redis/conventions/custom.ts';
import { ownZooKeeper } from '../../systems/zookeeper/conventions/custom.ts';

export function toConventions(descriptions: readonly OwnDescription[]): OwnConventions {
  return {
    redis: descriptions.flatMap((one) => (one.system === 'redis' ? [ownRedis(one)] : [])),
    etcd: descriptions.flatMap((one) => (one.system === 'etcd' ? [ownEtcd(one)] : [])),
    zookeeper: descriptions.flatMap((one) =>
      one.system === 'zookeeper' ? [ownZooKeeper(one)] : [],
    ),
  };
}
