import { describe, expect, test } from 'vitest';
import { findCheck } from '../../../helpers/audit-checks.ts';
import { judgeAll, verdictOf } from '../../../../src/release-gate/audit/run-audit.ts';
import { waive } from '../../../../src/release-gate/audit/waive.ts';
import { stateOf } from '../../../../src/locks/model/audit/audit-report.ts';
import type { Waiver } from '../../../../src/locks/model/audit/waiver.ts';
import { facts, refusedFacts } from '../../../helpers/audit-facts.ts';

const target = 'redis://10.0.0.4:6379';
const noonMs = Date.parse('2027-01-31T12:00:00Z');
const waiver: Waiver = {
  id: 'R04',
  scope: 'redis://10.0.0.*',
  reason: 'moving away, OPS-88',
  owner: 'storage',
  expires: '2027-01-31',
  place: 'w.yaml:3',
};
const evicting = { settings: { 'maxmemory-policy': 'allkeys-lru' } };

function outcome(change: Partial<Waiver>, of = facts(evicting), atMs = noonMs) {
  const checks = [findCheck('R04')];
  const limits = { leaseMs: 10_000 };
  const judged = judgeAll(of, { checks, limits, failOn: 'med', allowUnknown: new Set() });
  const { results, idle } = waive(judged, [{ ...waiver, ...change }], target, atMs);
  return { result: results[0], idle, verdict: verdictOf(results, 'med') };
}

describe('a waiver', () => {
  test('excludes a failure from the verdict through its last day and is attached to the result', () => {
    const { result, verdict } = outcome({});
    expect(verdict).toBe('passed');
    expect(result).toMatchObject({ waiver: { owner: 'storage' }, judgement: { state: 'fail' } });
    expect(result && stateOf(result)).toBe('waived');
  });

  test('excludes an unknown result from the verdict', () => {
    expect(outcome({}, refusedFacts()).verdict).toBe('passed');
  });

  test.each([
    ['for another check', { id: 'R05' }, undefined],
    ['for another target', { scope: 'redis://10.0.1.*' }, undefined],
    ['that has ended', { expires: '2027-01-30' }, /^the waiver by storage expired on 2027-01-30/],
  ])('%s does not waive the failure', (_title, change, ended) => {
    const { result, verdict } = outcome(change);
    expect(verdict).toBe('failed');
    expect(result && stateOf(result)).toBe('fail');
    if (ended !== undefined) expect(result?.expiredWaiver).toMatch(ended);
  });

  test.each([{ reason: 'TODO' }, { reason: 'WHY' }, { owner: 'Your Name' }])(
    'with the placeholder %j waives nothing, and hides no other waiver',
    (change) => {
      const { result, verdict, idle } = outcome(change);
      expect([verdict, idle]).toEqual(['failed', [expect.stringContaining('w.yaml:3')]]);
      expect(outcome(change, refusedFacts()).verdict).not.toBe('passed');
      const both = [{ ...waiver, ...change, expires: '2027-03-01' }, waiver];
      const { results } = waive(result ? [result] : [], both, target, noonMs);
      expect(results[0]?.waiver?.reason).toBe(waiver.reason);
    },
  );

  test('is reported if it is not needed', () => {
    const { idle } = outcome({}, facts());
    expect(idle).toEqual([
      'the waiver of R04 (w.yaml:3) is not needed and can be removed: the check result is "pass"',
    ]);
  });
});
