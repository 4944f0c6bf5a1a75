/** A trial is left out only after another one has shown what it would do. */
import { expect, it } from 'vitest';
import { pause } from '../../../src/app-test/strategies/pause.ts';
import type { FinishedTrial, ProgramFacts } from '../../../src/app-test/strategies/strategy.ts';
import { DistinctTrials } from '../../../src/app-test/sweep/distinct-trials.ts';
import type { TrialSpec } from '../../../src/chaos/model/app-report.ts';

function runBatch(request: string, outcome: string, maxPairs: number) {
  const write = { id: 'write', request: 'UPDATE job', writes: true };
  const points = [{ id: 'begin', request, begins: true }, write];
  const plans = points.map((pair) => ({ fault: 'pause', point: write, pair }) as TrialSpec);
  const batch = new DistinctTrials(plans, []);
  batch.defer((plan) => pause.standInFor?.(plan, { points } as unknown as ProgramFacts));
  batch.limit(maxPairs);
  expect(batch.untested).toBe(plans.length);
  for (let plan = batch.next(() => 0); plan; plan = batch.next(() => 0))
    batch.finish(plan, { report: { ...plan, outcome }, outcome: {} } as FinishedTrial);
  expect(batch.untested).toBe(batch.excluded);
  return { ran: batch.finished.length, skipped: batch.skipped.length, excluded: batch.excluded };
}

it.each([
  ['BEGIN', 'passed', 2, { ran: 1, skipped: 1, excluded: 0 }],
  ['BEGIN', 'not-reached', 2, { ran: 2, skipped: 0, excluded: 0 }],
  ['BEGIN', 'inconclusive', 1, { ran: 1, skipped: 0, excluded: 1 }],
  ['BEGIN', 'passed', 0, { ran: 0, skipped: 0, excluded: 2 }],
  ['START TRANSACTION WITH CONSISTENT SNAPSHOT', 'passed', 2, { ran: 2, skipped: 0, excluded: 0 }],
])('%s, if the next pair is %s and the limit is %i', (request, outcome, maxPairs, counts) => {
  expect(runBatch(request, outcome, maxPairs)).toEqual(counts);
});

it.each([
  ['not-reached', ['write', 'wait.2', 'write replicated']],
  ['violated', ['write', 'read', 'wait.2', 'write replicated']],
])('if the fault stops A before its work, and that trial is %s, these run: %s', (outcome, all) => {
  const plans = ['write', 'read', 'wait.2', 'write replicated'].map((name) => {
    const [id, variant] = name.split(' ');
    return { fault: 'lose-primary', point: { id }, variant } as TrialSpec;
  });
  const batch = new DistinctTrials(plans, []);
  const ran: string[] = [];
  for (let plan = batch.next(() => 0); plan; plan = batch.next(() => 0)) {
    ran.push([plan.point.id, plan.variant].join(' ').trim());
    const result = { report: { ...plan, outcome }, outcome: { reachable: ['wait'] } };
    batch.finish(plan, result as unknown as FinishedTrial);
  }
  expect(ran).toEqual(all);
  expect(batch.finished.map(({ report }) => [report.point.id, report.outcome])).toEqual(
    plans.map(({ point }) => [point.id, outcome]),
  );
});
