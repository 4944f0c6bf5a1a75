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

const update = (occurrence: number) =>
  point('UPDATE', { id: occurrence === 1 ? 'db:UPDATE' : `db:UPDATE.${occurrence}`, occurrence });

/** B is held at its last request. It takes over after those of its own task. */
const heldAt = (count: number, ofOwnTask: number) => ({
  isQueue: true,
  takeoverMs: count > ofOwnTask ? ofOwnTask + 0.5 : undefined,
  B: {
    held: true,
    requests: Array.from({ length: count }, (_, at) =>
      request('UPDATE', { point: update(at + 1), arrivedMs: at + 1 }),
    ),
  },
});

test.each([
  { planned: 1, ofOwnTask: 0, stops: [1] },
  { planned: 1, ofOwnTask: 1, stops: [1, 2] },
  { planned: 1, ofOwnTask: 2, stops: [1, 2, 3] },
  { planned: 2, ofOwnTask: 1, stops: [2, 3] },
  { planned: 2, ofOwnTask: 2, stops: [2, 4] },
])('a worker is held at request $planned after $ofOwnTask of its own task', (row) => {
  const plan = { fault: 'pause', point: update(1), pair: update(row.planned) };
  const states = row.stops.map((count) => heldAt(count, row.ofOwnTask));
  const { actions } = play(plan, program(), { 'wait B stuck': states });
  const holds = actions.flatMap((one) =>
    one.instance === 'B' && 'breakpoint' in one ? (one.breakpoint?.point ?? []) : [],
  );
  expect(holds).toEqual(row.stops.map(update));
});

test('a worker that only polls with the request of a pair is not awaited beyond app.takeover', () => {
  const plan = { fault: 'pause', point: update(1), pair: update(1) };
  const polls = Array.from({ length: 20 }, (_, at) => ({
    ...heldAt(at + 1, Infinity),
    takeoverLimitMs: 3,
  }));
  const { actions, outcome } = play(plan, program(), { 'wait B stuck': polls });
  const holds = actions.filter((one) => one.instance === 'B' && 'breakpoint' in one);
  expect(holds).toHaveLength(5);
  expect(outcome).not.toBe('passed');
});

test.each([0, 2])('the pairs are the same after %i requests of its own task', (ofOwnTask) => {
  const reactions = { 'check B during': { takeover: true, ...heldAt(ofOwnTask + 2, ofOwnTask) } };
  const { pairs } = play({ fault: 'pause', point: update(1) }, program(), reactions);
  expect(pairs).toEqual([update(1), update(2)]);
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
