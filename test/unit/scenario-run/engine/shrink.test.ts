import fc from 'fast-check';
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { fewestSteps, withSteps } from '../../../../src/scenario-run/engine/shrink.ts';

test('finds exactly the steps required for a failure', async () => {
  await fc.assert(
    fc.asyncProperty(
      fc.integer({ min: 1, max: 30 }).chain((count) =>
        fc.record({
          count: fc.constant(count),
          needed: fc.uniqueArray(fc.integer({ min: 0, max: count - 1 }), { minLength: 1 }),
        }),
      ),
      async ({ count, needed }) => {
        let asked = 0;
        const kept = await fewestSteps(count, (steps) => {
          asked += 1;
          return Promise.resolve(needed.every((step) => steps.includes(step)));
        });
        expect(kept).toEqual([...needed].sort((a, b) => a - b));
        expect(asked).toBeLessThanOrEqual(count * count + 3 * count);
      },
    ),
  );
});

test('keeps one step if either of two causes the failure', async () => {
  const kept = await fewestSteps(8, (steps) =>
    Promise.resolve(steps.includes(1) || steps.includes(6)),
  );
  expect(kept).toHaveLength(1);
});

test('removes only steps from a scenario file and preserves comments', () => {
  const file = new URL('../../../../scenarios/paused-holder-resumes.yaml', import.meta.url);
  const text = readFileSync(file, 'utf8');
  const fewer = withSteps(text, [0, 4]);
  const steps = /steps:\n([^]*?)\n\n/.exec(fewer)?.[1]?.trim().split('\n');
  expect(steps?.map((line) => line.trim())).toEqual(['- A: acquire', '- B: acquire']);
  expect(fewer).toContain('# overlaps here, and may: A is frozen, not wrong');
});
