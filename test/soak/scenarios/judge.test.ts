/** Compares the history checker with an exhaustive search on many histories. */
import { expect, test } from 'vitest';
import { compareWithSearch } from '../../unit/scenario-run/invariants/lock-histories.ts';
import { compareWithWorlds } from '../../unit/scenario-run/invariants/lost-replies.ts';
import { compareShared } from '../../unit/scenario-run/invariants/shared-search.ts';

test('the checker and an exhaustive search agree on 20,000 random histories', () => {
  const seen = compareWithSearch(20_000);
  process.stdout.write(
    `${seen.explainable} histories explainable, ${seen.not} not; no disagreement\n`,
  );
  expect(Math.min(seen.explainable, seen.not)).toBeGreaterThan(2000);
});

test.each([undefined, 1, 2])(
  'the checker and an exhaustive search agree on shared locks (limit %s)',
  (limit) => {
    const seen = compareShared(limit, 20_000);
    process.stdout.write(`${seen.sound} histories explainable, ${seen.not} not; no disagreement\n`);
    expect(Math.min(seen.sound, seen.not)).toBeGreaterThan(500);
  },
);

test('verdicts are consistent with every outcome of lost replies in 3,000 random histories', () => {
  const seen = compareWithWorlds(3000);
  process.stdout.write(
    `${seen.always} violations whatever happened, ${seen.depends} that depend on it\n`,
  );
  expect(Math.min(seen.always, seen.depends)).toBeGreaterThan(1000);
});
