/** ZooKeeper in scenarios and in application tests. */
import { displayEndpoint } from '../../base/domain/target.ts';
import type { ScenarioSupport } from '../../chaos/services/scenario-support.ts';
import type { AppSupport } from '../../chaos/services/services.ts';
import { serverPath } from './target.ts';
import { shellQuote } from '../../base/platform/terminal/escape.ts';

export const chaos: ScenarioSupport = {
  protocols: [
    {
      id: 'zookeeper-sequential',
      kinds: ['zookeeper'],
      fenced: true,
      load: async () => (await import('./protocols/sequential.ts')).zooKeeperSequential,
    },
    {
      id: 'zookeeper-plain-ephemeral',
      kinds: ['zookeeper'],
      fenced: false,
      load: async () => (await import('./protocols/plain-ephemeral.ts')).zooKeeperPlainEphemeral,
    },
  ],
  faults: async () => [(await import('./faults/expire-session.ts')).expireSession],
  members: {
    role: async (...args) => (await import('./faults/membership.ts')).memberRole(...args),
  },
  cluster: async () => (await import('./faults/cluster-access.ts')).zooKeeperCluster,
  openKeys: (target) => app.openLock(target),
  permissionCommand: (key, value, { target, exists }) =>
    `zkCli.sh -server ${shellQuote(target.endpoints.map(displayEndpoint).join(','))} ${exists ? 'set' : 'create'} ${shellQuote(serverPath(target, key))} ${value}`,
  renewsInBackground: true,
};

export const app: AppSupport = {
  openLock: async (target) => (await import('./app/app-service.ts')).openZooKeeper(target),
};
