import type { LabRecipe } from '../../../chaos/lab/recipe.ts';
import { javaProgram } from './java.ts';
import { planZooKeeper } from './plan.ts';
import { zooKeeperJars } from './program.ts';

export const recipe: LabRecipe = {
  id: 'zookeeper',
  programs: [zooKeeperJars, javaProgram],
  topologies: { zookeeper: { members: [1, 3], plan: planZooKeeper } },
  compose: async () => (await import('./compose.ts')).composeSupport,
  reservedOptions:
    /^(dataDir|clientPort|clientPortAddress|admin\.server(Address|Port)|server\.\d+)$/,
  optionValues: { '4lw': ['on', 'off'] },
  // By default the lab grants at most 10 s, which would shorten the lease under test.
  testOptions: ['maxSessionTimeout=120000'],
  tls: true,
};
