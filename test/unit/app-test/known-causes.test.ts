import { expect, it } from 'vitest';
import { KnownCauses } from '../../../src/app-test/sweep/known-causes.ts';
import type { TrialReport } from '../../../src/chaos/model/app-report.ts';
import { partial } from '../../helpers/partial.ts';

/** Each letter is a pair with that cause. `.` passes, and `?` has a tolerated violation. */
function stopsAfter(results: string) {
  const causes = new KnownCauses();
  for (const id of results) {
    const violation = {
      invariant: 'serial',
      anomaly: { code: id },
      tolerated: id === '?' ? 'why' : undefined,
    };
    const violations = id === '.' ? [] : [violation];
    causes.note(partial<TrialReport>({ fault: 'overlap', pair: {}, violations }));
  }
  return causes.reasonToStop !== undefined;
}

it.each([
  ['.'.repeat(50), false],
  ['?'.repeat(50), false],
  ['a.....aaaa', false],
  ['a.....aaaaa', true],
  ['a........b.........', false],
])('after %s, stopping is %s', (results, stops) => {
  expect(stopsAfter(results)).toBe(stops);
});
