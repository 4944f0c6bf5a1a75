/** With `SOAK_SERVERS='postgresql=18 mysql-server=8.4'`, the labs of a soak test run those conda-forge packages. */
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { programVariable } from '../../src/chaos/lab/programs.ts';
import { condaForgeBinary } from './conda-forge-binary.ts';

const programs: Readonly<Record<string, readonly [program: string, executable: string]>> = {
  postgresql: ['postgres', 'postgres'],
  'mysql-server': ['mysql', 'mysqld'],
};

export async function selectSoakServers(): Promise<void> {
  for (const spec of process.env.SOAK_SERVERS?.match(/\S+/g) ?? []) {
    const known = programs[spec.replace(/=.*/, '')];
    if (known === undefined)
      throw new Error(`SOAK_SERVERS takes ${Object.keys(programs).join(' and ')}, not ${spec}.`);
    // Under root, PostgreSQL runs as nobody, who cannot read the usual cache.
    const cache = known[0] === 'postgres' ? join(tmpdir(), 'soak-servers') : undefined;
    process.env[programVariable(known[0])] = await condaForgeBinary(spec, known[1], cache);
  }
}
