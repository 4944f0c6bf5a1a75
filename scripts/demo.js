/** `npm run demo`: finds the bug in a wallet service, and then passes its fixed version. */
import { spawnSync } from 'node:child_process';

const expectedExitCodes = { faulty: 1, fixed: 0 };

for (const [version, expected] of Object.entries(expectedExitCodes)) {
  const args = ['test', `scenarios/apps/wallet-service/${version}.yaml`, '--lab'];
  process.stdout.write(`\n$ fencepost ${args.join(' ')}\n`);
  const { status } = spawnSync(process.execPath, ['bin/fencepost.js', ...args], {
    stdio: 'inherit',
  });
  if (status !== expected) {
    process.stderr.write(`The ${version} service should exit ${expected}, not ${status}.\n`);
    process.exit(1);
  }
}
