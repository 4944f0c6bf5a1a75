/**
 * Compares the table of `run core` with that of an exhaustive model, on generated jobs. GENERATED_SEEDS selects
 * them. With GENERATED_SITUATIONS=pause, the lock has one server, so that only the pause runs. A second run on the
 * same build repeats only the jobs that have no saved score, or were undecided. The folders of mismatches are kept.
 */
import pLimit from 'p-limit';
import { expect, it } from 'vitest';
import { seedsIn } from '../../programs/generated/seeds.ts';
import { compareJob, type Comparison } from '../../programs/generated/takeover/compare.ts';
import { generateJob } from '../../programs/generated/takeover/generate.ts';
import { SavedScores } from '../../programs/generated/takeover/saved-scores.ts';
import { scores, type Score } from '../../programs/generated/takeover/score.ts';
import { isFullSoak } from '../size.ts';

const seeds = seedsIn(process.env.GENERATED_SEEDS ?? (isFullSoak ? '1-300' : '1'));
const isPauseOnly = process.env.GENERATED_SITUATIONS === 'pause';
const failsFast = process.env.GENERATED_FAIL_FAST === '1';
const parallelism = Number(process.env.GENERATED_PARALLELISM ?? 2);
const perJobMs = 900_000;

it(
  'gives the table of the model for generated jobs',
  async () => {
    const saved = new SavedScores(`${isPauseOnly ? 'pause' : 'all'}${failsFast ? '-fast' : ''}`);
    const compare = async (seed: number): Promise<Comparison> => {
      const earlier = saved.find(seed);
      if (earlier !== undefined && earlier.score !== 'undecided') return earlier;
      const result = await compareJob(generateJob(seed), isPauseOnly ? 1 : 3, failsFast);
      saved.save(seed, result);
      process.stdout.write(`${result.summary}\n`);
      return result;
    };
    const results = await pLimit(parallelism).map(seeds, compare);

    const scored = (score: Score): readonly string[] =>
      results.filter((one) => one.score === score).map(({ summary }) => summary);
    const faulty = results.filter(({ isFaulty }) => isFaulty);
    const counts = scores.map((score) => `${score}: ${scored(score).length}`);
    process.stdout.write(
      `${results.length} jobs, ${faulty.length} faulty. ${counts.join(', ')}. Scores: ${saved.folder}\n`,
    );
    expect.soft(scored('false pass')).toEqual([]);
    expect.soft(scored('false violation')).toEqual([]);
    // A busy machine can cause these, but they are no agreement.
    expect.soft(scored('undecided')).toEqual([]);
  },
  seeds.length * perJobMs,
);
