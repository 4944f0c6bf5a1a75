/** The advice after a trial in which B did not request the lock. */
import { expect, test } from 'vitest';
import type { TrialReport } from '../../../src/chaos/model/app-report.ts';
import { untestedFaults } from '../../../src/chaos/result/untested.ts';
import { partial } from '../../helpers/partial.ts';
import { play, point, program, request } from './fake-executor.ts';

test.each([
  [{ exited: true, failed: true }, /B, exited .* The output of B is in trials\/1\/B\.log /],
  [{ exited: false, failed: true }, /"takeover: 5m"/],
  [{ exited: true, failed: false }, /"takeover: 5m"/],
])('if B is %j, the advice is %s', (state, advice) => {
  const plan = { fault: 'pause', point: point('UPDATE') };
  const { outcome, note } = play(plan, program(), {
    'check B during': { takeover: false },
    'check A after': { B: { ...state, requests: [request('SET')] } },
  });
  const instances = [{ name: 'B', ended: '', log: 'trials/1/B.log' }] as const;
  const trial = partial<TrialReport>({ ...plan, outcome, note, instances });
  const [problem] = untestedFaults(['pause'], [trial]);
  expect(`${problem?.message} ${problem?.hint}`).toMatch(advice);
});
