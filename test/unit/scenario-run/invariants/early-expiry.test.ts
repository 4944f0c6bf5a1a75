import { expect, test } from 'vitest';
import { HistoryBuilder } from '../../../helpers/history-builder.ts';
import { resultOf } from './verdicts.ts';

/** The lease of 1000 ms is renewed at 800, so it is due at 1800. */
const renewed = () =>
  new HistoryBuilder()
    .granted('A', [0, 10], 1n)
    .op('renew', 'A', [800, 810], 'ok', { complete: { grantedTtlMs: 1000 } });
const [owner = ''] = renewed()
  .build()
  .events.flatMap((event) => ('owner' in event ? (event.owner ?? []) : []));
const kept = () => renewed().observe(1200, 'lock-state', { owner });
const expired = { owner, cause: 'expired' } as const;

test.each([
  [
    'an expiry before the deadline',
    'violated',
    kept().lost('A', 1300).observe(1400, 'expiry', expired),
  ],
  ['an expiry after it', 'held', kept().observe(1900, 'expiry', expired)],
  [
    'a removal after a release',
    'held',
    kept()
      .op('release', 'A', [1300, 1310], 'ok')
      .observe(1400, 'removal', { owner, cause: 'removed-early' }),
  ],
  ['a loss that only the worker saw', 'inconclusive', kept().lost('A', 1300)],
  ['a renewal whose effect was not seen', 'not-exercised', renewed()],
])('%s is %s', (_, verdict, history) => {
  expect(resultOf(history, 'no-early-expiry').verdict).toBe(verdict);
});
