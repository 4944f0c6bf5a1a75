import { describe, expect, test } from 'vitest';
import { findCheck } from '../../../helpers/audit-checks.ts';
import type { Fence } from '../../../../src/locks/model/fence.ts';
import type { LockGroup } from '../../../../src/locks/model/audit/profile.ts';
import { fenceOf } from '../../../../src/systems/zookeeper/conventions/queue.ts';
import { facts, lock, lockSample, soundGroup } from '../../../helpers/audit-facts.ts';

const counter: Fence = { kind: 'token', token: 1n, source: 'counter' };
const none: Fence = { kind: 'none' };

function judge(id: string, groups: readonly LockGroup[], name = 'order:1', fence: Fence = counter) {
  const plain = { ...lock(name, 9000), fence };
  const of = facts({ locks: lockSample([plain]) });
  return findCheck(id).judge(of, { leaseMs: 10_000, groups });
}

const orders: LockGroup = { ...soundGroup, names: ['order:*'] };

describe('X01, the resources that check the fence', () => {
  test('passes when each group has a fence and a resource that checks it', () => {
    expect(judge('X01', [orders])).toMatchObject({
      state: 'pass',
      found: 'order:*: redis-counter checked by orders.last_fence',
    });
  });

  test.each([
    [
      { ...orders, checkedBy: undefined },
      'order:*: no resource is declared to check the fencing token',
    ],
    [{ ...orders, fenceSource: 'none' }, 'order:*: no fence'],
  ] as const)('fails without a fence or a resource that checks it (%#)', (group, found) => {
    expect(judge('X01', [group])).toMatchObject({ state: 'fail', found });
  });

  test('is unknown without a profile or with an undeclared lock', () => {
    expect(judge('X01', [])).toMatchObject({ state: 'unknown' });
    expect(judge('X01', [orders], 'job:1')).toMatchObject({
      state: 'unknown',
      reason:
        'no --profile file states whether the protected resource checks the fencing token of job:1',
    });
  });

  test('passes for a free lock whose next holder gets a token', () => {
    expect(judge('X01', [orders], 'order:1', fenceOf([]))).toMatchObject({ state: 'pass' });
  });

  test('does not apply to efficiency locks', () => {
    const cache: LockGroup = { ...orders, purpose: 'efficiency', fenceSource: 'none' };
    expect(judge('X01', [cache])).toMatchObject({ state: 'not-applicable' });
  });
});

test.each(['R17', 'X01'])(
  '%s fails for a lock without a fence, unless the database issues it',
  (id) => {
    expect(judge(id, [orders], 'order:1', none)).toMatchObject({ state: 'fail' });
    const fromDatabase: LockGroup = { ...orders, fenceSource: 'sql-column' };
    expect(judge(id, [fromDatabase], 'order:1', none)).toMatchObject({ state: 'pass' });
  },
);
