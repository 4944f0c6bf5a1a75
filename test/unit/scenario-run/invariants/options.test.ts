import { expect, test } from 'vitest';
import { HistoryBuilder } from '../../../helpers/history-builder.ts';
import { resultOf } from './verdicts.ts';

test.each(['200ms', -5000, true])('a marginMs of %j is inconclusive', (marginMs) => {
  const history = new HistoryBuilder()
    .granted('A', [0, 10], 1n)
    .write('A', [20, 30], 1n, 'accepted');
  const result = resultOf(history, 'no-step-past-deadline', { options: { marginMs } });
  expect(result.verdict).toBe('inconclusive');
  expect(result.note).toContain('marginMs');
});
