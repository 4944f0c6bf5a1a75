/**
 * Tests releases that match no record: the reported cause, and whether work is repeated afterward.
 */
import { expect, test } from 'vitest';
import { HistoryBuilder } from '../../../helpers/history-builder.ts';
import { resultOf } from './verdicts.ts';

const name = 'no-rerun-after-empty-release';
const worked = () =>
  new HistoryBuilder().granted('A', [0, 10], 1n).write('A', [100, 110], 1n, 'accepted');
const owner = 'A-owner';

test.each([
  ['expired', worked().observe(1010, 'expiry', { owner, cause: 'expired' })],
  [
    'expired and changed hands',
    worked().observe(1010, 'expiry', { owner, cause: 'expired' }).granted('B', [1100, 1110], 2n),
  ],
  ['changed hands', worked().granted('B', [1100, 1110], 2n)],
  ['deleted', worked().observe(500, 'removal', { owner, cause: 'removed-early' })],
  [
    'evicted',
    worked()
      .fault('evict', 'redis', 400, 450)
      .observe(500, 'removal', { owner, cause: 'removed-early' }),
  ],
  ['unknown', worked()],
])('reports the cause of an empty release: %s', (cause, history) => {
  const result = resultOf(history.release('A', [2000, 2010], 'fail', 'not-owner'), name);
  expect(result).toMatchObject({ verdict: 'held', exercised: 1 });
  expect(result.note).toContain(`causes: 1 ${cause}`);
});

test('classifies a release without a prior grant as wrong owner', () => {
  const history = worked().release('C', [200, 210], 'fail', 'not-owner');
  expect(resultOf(history, name).note).toContain('1 wrong owner');
});

test('repeating work after an empty release is a violation', () => {
  const history = worked()
    .release('A', [2000, 2010], 'fail', 'not-owner')
    .op('acquire', 'A', [2100, 2110], 'ok', {
      invoke: { owner: 'A-second' },
      complete: { fence: 2n, grantedTtlMs: 1000 },
    })
    .write('A', [2200, 2210], 2n, 'accepted', { invoke: { owner: 'A-second' } });
  const result = resultOf(history, name);
  expect(result.verdict).toBe('violated');
  expect(result.note).toContain('A repeated operation close-o-1');
});

test('is not exercised if every release finds its record', () => {
  expect(resultOf(worked().release('A', [500, 510]), name).verdict).toBe('not-exercised');
});
