import { mkdtempSync, readdirSync, rmSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test, vi } from 'vitest';
import { projectDigests } from '../../../src/chaos/store/project-digests.ts';

test('the cache hides no change that keeps the size and the time, and may be damaged', () => {
  const root = mkdtempSync(join(tmpdir(), 'fencepost-digests-'));
  const later = Date.now() + 3_600_000;
  const clock = vi.spyOn(Date, 'now').mockReturnValue(later);
  vi.stubEnv('XDG_CACHE_HOME', join(root, 'cache'));
  onTestFinished(() => {
    clock.mockRestore();
    vi.unstubAllEnvs();
    rmSync(root, { recursive: true });
  });
  const write = (name: string, text: string) => {
    writeFileSync(join(root, name), text);
    utimesSync(join(root, name), 1, 1);
  };
  const digests = () => projectDigests(root, { named: [], include: [] })?.files;
  for (let at = 0; at < 500; at += 1) write(`${at}.js`, 'old');
  const first = digests();
  const folder = join(root, 'cache/fencepost/digests');
  const [name = ''] = readdirSync(folder);
  expect(digests()).toEqual(first);
  writeFileSync(join(folder, name), '{"broken');
  expect(digests()).toEqual(first);
  write('0.js', 'new');
  expect(digests()).not.toEqual(first);
});
