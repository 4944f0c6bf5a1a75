/** Builds a project of test/programs/background, and tests one of its files, such as `batch/fixed`. */
import { delimiter, join } from 'node:path';
import { vi } from 'vitest';
import { expectExit } from '../../helpers/app-harness.ts';
import { backgroundSources, buildService } from '../../programs/services/catalog.ts';

const systemPath = process.env['PATH'] ?? '';

/** Also puts the programs of the project on the PATH. */
async function fileOf(program: string) {
  const [project = '', file = ''] = program.split('/');
  const folder = await buildService(project, backgroundSources);
  vi.stubEnv('PATH', [join(folder, '.venv/bin'), systemPath].join(delimiter));
  return join(folder, `${file}.yaml`);
}

export async function run(exitCode: number, program: string, ...options: string[]) {
  return expectExit(exitCode, await fileOf(program), ...options);
}
