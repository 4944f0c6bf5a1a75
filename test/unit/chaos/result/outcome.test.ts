import { expect, test } from 'vitest';
import { judgeResult } from '../../../../src/chaos/result/outcome.ts';
import { mergedPairs } from '../../../../src/chaos/model/operation-pairs.ts';

const held = { invariant: 'sum', isDeclared: true, verdict: 'held', expected: 'held' } as const;
const passed = { verdicts: [held], problems: [] };
const cases = {
  passed,
  failed: { ...passed, verdicts: [{ ...held, verdict: 'violated' }] },
  open: { ...passed, problems: ['pause is not proven'] },
  unreachable: { ...passed, endedAs: 'unreachable' },
  interrupted: { ...passed, endedAs: 'interrupted' },
} as const;
const clean = { cases: [passed], problems: [], omissions: [], cleanup: 'done' } as const;

test.each([
  [['passed'], 'done', 0],
  [[], 'done', 3],
  [['passed', 'open'], 'done', 3],
  [['unreachable'], 'done', 4],
  [['unreachable', 'failed'], 'done', 1],
  [['interrupted'], 'done', 130],
  [['passed'], 'failed', 7],
  [['interrupted'], 'failed', 7],
  [['unreachable'], 'failed', 7],
  [['failed'], 'failed', 1],
  [['failed'], 'urgent', 7],
] as const)('the cases %j with the cleanup %s exit %i', (names, cleanup, exitCode) => {
  expect(judgeResult({ ...clean, cleanup, cases: names.map((name) => cases[name]) }).exitCode).toBe(
    exitCode,
  );
});

test.each([
  [true, 3],
  [false, 0],
])('an omission with isRequested %s exits %i', (isRequested, exitCode) => {
  expect(
    judgeResult({ ...clean, omissions: [{ name: 'a', reason: '', isRequested }] }).exitCode,
  ).toBe(exitCode);
});

test('a shard that did not reach a combination does not hide that it has no conflict', () => {
  const pairs = (['not-run', 'no-conflict', 'not-run'] as const).map((outcome) => ({
    A: 'a',
    B: 'b',
    conflicts: [],
    outcome,
  }));
  expect(mergedPairs(pairs)).toMatchObject([{ outcome: 'no-conflict' }]);
});
