import { describe, expect, test } from 'vitest';
import type { InvokeEvent } from '../../../../src/locks/model/history-event.ts';
import { HistoryBuilder } from '../../../helpers/history-builder.ts';
import { resultOf } from './verdicts.ts';

const start = () => new HistoryBuilder();
const reader = { invoke: { mode: 'shared' } } as const;
const busy = { complete: { code: 'busy' } };

/** Fields for one permit of a two-permit semaphore. Each permit needs a distinct owner. */
function permit(owner: string, more: Partial<InvokeEvent> = {}) {
  return { invoke: { owner, limit: 2, ...more } };
}

describe('a read/write lock', () => {
  test('allows concurrent readers followed by a writer', () => {
    const history = start()
      .op('acquire', 'A', [0, 5], 'ok', reader)
      .op('acquire', 'B', [6, 8], 'ok', reader)
      .op('release', 'A', [20, 21], 'ok', reader)
      .op('release', 'B', [30, 31], 'ok', reader)
      .op('acquire', 'C', [10, 35], 'ok');
    expect(resultOf(history, 'mutual-exclusion')).toMatchObject({
      verdict: 'held',
      exercised: 1,
      note: expect.stringContaining('no writer overlapped another holder') as string,
    });
    for (const other of ['no-foreign-release', 'no-foreign-renewal', 'fence-strictly-grows']) {
      expect(resultOf(history, other).verdict, other).toBe('not-exercised');
    }
  });

  test('is violated when a writer overlaps a reader, in either order', () => {
    const history = start()
      .op('acquire', 'A', [0, 5], 'ok', reader)
      .op('acquire', 'B', [6, 8], 'ok', reader)
      .op('acquire', 'C', [10, 15], 'ok')
      .op('release', 'A', [20, 21], 'ok', reader);
    expect(resultOf(history, 'mutual-exclusion')).toMatchObject({
      verdict: 'violated',
      witness: [3, 5],
    });
    const late = start().op('acquire', 'C', [0, 5], 'ok').op('acquire', 'A', [6, 8], 'ok', reader);
    expect(resultOf(late, 'mutual-exclusion')).toMatchObject({ verdict: 'violated' });
  });

  test('allows a writer to downgrade and release each mode separately', () => {
    const history = start()
      .op('acquire', 'A', [0, 5], 'ok')
      .op('acquire', 'A', [6, 8], 'ok', reader)
      .op('release', 'A', [10, 11], 'ok')
      .op('acquire', 'B', [12, 15], 'ok', reader)
      .op('release', 'A', [20, 21], 'ok', reader)
      .op('release', 'B', [22, 23], 'ok', reader)
      .op('acquire', 'C', [24, 25], 'ok');
    expect(resultOf(history, 'mutual-exclusion')).toMatchObject({ verdict: 'held' });
    expect(resultOf(history, 'no-foreign-release').verdict).toBe('not-exercised');
  });

  test('is reported as a read/write lock even if only writers were granted', () => {
    const history = start()
      .op('acquire', 'A', [0, 5], 'ok')
      .op('acquire', 'B', [6, 8], 'fail', { ...reader, ...busy });
    expect(resultOf(history, 'mutual-exclusion')).toMatchObject({
      verdict: 'held',
      note: '1 grant, no writer overlapped another holder',
    });
  });

  test('tokens are compared among writers only', () => {
    const history = start()
      .op('acquire', 'A', [0, 5], 'ok', { complete: { fence: 1n } })
      .op('release', 'A', [6, 7], 'ok')
      .op('acquire', 'B', [8, 9], 'ok', { ...reader, complete: { fence: 1n } })
      .op('release', 'B', [10, 11], 'ok', reader)
      .op('acquire', 'C', [12, 13], 'ok', { complete: { fence: 1n } });
    expect(resultOf(history, 'fence-strictly-grows')).toMatchObject({
      verdict: 'violated',
      witness: [1, 9],
    });
  });

  test('refusing a reader without a writer is a violation', () => {
    const history = start()
      .op('acquire', 'A', [0, 5], 'ok', reader)
      .op('acquire', 'B', [6, 8], 'fail', { ...reader, ...busy });
    expect(resultOf(history, 'no-false-busy')).toMatchObject({ verdict: 'violated' });
  });

  const lost = () => start().op('acquire', 'W', [0, 1], 'unknown');

  test('a writer with a lost reply explains a refusal only while it could hold the lock', () => {
    const free = lost().op('acquire', 'B', [6, 8], 'fail', { ...reader, ...busy });
    expect(resultOf(free, 'no-false-busy').verdict).toBe('held');
    free.op('acquire', 'C', [10, 12], 'ok', reader);
    expect(resultOf(free, 'no-false-busy').verdict).toBe('held');
    // The writer would have to reacquire the lock while C reads.
    free.op('acquire', 'B', [20, 21], 'fail', { ...reader, ...busy });
    expect(resultOf(free, 'no-false-busy')).toMatchObject({ verdict: 'violated', witness: [6, 7] });
  });

  test('refusing a reader is inconclusive if a writer may be queued ahead of it', () => {
    const history = start()
      .op('acquire', 'A', [0, 5], 'ok', reader)
      .op('acquire', 'W', [1, 9], 'unknown')
      .op('acquire', 'B', [6, 8], 'fail', { ...reader, ...busy });
    expect(resultOf(history, 'no-false-busy')).toMatchObject({
      verdict: 'inconclusive',
      note: expect.stringContaining('only if W was ahead in a queue') as string,
    });
  });

  test('refusals are inconclusive if too many operations overlap to search', () => {
    const history = lost();
    for (let at = 0; at < 16; at += 1) {
      history.op('acquire', `R${at}`, [2, 100 + at], 'ok', reader);
      history.op('release', `R${at}`, [150, 200 + at], 'ok', reader);
    }
    history.op('acquire', 'B', [6, 8], 'fail', { ...reader, ...busy });
    expect(resultOf(history, 'no-false-busy')).toMatchObject({
      verdict: 'inconclusive',
      note: expect.stringContaining('too many operations overlap') as string,
    });
  });
});

describe('a semaphore', () => {
  test('holds while granted permits do not exceed the limit', () => {
    const history = start()
      .op('acquire', 'A', [0, 1], 'ok', permit('p1'))
      .op('acquire', 'A', [2, 3], 'ok', permit('p2'))
      .op('release', 'A', [4, 5], 'ok', { invoke: { owner: 'p1' } })
      .op('acquire', 'B', [6, 7], 'ok', permit('p3'));
    expect(resultOf(history, 'mutual-exclusion')).toMatchObject({
      verdict: 'held',
      exercised: 2,
      note: '3 grants, never above 2 permits',
    });
  });

  test('is violated by excess permits, with a minimal witness', () => {
    const history = start()
      .op('acquire', 'A', [0, 1], 'ok', permit('p1'))
      .op('acquire', 'B', [2, 3], 'ok', permit('p2'))
      .op('acquire', 'C', [4, 5], 'ok', permit('p3', { permits: 2 }));
    expect(resultOf(history, 'mutual-exclusion')).toMatchObject({
      verdict: 'violated',
      witness: [1, 5],
      note: expect.stringContaining('more than 2 permits') as string,
    });
  });

  test('is not exercised while there are permits left', () => {
    const history = start().op('acquire', 'A', [0, 1], 'ok', permit('p1'));
    expect(resultOf(history, 'mutual-exclusion').verdict).toBe('not-exercised');
  });

  test('is inconclusive when two permits share an owner', () => {
    const history = start()
      .op('acquire', 'A', [0, 1], 'ok', permit('p'))
      .op('acquire', 'A', [2, 3], 'ok', permit('p'));
    expect(resultOf(history, 'mutual-exclusion')).toMatchObject({
      verdict: 'inconclusive',
      note: expect.stringContaining('use a separate owner token for each permit') as string,
    });
  });
});

describe('a reentrant lock', () => {
  const held = (holdCount: number) => ({ complete: { holdCount } });
  const nested = () =>
    start()
      .op('acquire', 'A', [0, 1], 'ok', held(1))
      .op('acquire', 'A', [2, 3], 'ok', held(2))
      .op('release', 'A', [4, 5], 'ok', held(1));

  test('is held until its last release', () => {
    const taken = nested().op('acquire', 'B', [6, 7], 'ok', held(1));
    expect(resultOf(taken, 'mutual-exclusion')).toMatchObject({ verdict: 'violated' });
    const waited = nested()
      .op('release', 'A', [6, 7], 'ok', held(0))
      .op('acquire', 'B', [8, 9], 'ok', held(1));
    expect(resultOf(waited, 'mutual-exclusion')).toMatchObject({ verdict: 'held' });
    expect(resultOf(waited, 'hold-count')).toMatchObject({ verdict: 'held', exercised: 3 });
  });

  test('a release without a reply may be the final release', () => {
    const lost = nested()
      .op('release', 'A', [6, 7], 'unknown')
      .op('acquire', 'B', [8, 9], 'ok', held(1));
    expect(resultOf(lost, 'mutual-exclusion').verdict).toBe('held');
  });

  test('is violated by a hold count that does not match the operations', () => {
    const history = nested().op('release', 'A', [6, 7], 'ok', held(1));
    expect(resultOf(history, 'hold-count')).toMatchObject({
      verdict: 'violated',
      witness: [5, 7],
      note: 'wrong reentrant hold count: A should hold the lock 0 times after its release, but the service reported a count of 1',
    });
  });

  test('is not exercised without nesting', () => {
    const history = start().op('acquire', 'A', [0, 1], 'ok', held(1));
    expect(resultOf(history, 'hold-count').verdict).toBe('not-exercised');
  });
});

describe('fairness', () => {
  const overtaken = () =>
    start()
      .granted('A', [0, 5], 1n)
      .op('acquire', 'B', [10, 900], 'ok', { complete: { fence: 4n } })
      .release('A', [20, 21])
      .granted('C', [300, 310], 2n)
      .release('C', [320, 321])
      .granted('D', [400, 410], 3n)
      .release('D', [420, 421]);

  test('is violated when later requests are granted first', () => {
    expect(resultOf(overtaken(), 'fairness')).toMatchObject({
      verdict: 'violated',
      witness: [2, 5, 6],
      note: 'B was overtaken 2 times by workers that requested the lock later; the limit is 0',
    });
    const bounded = resultOf(overtaken(), 'fairness', { options: { bound: 2 } });
    expect(bounded).toMatchObject({ verdict: 'held', exercised: 1 });
  });

  test('ignores overtaking within the grace period', () => {
    const result = resultOf(overtaken(), 'fairness', { options: { graceMs: 350 } });
    expect(result.note).toContain('overtaken 1 time');
    expect(resultOf(overtaken(), 'fairness', { options: { graceMs: 500 } }).verdict).toBe('held');
  });

  test('is inconclusive when a fault may have delayed the request', () => {
    const history = overtaken().fault('cut', 'B', 9, 200);
    expect(resultOf(history, 'fairness').verdict).toBe('inconclusive');
  });

  test('is not exercised without waiters', () => {
    expect(resultOf(start().granted('A', [0, 5], 1n), 'fairness').verdict).toBe('not-exercised');
  });

  test('is inconclusive with a non-numeric option', () => {
    const result = resultOf(overtaken(), 'fairness', { options: { bound: 'few' } });
    expect(result).toMatchObject({ verdict: 'inconclusive' });
    expect(result.note).toContain('bound is few');
  });
});
