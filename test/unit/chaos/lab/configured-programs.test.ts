import { mkdirSync, mkdtempSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { programVariable } from '../../../../src/chaos/lab/programs.ts';
import { labRecipes } from '../../../../src/systems/registry.ts';

const programs = (await labRecipes()).flatMap((recipe) => recipe.programs);

test.each(programs)('$name is taken from its variable, with no fallback', (program) => {
  const home = realpathSync(mkdtempSync(join(tmpdir(), 'fencepost-binary-')));
  onTestFinished(() => {
    rmSync(home, { recursive: true });
  });
  for (const folder of ['bin', 'lib']) mkdirSync(join(home, folder));
  writeFileSync(join(home, 'bin/server'), '', { mode: 0o755 });
  writeFileSync(join(home, 'lib/zookeeper-3.9.0.jar'), '');
  const find = (path: string) =>
    program.find({ ...process.env, [programVariable(program.name)]: join(home, path) });
  expect(find('bin/server')?.file).toContain(home);
  for (const path of ['absent', 'bin', 'lib/zookeeper-3.9.0.jar']) {
    expect(() => find(path)).toThrow(expect.objectContaining({ code: 'bad-lab-binary' }));
  }
});
