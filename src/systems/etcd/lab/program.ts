import type { Environment } from '../../../base/domain/env.ts';
import { findProgram, queryVersion, type LabProgram } from '../../../chaos/lab/programs.ts';
import type { ServerProgram } from '../../../chaos/lab/recipe.ts';

export const etcdProgram: ServerProgram = {
  name: 'etcd',
  debianPackages: { needed: ['etcd-server'], wanted: ['etcd-client'], dependencies: true },
  minVersion: '3.4',
  homebrewName: 'etcd',
  conda: { name: 'etcd', file: 'etcd' },
  location: 'etcd on PATH',
  find: findEtcd,
  version: (program) => queryVersion(program, ['--version'], /Version: (\S+)/),
  // Some releases link etcd statically, and ldd fails on such a file.
  linkedFiles: () => ({ files: [] }),
};

export function findEtcd(env: Environment): LabProgram | undefined {
  return findProgram(env, 'etcd', 'etcd');
}
