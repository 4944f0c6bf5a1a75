/** Checks declared lock policies against worker behavior. */
import { describe, expect, test } from 'vitest';
import { judge } from '../../../../src/scenario-run/invariants/judge.ts';
import { parseInvariant } from '../../../../src/scenario-run/invariants/registry.ts';
import type { InvariantSpec } from '../../../../src/locks/model/invariant-spec.ts';
import type { CheckResult } from '../../../../src/chaos/model/verdict.ts';
import { HistoryBuilder } from '../../../helpers/history-builder.ts';
import { resultOf } from './verdicts.ts';

const busy = { complete: { code: 'busy' } } as const;

function judged(
  history: HistoryBuilder,
  word: string,
  declared: string | number,
  options: InvariantSpec['options'] = {},
): CheckResult {
  const asSpan = typeof declared === 'number' && !word.startsWith('max');
  const value = asSpan
    ? { within: { leaseFactor: 0, addMs: declared }, options }
    : { options: { value: declared } };
  return resultOf(history, `policy:${word}`, value);
}

describe('policy onServiceDown', () => {
  /** A's lease of 1000 ms ends while it is cut off. */
  const cutOff = () => new HistoryBuilder().granted('A', [0, 10], 1n).fault('cut', 'A', 500, 3000);

  test.each([
    ['counts', 'accepted', 'violated'],
    ['is refused', 'refused', 'held'],
    ['is in doubt', 'unknown', 'inconclusive'],
  ] as const)('refuse: a step without a valid grant that %s (%s) gives %s', (_, fate, verdict) => {
    const history = cutOff().write('A', [2000, 2010], 1n, fate);
    expect(judged(history, 'onServiceDown', 'refuse').verdict).toBe(verdict);
  });

  test('refuse: is not exercised by work under a valid lease', () => {
    const history = cutOff().write('A', [600, 610], 1n, 'accepted');
    expect(judged(history, 'onServiceDown', 'refuse').verdict).toBe('not-exercised');
  });

  test('refuse: ignores workers that are not affected by the fault', () => {
    const history = cutOff()
      .granted('B', [1500, 1510], 2n)
      .release('B', [1600, 1610])
      .write('B', [2000, 2010], 2n, 'accepted');
    expect(judged(history, 'onServiceDown', 'refuse').verdict).toBe('not-exercised');
  });

  test('degrade: allows work to continue and reports the degraded time', () => {
    const history = cutOff().write('A', [2000, 2010], 1n, 'accepted');
    const result = judged(history, 'onServiceDown', 'degrade');
    expect(result).toMatchObject({ verdict: 'held', exercised: 1 });
    expect(result.note).toContain('the workers continued for 1000 ms');
    expect(judged(cutOff(), 'onServiceDown', 'degrade').verdict).toBe('not-exercised');
  });
});

describe('policy onBusy', () => {
  const held = () => new HistoryBuilder().granted('A', [0, 10], 1n);
  const refusedOnce = () => held().op('acquire', 'B', [100, 110], 'fail', busy);
  const refusedTwice = () => refusedOnce().op('acquire', 'B', [200, 210], 'fail', busy);
  const waited = () => held().release('A', [600, 610]).granted('B', [100, 620], 2n);
  const waitedLong = () =>
    new HistoryBuilder()
      .granted('A', [0, 10], 1n, 9000)
      .release('A', [3000, 3010])
      .granted('B', [100, 3020], 2n);
  const slowlyRefused = () => held().op('acquire', 'B', [100, 600], 'fail', busy);
  const slowlyGranted = () => held().release('A', [50, 60]).granted('B', [100, 900], 2n);
  const thenUnknown = () => refusedOnce().op('acquire', 'B', [200, 210], 'unknown');

  test.each([
    ['skip', 'who is refused and leaves it', refusedOnce, 'held'],
    ['skip', 'who asks again for the same hold', refusedTwice, 'violated'],
    ['skip', 'who asks again and gets no answer', thenUnknown, 'violated'],
    ['skip', 'who waits', waitedLong, 'violated'],
    ['skip', 'who got it late, by a wait or a slow request', waited, 'inconclusive'],
    ['skip', 'who is refused by a slow answer', slowlyRefused, 'held'],
    ['skip', 'a slow answer about a lock that is free', slowlyGranted, 'not-exercised'],
    ['queue', 'who waits', waited, 'held'],
    ['queue', 'who is refused at once', refusedOnce, 'violated'],
    ['retry', 'who asks once', refusedOnce, 'violated'],
    ['retry', 'who asks again and gets no answer', thenUnknown, 'held'],
    ['retry', 'who waits', waited, 'held'],
    ['skip', 'a lock that nobody else wants', held, 'not-exercised'],
  ] as const)('%s: %s', (declared, _, history, verdict) => {
    expect(judged(history(), 'onBusy', declared).verdict).toBe(verdict);
  });

  test('reports the number of attempts per grant', () => {
    const history = refusedTwice().release('A', [300, 310]).granted('B', [400, 410], 2n);
    expect(judged(history, 'onBusy', 'retry').note).toContain('at most 3 attempts for a grant');
  });
});

describe('policy wait, maxWaiters and workP99', () => {
  const queue = () =>
    new HistoryBuilder()
      .granted('A', [0, 10], 1n, 9000)
      .release('A', [3000, 3010])
      .granted('B', [100, 3020], 2n, 9000)
      .release('B', [3100, 3110])
      .granted('C', [200, 3120], 3n, 9000);

  test('a wait longer than declared is a violation', () => {
    expect(judged(queue(), 'wait', 3000).verdict).toBe('held');
    const result = judged(queue(), 'wait', 900);
    expect(result.verdict).toBe('violated');
    expect(result.note).toContain('B waited 2920 ms; the declared limit is 900 ms');
  });

  test('a wait is inconclusive if one slow request explains it or it never completes', () => {
    expect(judged(queue(), 'wait', 2000).verdict).toBe('inconclusive');
    const open = queue().op('acquire', 'D', [200, 0], undefined).lost('C', 9000);
    expect(judged(open, 'wait', 3000).verdict).toBe('inconclusive');
  });

  test('counts a wait that ends with an unknown outcome', () => {
    const history = queue().op('acquire', 'D', [200, 6000], 'unknown');
    expect(judged(history, 'wait', 3000).verdict).toBe('violated');
  });

  test('slow replies on a free lock do not count as waits', () => {
    const slow = () =>
      new HistoryBuilder()
        .granted('A', [0, 900], 1n)
        .release('A', [910, 920])
        .granted('B', [930, 1900], 2n);
    expect(judged(slow(), 'wait', 100).verdict).toBe('not-exercised');
    expect(judged(slow(), 'maxWaiters', 0).verdict).toBe('not-exercised');
  });

  test('maxWaiters holds after a release without a reply', () => {
    const history = new HistoryBuilder()
      .granted('A', [0, 10], 1n)
      .release('A', [600, 2600], 'unknown')
      .granted('B', [100, 700], 2n);
    expect(judged(history, 'maxWaiters', 1).verdict).toBe('held');
  });

  test('a lock that was never granted does not hide a violation on another lock', () => {
    const other = { invoke: { lock: 'lock:other' }, ...busy };
    const history = queue().op('acquire', 'D', [0, 10], 'fail', other).build();
    const wait = { ...parseInvariant('policy:wait'), within: { leaseFactor: 0.01, addMs: 0 } };
    expect(judge(history, [wait]).slice(1)).toMatchObject([
      { lock: 'lock:o', verdict: 'violated' },
      { lock: 'lock:other', verdict: 'not-exercised' },
    ]);
  });

  test('maxWaiters enforces its limit and reports the herd after a release', () => {
    expect(judged(queue(), 'maxWaiters', 2).verdict).toBe('held');
    expect(judged(queue(), 'maxWaiters', 1).verdict).toBe('violated');
    const herd = queue().op('acquire', 'D', [3050, 3060], 'fail', busy);
    expect(judged(herd, 'maxWaiters', 2).note).toContain('1 acquire within 100 ms');
  });

  test('maxHerd limits the acquires immediately after a release', () => {
    const herd = ['D', 'E', 'F'].reduce(
      (history, worker) => history.op('acquire', worker, [3050, 3060], 'fail', busy),
      queue(),
    );
    expect(judged(herd, 'maxHerd', 3).verdict).toBe('held');
    const result = judged(herd, 'maxHerd', 2);
    expect(result.verdict).toBe('violated');
    expect(result.note).toContain(
      '3 acquires within 100 ms after a release; the declared limit is 2',
    );
    const alone = new HistoryBuilder().granted('A', [0, 10], 1n).release('A', [20, 30]);
    expect(judged(alone, 'maxHerd', 2).verdict).toBe('not-exercised');
  });

  test('a slow non-blocking acquire does not count as a waiter', () => {
    const tried = (waitMs: number) =>
      queue().op('acquire', 'D', [200, 900], 'fail', { invoke: { waitMs }, ...busy });
    expect(judged(tried(0), 'maxWaiters', 2).verdict).toBe('held');
    expect(judged(tried(500), 'maxWaiters', 2).verdict).toBe('inconclusive');
  });

  test('uses the longest hold as the p99 of a small sample', () => {
    expect(judged(queue(), 'workP99', 3000).verdict).toBe('held');
    expect(judged(queue(), 'workP99', 1000).verdict).toBe('violated');
  });
});

describe('policy callerDeadline', () => {
  /** B requests the lock at 100 and acquires it at 2500. */
  const late = () =>
    new HistoryBuilder().granted('A', [0, 10], 1n, 2400).granted('B', [100, 2500], 2n);

  test('is violated by work started with too little time left', () => {
    expect(judged(late(), 'callerDeadline', 2500, { workMs: 500 }).verdict).toBe('held');
    const begun = late().write('B', [2510, 2520], 2n, 'accepted');
    const result = judged(begun, 'callerDeadline', 2500, { workMs: 500 });
    expect(result.verdict).toBe('violated');
    expect(result.note).toContain('with 100 ms left for the work');
    expect(judged(begun, 'callerDeadline', 5000, { workMs: 500 }).verdict).toBe('held');
  });

  test('counts from the first attempt', () => {
    const history = new HistoryBuilder()
      .op('acquire', 'B', [0, 10], 'fail', busy)
      .granted('B', [2000, 2010], 1n)
      .write('B', [2020, 2030], 1n, 'accepted');
    expect(judged(history, 'callerDeadline', 1000).verdict).toBe('violated');
    // Skipped work is not retried, so the next acquire has a new deadline.
    const skipped = judged(history, 'callerDeadline', 1000, { onBusy: 'skip' });
    expect(skipped.verdict).toBe('held');
  });
});

test('a policy without a value is inconclusive', () => {
  const result = resultOf(new HistoryBuilder().granted('A', [0, 10], 1n), 'policy:wait');
  expect(result.verdict).toBe('inconclusive');
});
