import type { LockSystem } from '../../system.ts';

const dependencyOnly = { unsupported: 'it is supported only as a dependency in `fencepost test`' };

export const postgres: LockSystem = {
  id: 'postgres',
  title: 'PostgreSQL',
  schemes: [],
  backend: dependencyOnly,
};
