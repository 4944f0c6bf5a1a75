import { expect, test } from 'vitest';
import { effectOn, type OwnedEntry } from '../../../src/app-test/lock/attribution.ts';
import { Trace } from '../../../src/app-test/traffic/trace.ts';

test.each([
  ['create', true, undefined],
  ['delete', false, 'release'],
])(
  "if A's node vanishes during B's %s (only adds: %s), the effect is %s",
  (text, onlyAdds, effect) => {
    const record = '/locks/pay/';
    const cause = new Trace().add(
      'B',
      'lock',
      { text, effect: 'write', records: [record], onlyAdds },
      true,
    );
    const node: OwnedEntry = {
      id: 'lock-0',
      owner: 'A',
      sessionId: 1n,
      waiting: false,
      expiry: 'server',
    };
    expect(effectOn('A', { record, before: [node], after: [], elapsedMs: 1, cause })).toBe(effect);
  },
);
