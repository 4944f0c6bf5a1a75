import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { clockPreloads } from '../../../../src/systems/redis/lab/program.ts';

/** A program that reports this version, and names this library as an executable does. */
function preloadsFor(version: string, library: string) {
  const folder = mkdtempSync(join(tmpdir(), 'fencepost-redis-'));
  onTestFinished(() => {
    rmSync(folder, { recursive: true });
  });
  const file = join(folder, 'redis-server');
  writeFileSync(file, `#!/bin/sh\n# ${library}\necho Redis server v=${version}\n`, { mode: 0o755 });
  return clockPreloads({ FENCEPOST_LAB_REDIS: file });
}

it('replaces the shared jemalloc of an older Redis, and leaves a built-in one', async () => {
  expect(await preloadsFor('7.0.15', 'libjemalloc.so.2')).toEqual(['libc.so.6']);
  expect(await preloadsFor('8.0.2', 'libc.so.6')).toEqual([]);
});

it('refuses to move the clock of a Redis that would hang', async () => {
  await expect(preloadsFor('8.0.2', 'libjemalloc.so.2')).rejects.toMatchObject({
    code: 'lab-clock-unsupported',
    hint: expect.stringContaining('FENCEPOST_LAB_REDIS') as unknown,
  });
});
