/** etcd in scenarios and in application tests. */
import { displayEndpoint } from '../../base/domain/target.ts';
import { shellQuote } from '../../base/platform/terminal/escape.ts';
import type { ScenarioSupport } from '../../chaos/services/scenario-support.ts';
import type { AppSupport } from '../../chaos/services/services.ts';

export const chaos: ScenarioSupport = {
  protocols: [
    {
      id: 'etcd-lease',
      kinds: ['etcd'],
      fenced: true,
      load: async () => (await import('./protocols/lease.ts')).etcdLease,
    },
    {
      id: 'etcd-single-key',
      kinds: ['etcd'],
      fenced: false,
      load: async () => (await import('./protocols/single-key.ts')).etcdSingleKey,
    },
  ],
  faults: async () => [(await import('./faults/revoke-lease.ts')).revokeLease],
  members: {
    role: async (...args) => (await import('./protocols/members.ts')).etcdRole(...args),
    moveLeader: async (...args) => (await import('./protocols/members.ts')).moveEtcdLeader(...args),
  },
  cluster: async () => (await import('./faults/cluster-access.ts')).etcdCluster,
  openKeys: (target) => app.openLock(target),
  permissionCommand(key, value, { target: { endpoints, tls } }) {
    const urls = endpoints.map((one) => `${tls ? 'https' : 'http'}://${displayEndpoint(one)}`);
    return `etcdctl --endpoints ${shellQuote(urls.join(','))} put ${key} ${value}`;
  },
  recordsReleases: true,
};

export const app: AppSupport = {
  openLock: async (target, _, origin) =>
    (await import('./app/app-service.ts')).openEtcd(target, origin),
};
