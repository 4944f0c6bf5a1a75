import { expect, test } from 'vitest';
import type { CellReport } from '../../../../src/chaos/model/run-report.ts';
import { causesOf } from '../../../../src/scenario-run/reports/situations.ts';
import { partial } from '../../../helpers/partial.ts';

test.each([
  ['overlap', true],
  ['crash', false],
])('for a timed violation after %s, a limit on stalls is offered: %s', (relation, isOffered) => {
  const cell = partial<CellReport>({
    main: {
      steps: [],
      statements: [{ worker: 'A', text: 'DELETE FROM job', outcome: 'committed' }],
      invariants: [{ invariant: 'once', verdict: 'violated', expected: 'held', witness: [] }],
    },
    orders: { relation, firstViolation: { pauseMs: 60_000, confirmation: 'confirmed' } },
  });
  const evidence = causesOf([cell])[0]?.evidence.join() ?? '';
  expect(evidence).toContain('1m');
  expect(evidence.includes('maxPause')).toBe(isOffered);
});

test.each([
  ['A committed statement 1, and crashed.', 'B committed statement 1, and crashed.', 1],
  ['Both holders had token 1.', 'Both holders had token 2.', 1],
  ['Statement 1 was out of date.', 'Statement 2 was out of date.', 2],
  [undefined, undefined, 1],
])('the advice %j and %j gives %i findings', (first, second, count) => {
  const cells = [first, second].map((advice, at) => ({
    situation: { fault: 'pause' },
    main: {
      advice,
      steps: [],
      statements: [{ worker: 'A', text: 'DELETE FROM job', outcome: 'committed' }],
      invariants: [{ invariant: 'once', verdict: 'violated', expected: 'held', witness: [] }],
    },
    orders: { relation: 'overlap', firstViolation: { order: `order ${at}` } },
  }));
  expect(causesOf(partial<CellReport[]>(cells))).toHaveLength(count);
});
