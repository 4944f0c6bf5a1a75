import { expect, it } from 'vitest';
import { TimelineBudget } from '../../../src/app-test/explain/timeline.ts';
import type { TrialReport } from '../../../src/chaos/model/app-report.ts';
import { partial } from '../../helpers/partial.ts';

const events = [{ kind: 'hold' }, ...Array.from({ length: 199 }, () => ({ kind: 'request' }))];
const trial = (outcome: string) => partial<TrialReport>({ outcome, events, omittedRequests: 3 });

it('leaves out the requests of late passes, and of no other trial', () => {
  const budget = new TimelineBudget();
  const passes = Array.from({ length: 41 }, () => budget.limit(trial('passed')));
  expect(passes[39]).toEqual(trial('passed'));
  expect(passes[40]).toMatchObject({ events: [{ kind: 'hold' }], omittedRequests: 202 });
  for (const outcome of ['violated', 'inconclusive'])
    expect(budget.limit(trial(outcome))).toEqual(trial(outcome));
});
