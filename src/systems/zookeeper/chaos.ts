/** ZooKeeper in scenarios and in application tests. */
import type { ScenarioSupport } from '../../scenario-run/faults/catalog.ts';
import type { AppSupport } from '../../app-test/servers/services.ts';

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
    role: async (...args) => (await import('./faults/member-role.ts')).memberRole(...args),
  },
  permissionCommand: (key, value) => `zkCli.sh create /${key} ${value}`,
  renewsInBackground: true,
};

export const app: AppSupport = {
  openLock: async (target) => (await import('./app/app-service.ts')).openZooKeeper(target),
};
