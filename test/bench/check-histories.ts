/**
 * Benchmarks `check` against JSON.parse of the same lines, and against a history a tenth the size
 * to show scaling. "parse" is the time spent before checking starts.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { compare, type Bench, type BenchOptions, type Build, type Row } from './bench.ts';
import { fencepost, floor, measure } from './child.ts';
import { writeBenchHistory } from './write-history.ts';

export const checkHistories: Bench = {
  name: 'check',
  about: 'check of a history, beside JSON.parse of each line and a history of a tenth',
  async run(options) {
    const folder = mkdtempSync(join(tmpdir(), 'fencepost-bench-'));
    try {
      return await measureIn(folder, options);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
};

async function measureIn(folder: string, options: BenchOptions): Promise<readonly Row[]> {
  const { operations } = options.sizes;
  const full = join(folder, 'full.jsonl');
  const tenth = join(folder, 'tenth.jsonl');
  options.tell(`check: writing ${operations} operations`);
  await writeBenchHistory(tenth, operations / 10);
  await writeBenchHistory(full, operations);
  const check = (file: string) => (build: Build) => measure(fencepost(build, ['check', file]));
  const beside = await compare(
    `check, ${operations} operations`,
    { name: 'JSON.parse', measure: () => measure(floor('json-lines', [full])) },
    [
      { name: 'parse', ignoresBuild: true, measure: () => measure(floor('parse-history', [full])) },
      { name: 'parse and judge', goal: { ratio: 3, peakMib: 1024 }, measure: check(full) },
    ],
    options,
  );
  const growth = await compare(
    'check, growth',
    { name: `${operations / 10} operations`, measure: check(tenth) },
    [{ name: `${operations} operations`, goal: { ratio: 12 }, measure: check(full) }],
    options,
  );
  return [...beside, ...growth];
}
