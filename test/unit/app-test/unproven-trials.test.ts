import { expect, test } from 'vitest';
import type { FinishedTrial } from '../../../src/app-test/strategies/strategy.ts';
import { untilProven } from '../../../src/app-test/sweep/repeats.ts';

const passed = { violations: [] };
const unproven = { violations: [], problem: { code: 'fault-not-proven' } };
const missed = { violations: [], problem: { code: 'point-not-reached' } };

test.each<[string, object[], number | undefined]>([
  ['until its fault is proven', [unproven, passed], 1],
  ['until it reaches its point', [missed, passed], 1],
  ['a bounded number of times', [unproven, unproven, unproven], 2],
  ['never after a violation', [{ ...unproven, violations: [{}] }], undefined],
  ['never for another problem', [{ ...passed, problem: { code: 'no-takeover' } }], undefined],
])('a trial is repeated %s', async (_name, attempts, repeats) => {
  const left = [...attempts];
  const notes: string[] = [];
  const attempt = () => Promise.resolve({ report: left.shift() } as FinishedTrial);
  const { report } = await untilProven(attempt, 3, (note) => notes.push(note));
  expect(report).toEqual({ ...attempts.at(-1), unprovenAttempts: repeats });
  expect(notes).toHaveLength(repeats ?? 0);
});
