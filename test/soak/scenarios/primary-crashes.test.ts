/** Crashes and restarts the primary of a user-managed Sentinel deployment three times. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, test } from 'vitest';
import { fencepost } from '../../helpers/fencepost.ts';
import { ownSentinel, upOf, useOwnServers, writeContext } from '../../helpers/own-servers.ts';
import { queryRedis } from '../../../src/systems/redis/lab/query.ts';

const own = useOwnServers(ownSentinel);
const scenario = fileURLToPath(new URL('../../../scenarios/primary-crashes.yaml', import.meta.url));

test('primary-crashes passes on user-managed servers and leaves them all running', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-live-'));
  const until = new Date(Date.now() + 3_600_000).toISOString();
  for (const { port } of own().servers.filter(({ commanded }) => commanded)) {
    // Only the primary accepts this write.
    await queryRedis(port, [['SET', 'fencepost-chaos-until', until, 'EX', '3600']]);
  }
  const env = {
    XDG_STATE_HOME: join(folder, 'state'),
    FENCEPOST_CONFIG: writeContext(own(), 'chaos: allowed'),
  };
  const allowed = ['--context', 'staging', '--allow', 'crash-primary', '--out', folder];
  const ran = await fencepost(['run', scenario, ...allowed], env);
  rmSync(folder, { recursive: true });
  expect(ran.code, ran.stdout + ran.stderr).toBe(0);
  expect((await upOf(own())).every((up) => up)).toBe(true);
});
