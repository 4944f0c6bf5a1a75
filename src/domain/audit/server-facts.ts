/** What an audit reads of a lock service, by the kind of service: one shape for each. */
import type { EtcdFacts } from '../../systems/etcd/audit/facts.ts';
import type { RedisFacts } from '../../systems/redis/audit/facts.ts';
import type { RedisGroupFacts } from '../../systems/redis/audit/group-facts.ts';
import type { ZooKeeperFacts } from '../../systems/zookeeper/audit/facts.ts';

/** Services that are asked as one. */
export type SingleFacts = RedisFacts | EtcdFacts | ZooKeeperFacts;
export type ServerFacts = SingleFacts | RedisGroupFacts;
export type ServerKind = ServerFacts['kind'];
export type FactsOf<K extends ServerKind> = Extract<ServerFacts, { readonly kind: K }>;
