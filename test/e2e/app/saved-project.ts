/** A project whose setup is slow enough to be saved, with a cache folder of its own. */
import { mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { cacheFolder } from '../../../src/chaos/lab/folders.ts';
import { project } from './coupon-project.ts';
import { scratchFolder } from '../../helpers/app-harness.ts';

/** A step that counts its runs. */
export const slowStep = 'echo >> steps.log; sleep 2';

export function savedProject(files: Readonly<Record<string, string>>) {
  const { folder, run, file } = project(files);
  const cache = scratchFolder();
  mkdirSync(join(cache, 'fencepost'));
  symlinkSync(join(cacheFolder(process.env), 'servers'), join(cache, 'fencepost/servers'));
  return {
    file,
    // Under root, the servers run as another user, who cannot enter a private TMPDIR.
    run: (line: string) => run(`export XDG_CACHE_HOME=${cache} TMPDIR=${tmpdir()}; ${line}`),
    stepRuns: () => readFileSync(join(folder, 'steps.log'), 'utf8').length,
  };
}
