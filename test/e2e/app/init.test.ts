import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { fencepost } from '../../helpers/fencepost.ts';
import { scratchFolder, startTest } from '../../helpers/app-harness.ts';

it('writes a valid starter file, and does not overwrite it', async () => {
  const file = join(scratchFolder(), 'app.yaml');
  const command = ['python3', 'close orders.py', '--out', 'a: "b"', 'no'];
  const init = () => fencepost(['test', 'init', '--file', file, '--', ...command]);
  expect((await init()).code).toBe(0);
  const text = readFileSync(file, 'utf8');
  expect(parse(text)).toMatchObject({ name: 'close-orders', app: { command } });
  expect((await startTest(file, '--dry-run').ended).code).toBe(0);
  expect((await init()).code).toBe(2);

  writeFileSync(file, text.replace('mode: job', 'mode: jbo'));
  const { ended, out } = startTest(file);
  expect(await ended).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('app.yaml:7:9') as string,
  });
  expect(existsSync(out)).toBe(false);
});

it('checks a file without --lab, and names the command for a file or folder of another kind', async () => {
  const folder = scratchFolder();
  const file = join(folder, 'app.yaml');
  writeFileSync(file, 'version: 1\nname: a\napp: { command: ./job }\nlock: { system: redis }\n');
  writeFileSync(join(folder, 'run.json'), '{}');
  const [dryRun, run, check] = await Promise.all([
    fencepost(['test', file, '--dry-run']),
    fencepost(['run', file, '--lab']),
    fencepost(['check', folder]),
  ]);
  expect([dryRun.code, run.code, check.code]).toEqual([0, 2, 2]);
  expect(run.stderr).toContain('fencepost test');
  expect(check.stderr).toContain('fencepost report');
});
