import { expect, test } from 'vitest';
import type { FinishedTrial } from '../../../src/app-test/strategies/strategy.ts';
import { untilEvidence } from '../../../src/app-test/sweep/repeats.ts';

const passed = { outcome: 'passed', violations: [] };
const unproven = { violations: [], problem: { code: 'fault-not-proven' } };
const missed = { violations: [], problem: { code: 'point-not-reached' } };
const unplanned = { outcome: 'not-reached', violations: [] };

test.each<[string, object[], number | undefined]>([
  ['until its fault is proven', [unproven, passed], 1],
  ['until it reaches its point', [missed, passed], 1],
  ['until it goes as planned', [unplanned, passed], undefined],
  ['a bounded number of times', [unproven, unproven, unproven], 2],
  ['no more often for two reasons', [unproven, unplanned, unplanned], undefined],
  ['never after a violation', [{ ...unproven, violations: [{}] }], undefined],
  ['never for another problem', [{ ...passed, problem: { code: 'no-takeover' } }], undefined],
])('a trial is repeated %s', async (_name, attempts, unprovenAttempts) => {
  const left = [...attempts];
  const attempt = () => {
    const report = left.shift();
    const outcome = { unplanned: report === unplanned };
    return Promise.resolve({ report, outcome } as FinishedTrial);
  };
  const limits = () => ({ unproven: 3, unplanned: 3 });
  const { report } = await untilEvidence(await attempt(), attempt, limits);
  expect(report).toEqual({ ...attempts.at(-1), unprovenAttempts });
  expect(left).toEqual([]);
});
