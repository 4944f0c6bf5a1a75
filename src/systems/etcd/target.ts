/** The URL scheme of etcd. */
import { accountOptions, tuningOptions } from '../../base/domain/client-options.ts';
import type { UrlScheme } from '../../base/domain/target.ts';

export const etcdScheme: UrlScheme = {
  kind: 'etcd',
  name: 'etcd',
  tlsName: 'etcds',
  aliases: ['etcd3', 'etcd+http', 'etcd3+http'],
  tlsAliases: ['etcd+https', 'etcd3+https'],
  defaultPort: 2379,
  options: [],
  clientOptions: [...accountOptions, tuningOptions],
  addressVariables: ['ETCDCTL_ENDPOINTS', 'ETCD_ENDPOINTS', 'ETCD_URL'],
  passwordVariable: 'ETCDCTL_PASSWORD',
  inPrograms: {
    role: 'lock-service',
    lockRank: 1,
    usualVariable: 'ETCD_ENDPOINTS',
    settings: ['user', 'password'],
  },
};
