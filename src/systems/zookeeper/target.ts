/** The URL scheme of ZooKeeper. The path is a chroot. */
import { accountOptions, tuningOptions } from '../../domain/client-options.ts';
import { isPort } from '../../domain/parse-target.ts';
import type { Target, UrlScheme } from '../../domain/target.ts';

export const zooKeeperScheme: UrlScheme = {
  aliases: ['zookeeper'],
  clientOptions: [...accountOptions, tuningOptions],
  addressVariables: ['ZOOKEEPER_CONNECT', 'ZOOKEEPER_HOSTS', 'ZOOKEEPER_URL', 'ZK_HOSTS'],
  kind: 'zookeeper',
  name: 'zk',
  defaultPort: 2181,
  options: ['admin'],
  validate: ({ options }) =>
    options['admin']?.split(',').every(isPort) === false
      ? { problem: 'has an invalid port in admin=', hint: 'ports go from 1 to 65535' }
      : undefined,
};

/** The AdminServer ports: one for all members, or one per member. Empty if the URL names none. */
export function adminPorts({ options }: Target): readonly number[] {
  return options['admin']?.split(',').map(Number) ?? [];
}
