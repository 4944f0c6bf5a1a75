import { expect, test } from 'vitest';
import { compareWithWorlds } from './lost-replies.ts';

test('reports violated if every outcome of lost replies violates, and inconclusive if only some do', () => {
  const seen = compareWithWorlds(150);
  expect(Math.min(seen.always, seen.depends)).toBeGreaterThan(50);
});
