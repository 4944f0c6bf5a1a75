/** The trials that the scheduler chooses for generated jobs, against every ordering of their model. */
import { expect, it } from 'vitest';
import { seedsIn } from '../../programs/generated/seeds.ts';
import { generateJob } from '../../programs/generated/takeover/generate.ts';
import { Model, situations, type Outcome } from '../../programs/generated/takeover/model.ts';
import { replayScheduler } from '../../programs/generated/takeover/replay.ts';

function violatedIn(outcomes: readonly Outcome[] = []): readonly string[] {
  return [...new Set(outcomes.flatMap(({ violated }) => violated))].sort();
}

it.each(seedsIn(process.env.GENERATED_SEEDS ?? '1-40,45,188'))(
  'reaches every violation of seed %i in each situation',
  async (seed) => {
    const model = new Model(generateJob(seed));
    const chosen = await replayScheduler(model);
    expect(situations.map((one) => violatedIn(chosen.get(one)))).toEqual(
      situations.map((one) => violatedIn(model.everyOutcome(one))),
    );
  },
);
