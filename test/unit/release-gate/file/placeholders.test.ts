import { expect, test } from 'vitest';
import { tolerateShape } from '../../../../src/app-test/file/tolerate.ts';
import { waiverFlaw } from '../../../../src/release-gate/model/signed-text.ts';

test.each([
  ['WHY', false],
  ['TODO: ask', false],
  ['<reason>', false],
  ['...', false],
  ['Why not: it only repeats a render.', true],
  ['Owner of OPS-88 agrees.', true],
])('is "%s" a reason? %s', (reason, isReason) => {
  const flaw = waiverFlaw({ owner: 'Payments', reason, expires: '2099-01-01' }, 0);
  const { success } = tolerateShape.safeParse([{ invariant: 'sum', fault: 'pause', reason }]);
  expect([flaw === undefined, success]).toEqual([isReason, isReason]);
});
