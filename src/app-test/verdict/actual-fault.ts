/** A trial is judged by the fault that it had, which is not always the planned one. */
import { testTraitsOf } from '../../domain/faults/table.ts';
import type { InstanceName } from '../../domain/run/app-report.ts';
import type { TrialFacts } from '../record/trial.ts';
import { isGrantedAt, wasLost } from './renewals.ts';

/** @returns the facts under that fault. They stay `disturbed` if the test does not include it. */
export function asItHappened(facts: TrialFacts): TrialFacts {
  const { ending, fault, testsPause = false } = facts;
  const mayLapse = ending.disturbed === true || testTraitsOf(fault).testsClient;
  if (!mayLapse || staleWorkers(facts).length === 0)
    return { ...facts, fault: ending.countsAs ?? fault };
  if (!testsPause) {
    const note = ending.note ?? 'a lease ended during the work';
    return { ...facts, ending: { ...ending, outcome: 'not-reached', note, disturbed: true } };
  }
  return {
    ...facts,
    fault: 'pause',
    isStrict: false,
    ending: { ...ending, need: 'lost-lease', disturbed: false },
  };
}

/** The instances whose guarded work reached its server after their lease had ended. */
export function staleWorkers(facts: TrialFacts): readonly InstanceName[] {
  const lost = facts.grants.filter((grant) => wasLost(grant, facts));
  return lost.flatMap(({ instance, toMs = Infinity }) => {
    const isStale = facts.requests
      .filter((one) => one.instance === instance && one.guarded && !one.rerun)
      .some((one) => {
        const atMs = one.committedMs ?? one.atMs;
        return atMs > toMs && !isGrantedAt(facts, one, atMs);
      });
    return isStale ? instance : [];
  });
}
