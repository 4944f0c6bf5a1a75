import { expect, test } from 'vitest';
import { effectOn, type OwnedEntry } from '../../../src/app-test/lock/attribution.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';

test.each([
  ['create', [], undefined],
  ['delete', ['/locks/pay/lock-1'], undefined],
  ['delete', ['/locks/pay/lock-0'], 'release'],
])("if A's node vanishes during B's %s of %j, the effect is %s", (text, removes, effect) => {
  const record = '/locks/pay/';
  const cause = new Trace().add(
    'B',
    'lock',
    { text, effect: 'write', records: [record], removes },
    true,
  );
  const node: OwnedEntry = {
    id: 'lock-0',
    path: '/locks/pay/lock-0',
    owner: 'A',
    sessionId: 1n,
    waiting: false,
    expiry: 'server',
  };
  expect(effectOn('A', { record, before: [node], after: [], elapsedMs: 1, cause })).toBe(effect);
});
