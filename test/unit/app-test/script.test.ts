/** The trials of the script. */
import { expect, test } from 'vitest';
import { planTrials } from '../../../src/app-test/strategies/registry.ts';
import { isScriptedPair, scriptedTrials } from '../../../src/app-test/strategies/script.ts';
import type { FinishedTrial } from '../../../src/app-test/strategies/strategy.ts';
import type { PausePoint } from '../../../src/chaos/model/app-report.ts';
import { point, program } from './fake-executor.ts';
import { partial } from '../../helpers/partial.ts';

/** `r1` reads, `w1` writes, and `w1.2` repeats that write. */
function pointsOf(steps: string): PausePoint[] {
  return steps.split(' ').map((step) => {
    if (step === 'release') return point(step, { lockEffect: 'release', dataUse: 'write' });
    if (step === 'renew') return point(step, { lockEffect: 'renew', dataUse: 'write' });
    if (/^[A-Z]/.test(step)) return point(step);
    const occurrence = Number(step.split('.')[1] ?? 1);
    return point(step, { dataUse: step.startsWith('w') ? 'write' : 'read', occurrence });
  });
}

test.each([
  ['pause', 'r1 w1 w2 w3 release', 'w1 w3 release'],
  ['pause', 'w1 r1 w2 w3 w4 release', 'w1 w2 w4 release'],
  ['pause', 'BEGIN w1 COMMIT BEGIN w2 COMMIT renew w3 COMMIT release', 'w1 w3 release'],
  ['pause', 'w1 r1 BEGIN w2 w3 release', 'w1 w2 w3 release'],
  ['pause', 'r1 w1 w2 w1.2 w2.2 release', 'w1 w2 release'],
  ['lose-replica', 'r1 w1 w2 w3 release', 'w1 w3'],
  ['lose-primary', 'r1 w1 release', 'w1'],
  ['change-leader', 'r1 release', 'r1'],
])('under %s, A of "%s" stops before "%s"', (fault, steps, stops) => {
  const facts = program({ points: pointsOf(steps) });
  const trials = scriptedTrials(planTrials([fault], facts), facts);
  expect(trials.map(({ point: { request } }) => request).join(' ')).toBe(stops);
});

test.each([
  ['pause', 'w1 w2 COMMIT release'],
  ['lose-primary', 'w1 w2'],
])('under %s, A with a long lease stops before "%s"', (fault, stops) => {
  const usual = program({ points: pointsOf('BEGIN r1 w1 w2 COMMIT release') });
  const facts = { ...usual, profile: { ...usual.profile, leaseMs: 600_000 } };
  const trials = scriptedTrials(planTrials([fault], facts), facts);
  expect(trials.map(({ point: { request } }) => request).join(' ')).toBe(stops);
});

test.each([
  ['w1', 'BEGIN r1 w1 w2 release', ['w1']],
  ['w1', 'r1 release', []],
  ['release', 'r1 release', ['r1']],
])('if A is before %s, B of "%s" stops before %j', (stop, steps, expected) => {
  const [held = point('')] = pointsOf(stop);
  const pairs = pointsOf(steps);
  const singles = partial<FinishedTrial[]>([{ report: { point: held }, outcome: { pairs } }]);
  const kept = pairs.filter((pair) =>
    isScriptedPair({ fault: 'pause', point: held, pair }, singles, program()),
  );
  expect(kept.map(({ request }) => request)).toEqual(expected);
});
