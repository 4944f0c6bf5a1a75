import type { LabRecipe } from '../../../chaos/lab/recipe.ts';
import { planEtcd } from './plan.ts';
import { etcdProgram } from './program.ts';

export const recipe: LabRecipe = {
  id: 'etcd',
  programs: [etcdProgram],
  topologies: { etcd: { members: [1, 3], plan: planEtcd } },
  compose: async () => (await import('./compose.ts')).composeSupport,
  reservedOptions: /^(name|data-dir|config-file|listen-.*-urls|advertise-client-urls|initial-.*)$/,
  tls: {
    unsupported: 'for etcd, specify certificates with --option cert-file=… --option key-file=…',
  },
};
