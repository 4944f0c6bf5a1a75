import { describe, expect, test } from 'vitest';
import { CallerDeadline } from '../../../../src/scenario-run/workers/caller-deadline.ts';

const atMs = (ms: number): bigint => BigInt(ms) * 1_000_000n;

describe('CallerDeadline', () => {
  const caller = { deadlineMs: 1000, workMs: 300, skips: false };

  test('counts from the first attempt', () => {
    const deadline = new CallerDeadline(caller);
    deadline.answered(atMs(0), 'busy', atMs(10));
    deadline.answered(atMs(500), 'granted', atMs(600));
    expect(deadline.doubt(atMs(610))).toBeUndefined();
    expect(deadline.doubt(atMs(1001))).toBe("the caller's deadline has passed");
  });

  test('rejects work if the grant leaves too little time', () => {
    const deadline = new CallerDeadline(caller);
    deadline.answered(atMs(0), 'granted', atMs(800));
    expect(deadline.doubt(atMs(810))).toBe('too little time is left for the work');
  });

  test('restarts after a busy reply if the caller skips busy locks', () => {
    const deadline = new CallerDeadline({ ...caller, skips: true });
    deadline.answered(atMs(0), 'busy', atMs(10));
    deadline.answered(atMs(5000), 'granted', atMs(5010));
    expect(deadline.doubt(atMs(5020))).toBeUndefined();
  });

  test('never expires without a caller', () => {
    const deadline = new CallerDeadline(undefined);
    deadline.answered(atMs(0), 'granted', atMs(9000));
    expect(deadline.doubt(atMs(99_000))).toBeUndefined();
  });
});
