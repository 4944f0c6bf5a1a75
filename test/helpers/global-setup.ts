/** Runs once before all tests: checks for the build and prepares the environment that they inherit. */
import { existsSync } from 'node:fs';
import { requireNetworkSupport } from '../../src/chaos/network/tools.ts';

export default async function setup(): Promise<void> {
  const built = new URL('../../dist/main/main.js', import.meta.url);
  if (!existsSync(built)) throw new Error('dist/ is missing: run `npm run build` (npm test does)');
  if (process.env.SOAK_SERVERS) await (await import('./soak-servers.ts')).selectSoakServers();

  // `npm test` needs only Node.js. The tests of the private network itself are in `test:full`.
  await requireNetworkSupport(process.env).catch((error: unknown) => {
    process.stderr.write(`${String(error)}\nThe tests run their programs with --no-isolation.\n`);
    process.env.FENCEPOST_NO_ISOLATION = '1';
  });

  // Many programs have a lease of 30 s, and each of their tests would wait for it.
  process.env.FENCEPOST_MAX_RENEWAL_LEASE = '10s';

  // Node parses these certificates at every start, and the tests start thousands of processes.
  // Only the installation tests use the network; they restore the variable.
  if (process.env.NODE_EXTRA_CA_CERTS !== undefined) {
    process.env.SAVED_EXTRA_CA_CERTS = process.env.NODE_EXTRA_CA_CERTS;
    delete process.env.NODE_EXTRA_CA_CERTS;
  }
}
