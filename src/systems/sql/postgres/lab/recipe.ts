import type { LabRecipe } from '../../../../chaos/lab/recipe.ts';
import { mirrorsPostgres, planPostgres } from './plan.ts';
import { postgresProgram } from './program.ts';
import { userNamePrograms } from './user-name.ts';

export const recipe: LabRecipe = {
  id: 'postgres',
  programs: [postgresProgram, ...userNamePrograms()],
  optional: true,
  topologies: { postgres: { members: [1], plan: planPostgres } },
  compose: async () => (await import('./compose.ts')).composeSupport,
  reservedOptions:
    /^(port|listen.addresses|unix.socket.directories|data.directory|config.file|cluster.name)$/i,
  // A test reads the log to find the rows that a trial has changed.
  testOptions: ['wal_keep_size=64MB'],
  tls: { unsupported: 'remove --tls' },
  copiesPrograms: mirrorsPostgres,
};
