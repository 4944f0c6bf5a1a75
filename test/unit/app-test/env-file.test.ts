/** The `env_file` that detection writes must also work in a fresh checkout. */
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { envFileEntry } from '../../../src/app-test/detect/env-file.ts';
import { readProject } from '../../../src/app-test/detect/project.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';

it.each<[string[], string, unknown]>([
  [['.env'], '', '.env'],
  [['.env'], '.env', { path: '.env', required: false }],
  [['.env', '.env.example'], '.env', { path: '.env', fallback: '.env.example' }],
  [['.env.example'], '.env', '.env.example'],
])('with %j, and "%s" ignored, env_file has %j', (names, ignored, entry) => {
  const folder = scratchFolder();
  execFileSync('git', ['init', '--quiet'], { cwd: folder });
  writeFileSync(join(folder, '.gitignore'), ignored);
  for (const name of names) writeFileSync(join(folder, name), 'A=1');
  expect(envFileEntry(readProject(folder, {}), folder, String)).toEqual(entry);
});
