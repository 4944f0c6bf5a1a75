/** The restrictions of hosted Redis services. The manual's table of hosted servers cites the vendors' pages. */
import type { Restrictions } from '../../contract/systems/redis/restricted/imitation.ts';

export interface HostedService extends Restrictions {
  readonly name: string;
  /** `cluster` is one node with every slot. `sharded` is one endpoint for two servers. */
  readonly topology: 'standalone' | 'cluster' | 'sharded';
  /** The guards that the service's restrictions leave unknown. */
  readonly overrides?: readonly string[];
}

const list = (names: string): readonly string[] => names.split(', ');
const administration = list(
  'BGREWRITEAOF, BGSAVE, DEBUG, MIGRATE, PSYNC, REPLICAOF, SAVE, SHUTDOWN, SLAVEOF, SYNC',
);
const amazon = [...administration, ...list('CONFIG, ACL SETUSER, ACL LOAD, ACL SAVE, ACL DELUSER')];

/** No vendor lists its fields of INFO. These services report only a few. */
const only =
  (fields: RegExp): NonNullable<Restrictions['info']> =>
  (field, value) =>
    fields.test(field) ? value : undefined;

export const hostedServices: readonly HostedService[] = [
  { name: 'ElastiCache', topology: 'standalone', absent: amazon },
  {
    name: 'ElastiCache Serverless',
    topology: 'cluster',
    absent: [
      ...amazon,
      ...list('CLIENT ID, CLIENT INFO, CLIENT KILL, CLIENT LIST, CLIENT PAUSE, CLIENT TRACKING'),
      ...list('KEYS, LATENCY, MEMORY, MONITOR, OBJECT, PSUBSCRIBE, SLOWLOG, WAIT'),
    ],
    info: only(/_version$|_mode$|^role$|^connected_slaves$|^cluster_enabled$/),
    scriptsNeedKeys: true,
    hasOneChannelSet: true,
  },
  { name: 'MemoryDB', topology: 'cluster', absent: [...amazon, 'MODULE'] },
  {
    name: 'Memorystore',
    topology: 'standalone',
    absent: [...administration, ...list('ACL, CLIENT, CLUSTER, COMMAND, CONFIG, MONITOR, OBJECT')],
  },
  {
    name: 'Azure Cache for Redis',
    topology: 'standalone',
    absent: [...administration, ...list('ACL, CONFIG')],
  },
  {
    name: 'Redis Cloud',
    topology: 'sharded',
    absent: [...administration, ...list('ROLE, ACL SETUSER, ACL LOG')],
    trackingNeedsResp3: true,
  },
  {
    name: 'Upstash',
    topology: 'standalone',
    absent: [...administration, ...list('ROLE, OBJECT, SLOWLOG, CLIENT TRACKING, CLUSTER')],
    info: only(/^redis_(?:version|mode)$|^role$|^maxmemory|^used_memory$|^evicted_keys$|^db\d/),
    overrides: ['right-cluster', 'cluster-healthy'],
  },
];
