/** What `checklist --collect` runs, given the saved results of one program. */
import { describe, expect, test } from 'vitest';
import { judgeChecklist } from '../../../../../src/release-gate/checklist/judge.ts';
import { leftFault } from '../../../../../src/release-gate/commands/checklist/collect-plan.ts';
import { decisionSpan } from '../../../../../src/release-gate/reports/decision.ts';
import type { Case } from '../../../../../src/chaos/result/result.ts';
import { evidenceOf } from '../../../../helpers/checklist.ts';

import {
  serversAt,
  staging,
  checklist,
  verdict,
  source,
  violated,
  unproven,
  interrupted,
  changed,
  sample,
  type Run,
  explored,
  sampled,
  saved,
  nextStep,
} from './saved-tests.ts';

/** The test itself skips the trials that have a saved result. */
const wholeTest = 'lab pause,lose-primary,lose-vote,change-leader';

test.each<[string, Run[], string | undefined]>([
  ['nothing', [], wholeTest],
  ['an interrupted test', [{ pause: {}, 'lose-primary': interrupted }], wholeTest],
  [
    'a pass without pairs',
    [{ ...explored, pause: { isPartial: true, isLimited: true } }],
    wholeTest,
  ],
  ['a pass of other code', [{ ...explored, pause: changed }], wholeTest],
  [
    'a pass of another file',
    [{ ...explored, pause: { source: { ...source, paths: ['other.yaml'] } } }],
    wholeTest,
  ],
  [
    'a failure of other code under another fault',
    [{ crash: { ...violated, ...changed } }, explored],
    `${wholeTest},crash`,
  ],
  ['a pass in the lab', [explored], 'cluster lose-primary:db:1,partition:db:1'],
  [
    'an unproven partition',
    [explored, { ...sampled, partition: { ...sample, ...unproven } }],
    'cluster partition:db:1',
  ],
  [
    'a violating pair',
    [{ pause: {}, 'lose-primary': { ...violated, keyTrial: 'lose-primary:db:1+db:2' } }],
    'cluster lose-primary:db:1+db:2',
  ],
  [
    'a violation that ended the test',
    [{ pause: violated, 'lose-primary': { isPartial: true } }],
    undefined,
  ],
  ['a violation and Ctrl-C', [{ ...explored, pause: { ...violated, ...interrupted } }], undefined],
  [
    'a violation that did not repeat',
    [{ ...explored, pause: { ...unproven, hasUnconfirmedViolation: true } }, sampled],
    undefined,
  ],
  [
    'a violation that did not repeat, and an interruption',
    [{ pause: { ...unproven, hasUnconfirmedViolation: true }, 'lose-primary': interrupted }],
    'lab lose-primary,lose-vote,change-leader',
  ],
  [
    'a pass of a client that waits for replicas',
    [{ 'lose-primary': { keyTrial: 'lose-primary:db:1:replicated' }, pause: {} }],
    'cluster lose-primary:db:1:replicated,partition:db:1',
  ],
  ['everything', [explored, sampled], undefined],
])('after %s, it plans the next step', (_name, runs, step) => {
  expect(nextStep(runs)).toBe(step);
});

test('without the lab, the cluster still gets one trial of each server fault', () => {
  expect(nextStep([], staging, { allowWrites: ['lock'] })).toBe('cluster pause');
  expect(nextStep([{ pause: { servers: staging } }], staging, { allowWrites: ['lock'] })).toBe(
    'cluster lose-primary:db:1,partition:db:1',
  );
});

test('the result of a third cluster does not stand for the chosen one', () => {
  const [second, third] = [serversAt('second.example.com'), serversAt('third.example.com')];
  const runs = [explored, { 'lose-primary': { ...sample, servers: third } }];
  expect(nextStep(runs, third)).toBe('cluster partition:db:1');
  expect(nextStep(runs, second)).toBe('cluster lose-primary:db:1,partition:db:1');
});

test('a result is as old as its oldest saved trial', () => {
  const evidence = saved([explored, sampled]);
  const results = evidence.results.map((one) => ({
    ...one,
    oldestTrialAt: '2026-01-01T00:00:00Z',
  }));
  const stateOf = (all: typeof evidence) => judgeChecklist(checklist, all).points.at(-1)?.state;
  expect([stateOf(evidence), stateOf({ ...evidence, results })]).toEqual([
    'answered',
    'unanswered',
  ]);
});

test('a failed undo ends the collection, even behind the exit code of a violation', () => {
  const clean = saved([{ pause: violated }]);
  const broken = evidenceOf({
    results: clean.results.map((one) => ({ ...one, cleanup: 'failed' })),
  });
  expect(leftFault(1, saved([]), broken)).toBe(true);
  expect(leftFault(1, saved([]), clean)).toBe(false);
  expect(leftFault(1, broken, broken)).toBe(false);
});

test.each<[string, Run[], string]>([
  ['both passed', [explored, sampled], 'answered'],
  ['only the lab failed', [{ pause: {}, 'lose-primary': violated }, sampled], 'failed'],
  ['only the cluster failed', [{ 'lose-primary': { ...sample, ...violated } }, explored], 'failed'],
  [
    'the cluster failed with other code',
    [{ 'lose-primary': { ...sample, ...violated, ...changed } }, explored],
    'answered',
  ],
  ['only the cluster had a failover', [{ pause: {} }, sampled], 'unanswered'],
])('weighs the lab and the cluster if %s', (_name, runs, state) => {
  expect(judgeChecklist(checklist, saved(runs)).points.at(-1)?.state).toBe(state);
});

test('after a violation, the passes of earlier code are not asked for again', () => {
  const earlier = { 'lose-primary': changed, partition: { ...sample, ...changed } };
  const stopped = { pause: { ...violated, isPartial: true }, 'lose-primary': { isPartial: true } };
  const { points, tested } = judgeChecklist(checklist, saved([earlier, stopped]));
  expect(points.at(-1)?.sources.filter(({ state }) => state === 'stale')).toEqual([]);
  expect(tested).toMatchObject([{ faults: ['pause'] }]);
});

test('with --keep-going, the other faults are tested after a violation, and its own is not repeated', () => {
  const stopped = { pause: { ...violated, isPartial: true }, 'lose-primary': { isPartial: true } };
  expect(nextStep([stopped])).toBeUndefined();
  expect(nextStep([stopped], staging, { keepGoing: true })).toBe(
    'lab lose-primary,lose-vote,change-leader',
  );
  expect(nextStep([stopped, { 'lose-primary': {} }], staging, { keepGoing: true })).toBeUndefined();
});

describe('after a failure, and a partial test of a file that tolerates it', () => {
  const accepted = { ...verdict, verdict: 'violated', expected: 'violated' } as const;
  const tolerated = { verdicts: [accepted], isPartial: true };
  const earlier = { crash: { ...violated, ...changed } };
  const judge = (runs: Run[]) => judgeChecklist(checklist, saved(runs));

  test('the violation is shown as tolerated', () => {
    const report = judge([earlier, { crash: tolerated, 'lose-primary': violated }]);
    expect(decisionSpan(report).text).toBe(
      'Do not ship pay: paid-once was violated under lose-primary; paid-once was violated under crash (tolerated, but not waived)',
    );
    expect(report.tested).toMatchObject([{ faults: ['lose-primary'] }]);
  });

  test('the rest of its fault must still be tested', () => {
    const runs = [earlier, { ...explored, crash: tolerated }];
    expect(judge(runs).points.at(-1)?.state).toBe('unanswered');
    expect(nextStep(runs)).toBe(`${wholeTest},crash`);
  });

  test.each<[string, Run[]]>([
    ['did not run its fault', [earlier, { pause: tolerated }]],
    ['did not reach it', [earlier, { crash: { isPartial: true } }]],
    [
      'tolerates another invariant',
      [earlier, { crash: { ...tolerated, verdicts: [{ ...accepted, invariant: 'other' }] } }],
    ],
    ['is of the same code', [{ crash: violated }, { crash: tolerated }]],
    ['is older', [{ crash: tolerated }, earlier]],
  ])('the failure stands if that test %s', (_name, runs) => {
    expect(judge(runs).verdict).toBe('failed');
  });
});

test('a listed fault that did not run needs no waiver while the test of its file is stale', () => {
  const judge = (own: Partial<Case>) => judgeChecklist(checklist, saved([{ 'lose-primary': own }]));
  const risk = expect.objectContaining({ id: 'untested-fault', scope: 'pay/pause' }) as unknown;
  expect(judge({}).findings).toContainEqual(risk);
  expect(judge(changed).findings).not.toContainEqual(risk);
  expect(judge(changed).points.at(-1)?.state).toBe('unanswered');
});
