import { describe, expect, test } from 'vitest';
import { CallerDeadline } from '../../../../src/chaos/workers/caller-deadline.ts';

const atMs = (ms: number): bigint => BigInt(ms) * 1_000_000n;

describe('the deadline of whoever waits for a worker', () => {
  const caller = { deadlineMs: 1000, workMs: 300, skips: false };

  test('counts from the first try, and leaves time for the work', () => {
    const deadline = new CallerDeadline(caller);
    deadline.answered(atMs(0), 'busy', atMs(10));
    deadline.answered(atMs(500), 'granted', atMs(600));
    expect(deadline.doubt(atMs(610))).toBeUndefined();
    expect(deadline.doubt(atMs(1001))).toBe("the caller's deadline has passed");
  });

  test('a grant that comes too late is for no work at all', () => {
    const deadline = new CallerDeadline(caller);
    deadline.answered(atMs(0), 'granted', atMs(800));
    expect(deadline.doubt(atMs(810))).toBe('too little time is left for the work');
  });

  test('who skips what is busy asks for other work next time', () => {
    const deadline = new CallerDeadline({ ...caller, skips: true });
    deadline.answered(atMs(0), 'busy', atMs(10));
    deadline.answered(atMs(5000), 'granted', atMs(5010));
    expect(deadline.doubt(atMs(5020))).toBeUndefined();
  });

  test('nobody waits: there is always time', () => {
    const deadline = new CallerDeadline(undefined);
    deadline.answered(atMs(0), 'granted', atMs(9000));
    expect(deadline.doubt(atMs(99_000))).toBeUndefined();
  });
});
