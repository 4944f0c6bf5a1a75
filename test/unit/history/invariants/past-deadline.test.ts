/** Steps begun past the deadline, as the judge counts it from requests and leases. */
import { describe, expect, test } from 'vitest';
import { HistoryBuilder } from '../../../helpers/history-builder.ts';
import { resultOf } from './verdicts.ts';

const name = 'no-step-past-deadline';
/** Asked at 0, told at 600; the lease of 1000 ms ends at 1000, not at 1600. */
const reportedLate = () => new HistoryBuilder().granted('A', [0, 600], 1n);
const keptBack = { complete: { code: 'self-check', accepted: undefined } } as const;

describe('no step past the deadline', () => {
  test('is violated by a step that a client begins which counts from the reply', () => {
    const history = reportedLate().write('A', [1300, 1310], 1n, 'accepted', {
      complete: { validUntilNs: 1_600_000_000n },
    });
    expect(resultOf(history, name)).toMatchObject({ verdict: 'violated', witness: [0, 1, 2] });
    expect(resultOf(history, name).note).toContain(
      'began close-order 300 ms after its lease expired',
    );
  });

  test('does not believe the deadline that a worker tells', () => {
    const history = new HistoryBuilder()
      .op('acquire', 'A', [0, 600], 'ok', {
        complete: { fence: 1n, grantedTtlMs: 1000, validUntilNs: 1_600_000_000n },
      })
      .write('A', [1300, 1310], 1n, 'accepted');
    expect(resultOf(history, name).verdict).toBe('violated');
    expect(resultOf(history, 'no-work-after-known-loss').verdict).not.toBe('violated');
  });

  test('holds where the step that was due was not begun', () => {
    const history = reportedLate()
      .write('A', [900, 910], 1n, 'accepted')
      .op('write', 'A', [1300, 1300], 'fail', keptBack);
    expect(resultOf(history, name)).toMatchObject({ verdict: 'held', exercised: 1 });
  });

  test('is not put to the test by steps on time', () => {
    const history = reportedLate().write('A', [1000, 1010], 1n, 'accepted');
    expect(resultOf(history, name).verdict).toBe('not-exercised');
  });

  test('counts from the last renewal that was answered by then', () => {
    const renewed = (replyMs: number) =>
      reportedLate()
        .op('renew', 'A', [800, replyMs], 'ok', { complete: { grantedTtlMs: 1000 } })
        .write('A', [1300, 1310], 1n, 'accepted');
    expect(resultOf(renewed(820), name).verdict).toBe('not-exercised');
    expect(resultOf(renewed(1400), name).verdict).toBe('violated');
  });

  test('takes the margin off', () => {
    const history = reportedLate().write('A', [900, 910], 1n, 'accepted');
    const options = { marginMs: 200 };
    expect(resultOf(history, name, { options }).verdict).toBe('violated');
    expect(resultOf(history, name, { options: { marginMs: 50 } }).verdict).toBe('not-exercised');
  });
});
