import { expect, test } from 'vitest';
import { compareWithWorlds } from './lost-replies.ts';

test('what is violated whatever became of lost replies is violated, and what depends on them is inconclusive', () => {
  const seen = compareWithWorlds(150);
  expect(Math.min(seen.always, seen.depends)).toBeGreaterThan(50);
});
