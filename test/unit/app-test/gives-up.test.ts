/** The trial in which A keeps the lock until B gives up. */
import { expect, test } from 'vitest';
import type { RecordedRequest } from '../../../src/app-test/record/trial.ts';
import { partial } from '../../helpers/partial.ts';
import { play, point, program, request } from './fake-executor.ts';

const plan = { fault: 'overlap', point: point('UPDATE'), variant: 'gives-up' } as const;

test('says so if B does not give up within the bound', () => {
  const { outcome, note, busy } = play(plan, program(), {
    'wait B gives-up': { timedOut: true, B: { requests: [request('SELECT')] } },
  });
  expect([outcome, busy]).toEqual(['not-reached', 'waited']);
  expect(note).toContain('15s');
});

test.each([
  [true, undefined],
  [false, true],
])('at the end of the lease, with its row locked: %s, is unplanned: %s', (isOpen, unplanned) => {
  const sql = partial<RecordedRequest['sql']>({});
  const update = request('UPDATE', {
    sql,
    contests: true,
    ...(isOpen && { inTransaction: true }),
  });
  const result = play(plan, program(), {
    'wait B gives-up': {
      A: { requests: [update] },
      B: { blockedBy: { kind: 'lease', text: '' } },
    },
  });
  expect([result.outcome, result.unplanned]).toEqual(['not-reached', unplanned]);
});
