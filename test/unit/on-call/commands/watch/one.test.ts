import { expect, test } from 'vitest';
import { sameTarget } from '../../../../../src/on-call/commands/watch/one.ts';
import type { ViewPlace } from '../../../../../src/on-call/commands/watch/view.ts';

test('show and release use the lock patterns of the watch', () => {
  const place = { options: { context: ['a', 'b'], pattern: ['job:*'] } } as unknown as ViewPlace;
  expect(sameTarget(1, place)).toMatchObject({ context: ['b'], pattern: ['job:*'] });
});
