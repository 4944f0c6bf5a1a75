import { describe, expect, test } from 'vitest';
import { selectChecks } from '../../../helpers/audit-checks.ts';
import {
  judgeAll,
  verdictOf,
  type AuditPlan,
} from '../../../../src/release-gate/audit/run-audit.ts';
import {
  facts,
  lock,
  lockSample,
  refusedFacts,
  serverChecksOf,
  soundGroup,
} from '../../../helpers/audit-facts.ts';

const redisChecks = serverChecksOf('redis');

const plan: AuditPlan = {
  checks: redisChecks,
  limits: { leaseMs: 10_000, groups: [{ ...soundGroup, fenceSource: 'sql-column' }] },
  failOn: 'med',
  allowUnknown: new Set(),
};

describe('audit verdict', () => {
  test('is passed when there are no findings', () => {
    expect(verdictOf(judgeAll(facts(), plan), 'low')).toBe('passed');
  });

  test('is failed only for a failure at or above the --fail-on level', () => {
    const long = facts({ locks: lockSample([lock('a', 7_200_000)]) });
    expect(verdictOf(judgeAll(long, plan), 'med')).toBe('failed');
    expect(verdictOf(judgeAll(long, plan), 'high')).toBe('passed');
  });

  test('is unknown when queries are denied, unless those checks may be unknown', () => {
    expect(verdictOf(judgeAll(refusedFacts(), plan), 'med')).toBe('unknown');
    const allowed = { ...plan, allowUnknown: new Set(redisChecks.map(({ id }) => id)) };
    expect(verdictOf(judgeAll(refusedFacts(), allowed), 'med')).toBe('passed');
  });

  test('is failed when there are both failed and unknown checks', () => {
    const both = { ...refusedFacts(), locks: lockSample([lock('a', undefined)]) };
    expect(verdictOf(judgeAll(both, plan), 'med')).toBe('failed');
  });
});

describe('selectChecks', () => {
  test('keeps registry order and ignores case', () => {
    expect(selectChecks(['r10', 'R04'], []).map(({ id }) => id)).toEqual(['R04', 'R10']);
    expect(selectChecks(['R10', 'R04'], ['R10']).map(({ id }) => id)).toEqual(['R04']);
  });

  test('rejects an unknown ID and an empty selection', () => {
    expect(() => selectChecks(['R404'], [])).toThrow('unknown check "R404"');
    expect(() => selectChecks(['R04'], ['R04'])).toThrow('all checks are skipped');
  });
});
