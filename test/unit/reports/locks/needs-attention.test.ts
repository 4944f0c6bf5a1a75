import { expect, test } from 'vitest';
import { weakNote } from '../../../../src/systems/redis/conventions/string-lock.ts';
import { needsAttention } from '../../../../src/reports/locks/words.ts';
import { lockOf } from '../../../helpers/looks.ts';

test('a weak owner value needs nobody now, a state or a warning about it does', () => {
  expect(needsAttention({ ...lockOf({}), notes: [weakNote('is short')] })).toBe(false);
  expect(needsAttention({ ...lockOf({ state: 'no-ttl' }), notes: [weakNote('is short')] })).toBe(
    true,
  );
  const dead = { code: 'dead-waiter', severity: 'warn', text: 'gave up' } as const;
  expect(needsAttention({ ...lockOf({}), notes: [weakNote('is short'), dead] })).toBe(true);
});
