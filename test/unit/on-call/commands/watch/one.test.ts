import { expect, test } from 'vitest';
import { sameTarget } from '../../../../../src/on-call/commands/watch/one.ts';
import type { ViewPlace } from '../../../../../src/on-call/commands/watch/view.ts';
import { partial } from '../../../../helpers/partial.ts';

test('show and release use the lock patterns of the watch', () => {
  const place = partial<ViewPlace>({ options: { context: ['a', 'b'], pattern: ['job:*'] } });
  expect(sameTarget(1, place)).toMatchObject({ context: ['b'], pattern: ['job:*'] });
});
