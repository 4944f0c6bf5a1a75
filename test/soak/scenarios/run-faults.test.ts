/**
 * Runs one bundled scenario for each fault category through the built CLI. Fault contracts are in
 * test/contract/scenario-run/faults. The remaining scenarios run in test/soak.
 */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { fencepost } from '../../helpers/fencepost.ts';
import { describeFaultScenarios, scenarioFile } from '../../helpers/shipped-scenarios.ts';

describeFaultScenarios([
  ['renewals-starve', 'redis', /A STARVE +none for 200 ms, state [RS]/],
  ['replies-cut', 'zookeeper', /A CUT .*to-worker: 0 bytes forwarded, [1-9]\d* dropped/],
  ['request-lost', 'etcd', /A releases +outcome unknown/],
  ['writes-paused', 'redis', /A PAUSE-WRITES .*answered after 3\d{3} ms/],
  ['lease-revoked', 'etcd', /A REVOKE-LEASE +lease [0-9a-f]+: TTL \d+ ms before, none after/],
  ['session-expired', 'zookeeper', /A EXPIRE-SESSION +session 0x[0-9a-f]+ is expired/],
  ['restarted-empty', 'redis', /A RESTART-EMPTY +run id is new/],
  ['quorum-lost', 'zookeeper', /A LOSE-QUORUM .*reports no leader for 1000ms/],
]);

test('an unsupported fault is rejected with a reason before the run', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-faults-'));
  const file = scenarioFile('lease-revoked');
  const env = { XDG_STATE_HOME: join(folder, 'state') };
  const text = readFileSync(file, 'utf8').replace('protocol: etcd-lease', 'protocol: fenced');
  const other = join(folder, 'other.yaml');
  writeFileSync(other, text);
  const ran = await fencepost(['run', other, '--lab', '--matrix', 'redis', '--out', folder], env);
  expect(ran.stderr).toMatch(/line \d+, revoke-lease: only etcd has leases/);
  expect(ran.code).toBe(2);
  const live = ['run', file, '--target', 'etcd://127.0.0.1:1', '--dry-run'];
  const refused = await fencepost(live, env);
  expect(refused.stderr).toMatch(
    /revoke-lease: this fault affects live servers: use a context marked/,
  );
  expect(refused.code).toBe(2);
  rmSync(folder, { recursive: true });
});
