/** Every test file runs in `.ci/run` or in `npm run release-check`. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { globSync } from 'tinyglobby';
import { expect, test } from 'vitest';
import type { TestProjectInlineConfiguration } from 'vitest/config';
import config from '../vitest.config.ts';

const root = fileURLToPath(new URL('../..', import.meta.url));
const read = (file: string) => readFileSync(join(root, file), 'utf8');
const { scripts } = JSON.parse(read('package.json')) as { scripts: Record<string, string> };
const projects = config.test?.projects as TestProjectInlineConfiguration[];

function filesOfProject(name: string) {
  const { include = [], exclude = [] } =
    projects.find((one) => one.test?.name === name)?.test ?? {};
  return globSync(include, { cwd: root, ignore: [...exclude, '**/node_modules'] });
}

/** A command with arguments runs only a part of its suite, so it counts for no file. */
function filesOfCommand(command: string) {
  const name = /^npm (?:run )?(\S+)$/.exec(command)?.[1] ?? '';
  const selection = /(?: --project \S+)+$/.exec(scripts[name] ?? '')?.[0] ?? '';
  return selection.split(' --project ').slice(1).flatMap(filesOfProject);
}

test('every test file is in a gate', () => {
  const releaseJobs = execFileSync(process.execPath, ['scripts/release-check.js', '--list'], {
    cwd: root,
    encoding: 'utf8',
  }).split('\n');
  expect(releaseJobs).toContain('.ci/run');
  const commands = [...read('.ci/run').split('\n'), ...releaseJobs];
  const inGate = new Set([
    ...commands.flatMap(filesOfCommand),
    ...filesOfProject('soak').filter((file) => releaseJobs.includes(file)),
  ]);

  const files = globSync('{bin,scripts,src,test}/**/*.{test,spec}.{js,cjs,mjs,ts,cts,mts}', {
    cwd: root,
    ignore: ['**/node_modules'],
  });
  expect(files).toContain('test/unit/gates.test.ts');
  expect(files.filter((file) => !inGate.has(file))).toEqual([]);
});
