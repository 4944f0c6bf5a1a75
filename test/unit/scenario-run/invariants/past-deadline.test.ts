/** Tests steps started after the deadline, which the checker derives from requests and leases. */
import { describe, expect, test } from 'vitest';
import { HistoryBuilder } from '../../../helpers/history-builder.ts';
import { resultOf } from './verdicts.ts';

const name = 'no-step-past-deadline';
/** Requested at 0 and acknowledged at 600, so the 1000 ms lease ends at 1000, not 1600. */
const reportedLate = () => new HistoryBuilder().granted('A', [0, 600], 1n);
const keptBack = { complete: { code: 'self-check', accepted: undefined } } as const;

describe('no step past the deadline', () => {
  test('is violated by a client that counts its lease from the reply', () => {
    const history = reportedLate().write('A', [1300, 1310], 1n, 'accepted', {
      complete: { validUntilNs: 1_600_000_000n },
    });
    expect(resultOf(history, name)).toMatchObject({ verdict: 'violated', witness: [0, 1, 2] });
    expect(resultOf(history, name).note).toContain(
      'began close-order 300 ms after its lease expired',
    );
  });

  test('ignores the deadline reported by the worker', () => {
    const history = new HistoryBuilder()
      .op('acquire', 'A', [0, 600], 'ok', {
        complete: { fence: 1n, grantedTtlMs: 1000, validUntilNs: 1_600_000_000n },
      })
      .write('A', [1300, 1310], 1n, 'accepted');
    expect(resultOf(history, name).verdict).toBe('violated');
    expect(resultOf(history, 'no-work-after-known-loss').verdict).not.toBe('violated');
  });

  test('holds when the worker skips an overdue step', () => {
    const history = reportedLate()
      .write('A', [900, 910], 1n, 'accepted')
      .op('write', 'A', [1300, 1300], 'fail', keptBack);
    expect(resultOf(history, name)).toMatchObject({ verdict: 'held', exercised: 1 });
  });

  test('is not exercised by steps within the deadline', () => {
    const history = reportedLate().write('A', [1000, 1010], 1n, 'accepted');
    expect(resultOf(history, name).verdict).toBe('not-exercised');
  });

  test('counts from the last renewal acknowledged before the step', () => {
    const renewed = (replyMs: number) =>
      reportedLate()
        .op('renew', 'A', [800, replyMs], 'ok', { complete: { grantedTtlMs: 1000 } })
        .write('A', [1300, 1310], 1n, 'accepted');
    expect(resultOf(renewed(820), name).verdict).toBe('not-exercised');
    expect(resultOf(renewed(1400), name).verdict).toBe('violated');
  });

  test('subtracts the margin', () => {
    const history = reportedLate().write('A', [900, 910], 1n, 'accepted');
    const options = { marginMs: 200 };
    expect(resultOf(history, name, { options }).verdict).toBe('violated');
    expect(resultOf(history, name, { options: { marginMs: 50 } }).verdict).toBe('not-exercised');
  });
});
