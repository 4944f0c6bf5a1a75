/** Benchmarks a test in private networks against the same test without them. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { compare, type Bench, type Build } from './bench.ts';
import { fencepost, measure } from './child.ts';

const file = fileURLToPath(new URL('../../../test/programs/apps/ledger.yaml', import.meta.url));

export const appIsolation: Bench = {
  name: 'app-isolation',
  about: 'test --fault overlap of a correct five-point job, beside --no-isolation',
  async run(options) {
    const out = mkdtempSync(join(tmpdir(), 'fencepost-bench-'));
    const args = ['test', file, '--lab', '--fault', 'overlap', '--out', out];
    const measureWith = (flags: readonly string[]) => (build: Build) =>
      measure(fencepost(build, [...args, ...flags]));
    try {
      return await compare(
        'app-isolation',
        { name: '--no-isolation', measure: () => measureWith(['--no-isolation'])(options.build) },
        [{ name: 'test --lab', goal: { ratio: 1.05 }, measure: measureWith([]) }],
        options,
      );
    } finally {
      rmSync(out, { recursive: true, force: true });
    }
  },
};
