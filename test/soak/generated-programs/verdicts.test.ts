/**
 * Compares `test` with the truth on generated programs. GENERATED_SEEDS selects them, as in `1-200`
 * or `7,31`. Every other seed has suggestive names, unless GENERATED_NAMES is `plain`, `suggestive`
 * or `plain,suggestive`. The folders of mismatches are kept.
 */
import { availableParallelism } from 'node:os';
import pLimit from 'p-limit';
import { expect, it } from 'vitest';
import { useComparer, type Score } from '../../programs/generated/compare.ts';
import type { Naming } from '../../programs/generated/names.ts';
import { seedsIn } from '../../programs/generated/seeds.ts';
import { isFullSoak } from '../size.ts';

const usualSeeds = `${isFullSoak ? '1-20,10001-10020' : '1,3,4,10001-10005'},10053,10092`;
const seeds = seedsIn(process.env.GENERATED_SEEDS ?? usualSeeds);
const namings = process.env.GENERATED_NAMES?.split(',') as Naming[] | undefined;
const cases = seeds.flatMap((seed) =>
  (namings ?? ([seed % 2 === 0 ? 'suggestive' : 'plain'] as const)).map((naming) => ({
    seed,
    naming,
  })),
);
const perProgramMs = 60_000;

const { compare } = useComparer();

it(
  'gives the true verdict on generated programs',
  async () => {
    const results = await pLimit(availableParallelism()).map(cases, async ({ seed, naming }) => {
      const result = await compare(seed, naming);
      process.stdout.write(`${result.summary}\n`);
      return result;
    });
    const scored = (score: Score) =>
      results.filter((one) => one.score === score).map((one) => one.summary);
    const faulty = results.filter(({ truth }) => truth.bug !== undefined);
    const scores = [...new Set(results.map(({ score }) => score))].map(
      (score) => `${score}: ${scored(score).length}`,
    );
    process.stdout.write(
      `${results.length} programs, ${faulty.length} faulty. ${scores.join(', ')}\n`,
    );
    expect.soft(scored('false violation')).toEqual([]);
    expect.soft(scored('false pass')).toEqual([]);
    // A test that decides nothing is never wrong.
    expect(scored('inconclusive').length).toBeLessThanOrEqual(results.length / 10);
  },
  (cases.length + 1) * perProgramMs,
);
