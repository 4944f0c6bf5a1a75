import { expect, test } from 'vitest';
import { known, unknown } from '../../../../src/base/domain/known.ts';
import { undoAbility } from '../../../../src/on-call/release/effects.ts';

test.each([
  [known('nobody'), true],
  [unknown('waiters poll'), true],
  [known({ owner: 'worker-2' }), false],
])('with the next holder %j, an undo is promised: %s', (next, can) => {
  const parts = [{ restoration: {} }, {}, { undo: { can: true }, next }, { holders: known([]) }];
  expect(undoAbility(...(parts as Parameters<typeof undoAbility>)).can).toBe(can);
});
