/** Lock invariants when the service has granted the lock twice. */
import { expect, test } from 'vitest';
import { HistoryBuilder } from '../../../helpers/history-builder.ts';
import { resultOf } from './verdicts.ts';

test.each([
  ['held', 'nobody else was granted the lock', false],
  ['inconclusive', 'another worker was granted the lock before it', true],
])('a renewal after a foreign release gives %s if %s', (verdict, _, replaced) => {
  const history = new HistoryBuilder().granted('A', [0, 5], 1n, 10).granted('B', [30, 35], 2n);
  if (replaced) history.granted('C', [40, 45], 3n);
  history
    .release('A', [50, 55])
    .op('renew', 'B', [70, 75], 'ok', { complete: { grantedTtlMs: 1000 } });
  expect(resultOf(history, 'no-foreign-release')).toMatchObject({ verdict });
});

test('a foreign renewal is found in the later of two overlapping holds', () => {
  const history = new HistoryBuilder()
    .granted('A', [0, 5], 1n)
    .granted('B', [20, 25], 2n)
    .op('renew', 'C', [35, 65], 'ok')
    .release('A', [50, 55]);
  expect(resultOf(history, 'no-foreign-renewal')).toMatchObject({ verdict: 'violated' });
});

test.each([
  ['violated', 'held', false],
  ['held', 'violated', true],
])(
  'concurrent acquires with falling tokens: the fence is %s if mutual exclusion is %s',
  (fence, exclusion, overlaps) => {
    const history = new HistoryBuilder();
    if (overlaps) history.granted('C', [10, 15], 1n);
    history.granted('A', [20, 25], 4n).granted('B', [16, 35], 3n).release('A', [26, 55]);
    expect(resultOf(history, 'fence-strictly-grows').verdict).toBe(fence);
    expect(resultOf(history, 'mutual-exclusion').verdict).toBe(exclusion);
  },
);

test('a slow release is found to remove the second holder that it overlaps', () => {
  const history = new HistoryBuilder()
    .granted('A', [0, 5], 1n, 10)
    .granted('B', [20, 25], 2n)
    .release('A', [30, 80])
    .release('B', [35, 40])
    .granted('C', [45, 50], 3n)
    .granted('D', [85, 90], 4n);
  expect(resultOf(history, 'no-foreign-release')).toMatchObject({ verdict: 'violated' });
});

test.each([
  ['held', false],
  ['inconclusive', true],
])('a release without a reply gives %s if the loss of a later holder is %s', (verdict, isLost) => {
  const history = new HistoryBuilder()
    .granted('A', [0, 5], 1n, 10)
    .granted('B', [20, 25], 2n)
    .release('A', [30, 32], 'unknown')
    .op('renew', 'B', [33, 34], 'ok', { complete: { grantedTtlMs: 1000 } })
    .release('B', [35, 40])
    .op('acquire', 'C', [45, 50], 'ok', {
      invoke: { owner: 'c' },
      complete: { fence: 3n, grantedTtlMs: 1000 },
    });
  if (isLost) history.observe(60, 'removal', { owner: 'c', cause: 'removed-early' });
  expect(resultOf(history, 'no-foreign-release')).toMatchObject({ verdict });
});
