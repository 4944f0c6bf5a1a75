/** A sample of test/soak/generated-programs/core.test.ts. The lock has one server, because each failover costs a second. */
import { expect, it } from 'vitest';
import { compareJob } from '../../programs/generated/takeover/compare.ts';
import { generateJob } from '../../programs/generated/takeover/generate.ts';

it.each([
  [18, 'needs B between its read and its write', true],
  [31, 'is correct with its second run', false],
])('gives the table of the model for seed %i, which %s', async (seed, _, isFaulty) => {
  const result = await compareJob(generateJob(seed), 1);
  expect(result, result.summary).toMatchObject({ score: 'agreed', isFaulty });
});
