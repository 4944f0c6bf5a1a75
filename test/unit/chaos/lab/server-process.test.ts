import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { spawnServer } from '../../../../src/chaos/lab/server-process.ts';
import { scratchFolder } from '../../../helpers/app-harness.ts';

test.each([
  ["the user's", {}, '/opt/redis/lib'],
  ['that of its unpacked packages', { LD_LIBRARY_PATH: '/unpacked/lib' }, '/unpacked/lib'],
])('a server gets %s library path, and no secret', async (_, env, expected) => {
  const dataDir = scratchFolder();
  const logFile = join(dataDir, 'server.log');
  const args = ['-c', 'printf %s "$LD_LIBRARY_PATH$TOKEN"'];
  const server = { name: 'server', port: 0, otherPorts: {}, file: '/bin/sh', files: {} };
  const plan = { ...server, dataDir, logFile, args, env, isReady: () => Promise.resolve(true) };
  await once(
    spawnServer(plan, args, { LD_LIBRARY_PATH: '/opt/redis/lib', TOKEN: 'secret' }),
    'exit',
  );
  expect(readFileSync(logFile, 'utf8')).toBe(expected);
});
