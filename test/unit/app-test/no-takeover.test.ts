/** Trials in which B takes the lock over late, or not at all. */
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

const inOwnTask = { hasLostTask: true, B: { held: true } };
const inLostTask = { hasLostTask: false, B: { held: true } };

test.each([
  [1, [inLostTask], []],
  [1, [inOwnTask, inLostTask], ['db:UPDATE.2']],
  [1, [inOwnTask, inOwnTask, inLostTask], ['db:UPDATE.2', 'db:UPDATE.3']],
  [2, [inOwnTask, inLostTask, inLostTask], ['db:UPDATE.3', 'db:UPDATE.4']],
])('a worker is held at request %i of the task that it took over', (occurrence, stops, moves) => {
  const id = occurrence === 1 ? 'db:UPDATE' : `db:UPDATE.${occurrence}`;
  const plan = {
    fault: 'pause',
    point: point('UPDATE'),
    pair: point('UPDATE', { id, occurrence }),
  };
  const { actions } = play(plan, program(), { 'wait B stuck': stops });
  const later = actions.flatMap((one) => (one.type === 'deliver' ? (one.breakpoint ?? []) : []));
  expect(later.map((one) => one.point.id)).toEqual(moves);
});

test.each([
  [5, 'not-reached'],
  [15, 'passed'],
])('after a takeover at 10 ms, a pair whose hold ended at %i ms is %s', (toMs, outcome) => {
  const plan = { fault: 'pause', point: point('UPDATE'), pair: point('UPDATE') };
  const lastHeld = { channel: 'db', text: 'UPDATE', delivered: true, toMs };
  const reactions = { 'check A after': { takeoverMs: 10, B: { lastHeld } } };
  expect(play(plan, program(), reactions).outcome).toBe(outcome);
});
