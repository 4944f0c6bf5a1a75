/** The engine records observations, and only the verdict turns them into violations. */
import { expect, it } from 'vitest';
import type { LockObservation } from '../../../src/app-test/record/observation.ts';
import type { TrialFacts } from '../../../src/app-test/record/trial.ts';
import { isDoubtful } from '../../../src/app-test/sweep/repeats.ts';
import { judgeTrial } from '../../../src/app-test/verdict/judge.ts';
import { Reference } from '../../../src/app-test/verdict/reference.ts';
import type { TrialReport } from '../../../src/chaos/model/app-report.ts';
import { trialFacts } from './fake-executor.ts';
import { tester } from './serial-tester.ts';

const { baseline } = tester(() => ({ tables: {} }), {}).reference;

function judge(facts: Partial<TrialFacts>, lock: 'recognized' | 'guessed' = 'recognized') {
  const { outcome, violations } = judgeTrial(
    trialFacts(facts),
    new Reference({ ...baseline, lock }),
  );
  return [outcome, ...violations.map(({ invariant, cause }) => cause?.code ?? invariant)];
}

const wait = { kind: 'mutual-wait', awaited: { A: 'x', B: 'y' }, hasLasted: true } as const;
const write: LockObservation<'foreign-write'> = {
  ...{ kind: 'foreign-write', actor: 'B', owner: 'A', lock: 'x', request: 'DEL x', atMs: 5 },
  ...{ effect: 'release', hasEntry: false, onlyReplaces: false, isUnconditional: false },
  continuesLostGrant: false,
};

it('finds a stuck schedule violated only with an observation that counts', () => {
  const ending = { outcome: 'stuck' } as const;
  expect(judge({ ending, lockObservations: [wait] })).toEqual(['violated', 'lock-order']);
  expect(judge({ ending, lockObservations: [write] }, 'guessed')).toEqual(['not-reached']);
  expect(judge({ ending })).toEqual(['not-reached']);
});

it.each<[Partial<typeof write>, string[]]>([
  [{}, ['violated', 'unchecked-release']],
  [{ bySecondTrigger: 'certain' }, ['violated', 'shared-owner']],
  [{ bySecondTrigger: 'likely' }, ['passed']],
  [{ isAbandoned: true }, ['passed']],
  [{ ownerIsHostName: true }, ['inconclusive']],
  [{ effect: 'renew', hasEntry: true }, ['passed']],
])('judges a foreign write with %j', (change, verdict) => {
  expect(judge({ lockObservations: [{ ...write, ...change }] })).toEqual(verdict);
});

it('judges only the data if A and B had to share the host name that owns the lock', () => {
  const lockObservations = [{ ...write, ownerIsHostName: true }];
  expect(judge({ lockObservations, sharesOwner: true })).toEqual(['passed']);
  expect(judge({ lockObservations: [write], sharesOwner: true })[0]).toBe('violated');
});

it.each([
  [{ count: 2, duplicates: 0, usualCount: 2 }, 'passed'],
  [{ count: 3, duplicates: 0, usualCount: 2 }, 'violated'],
  [{ count: 9, duplicates: 0, usualCount: undefined }, 'passed'],
  [{ count: 2, duplicates: 1, usualCount: undefined }, 'violated'],
])('judges the requests %j as %s', (counts, outcome) => {
  const counted = { invariant: 'once', channel: 'mail', request: undefined, requestsMs: [] };
  expect(judge({ requestCounts: [{ ...counted, ...counts }] })[0]).toBe(outcome);
});

it('repeats an untested trial unless new processes got equally far, whatever the notes say', () => {
  const trial = (facts: object) => ({ outcome: 'not-reached', ...facts }) as TrialReport;
  const reused = trial({ shared: true, delivered: true, note: 'after 1s' });
  expect(isDoubtful(reused, [trial({ delivered: true, note: 'after 2s' })])).toBe(false);
  expect(isDoubtful(reused, [trial({ delivered: false, note: 'after 1s' })])).toBe(true);
});
