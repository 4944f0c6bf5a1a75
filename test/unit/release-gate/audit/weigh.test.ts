import { describe, expect, test } from 'vitest';
import { findCheck } from '../../../helpers/audit-checks.ts';
import { judgeAll, verdictOf } from '../../../../src/release-gate/audit/run-audit.ts';
import type { LockGroup, Purpose } from '../../../../src/locks/model/audit/profile.ts';
import { facts, lock, lockSample } from '../../../helpers/audit-facts.ts';

const noReplicas: Parameters<typeof facts>[0] = { settings: { 'min-replicas-to-write': '0' } };
const group = (name: string, purpose: Purpose): LockGroup => ({
  names: [name],
  purpose,
  fenceSource: 'none',
  checkedBy: undefined,
});

function judge(groups: readonly LockGroup[], names: readonly string[] = [], changes = noReplicas) {
  const locks = lockSample(names.map((name) => lock(name, 9000)));
  const plan = {
    checks: [findCheck('R10')],
    limits: { leaseMs: 10_000, groups },
    failOn: 'med',
    allowUnknown: new Set<string>(),
  } as const;
  const results = judgeAll(facts({ ...changes, locks }), plan);
  return { result: results[0], verdict: verdictOf(results, 'med') };
}

describe('lock purpose', () => {
  test('makes lock loss low severity for efficiency and high for correctness', () => {
    const cache = judge([group('cache:*', 'efficiency')], ['cache:1']);
    expect(cache.result).toMatchObject({ severity: 'low', basis: 'efficiency: cache:*' });
    expect(cache.verdict).toBe('passed');
    const order = judge([group('cache:*', 'efficiency'), group('order:*', 'correctness')]);
    expect(order.result).toMatchObject({ severity: 'high', basis: 'correctness: order:*' });
    expect(order.verdict).toBe('failed');
  });

  test.each([
    [[], ['order:42:lock', 'x'], /of order:42:lock and 1 more/, /names: \['order:\*'\]/],
    [[], [], /of any lock/, /--profile/],
    [[group('cache:*', 'efficiency')], ['lock:eod'], /of lock:eod/, /names: \['lock:\*'\]/],
  ])('turns a failure into unknown if undeclared (%#)', (groups, names, reason, remedy) => {
    const { result, verdict } = judge(groups, names);
    expect(result?.judgement.state).toBe('unknown');
    expect(result?.judgement).toMatchObject({
      reason: expect.stringMatching(reason) as string,
      remedy: expect.stringMatching(remedy) as string,
    });
    expect(verdict).toBe('unknown');
  });

  test("may be undeclared if another lock's purpose already gives the highest severity", () => {
    const { result } = judge([group('order:*', 'correctness')], ['other']);
    expect(result).toMatchObject({ severity: 'high', judgement: { state: 'fail' } });
  });

  test('does not affect a passing check', () => {
    const sound = judge([], ['a'], {
      info: { connected_slaves: '0' },
      settings: { 'min-replicas-to-write': '1' },
    });
    expect(sound.result).toMatchObject({ severity: 'high', judgement: { state: 'pass' } });
  });
});

test('a threshold override changes the result and the reported limit', () => {
  const check = findCheck('R02');
  const [maxTtl] = check.thresholds ?? [];
  if (maxTtl === undefined) throw new Error('R02 has no threshold');
  const of = facts({ locks: lockSample([lock('a', 60_000)]) });
  expect(check.judge(of, { leaseMs: 1 })).toMatchObject({ state: 'pass', wanted: 'at most 1h' });
  const limits = { leaseMs: 1, overrides: new Map([[maxTtl, 30_000]]) };
  expect(check.judge(of, limits)).toMatchObject({ state: 'fail', wanted: 'at most 30s' });
});
