import { expect, test } from 'vitest';
import { withoutUnusedFaults } from '../../../../src/chaos/result/left-out.ts';
import { resultOfTest, withTestOutcome } from '../../../../src/chaos/result/of-test.ts';
import { testInvariants } from '../../../../src/app-test/reports/results.ts';
import { codeSources } from '../../../helpers/checklist.ts';
import { faultOutcomes, mergedTest, problem, wholeTest, type TestSketch } from './test-sketch.ts';
import type { TrialReport } from '../../../../src/chaos/model/app-report.ts';

test.each([
  ['pause', {}, 3],
  ['waiter', {}, 0],
  ['waiter', { namedFaults: ['waiter'] }, 3],
  ['crash', {}, 3],
])(
  'if no %s trial is reached with %j, the whole and its shards exit %i',
  (fault, more, exitCode) => {
    const sketch: TestSketch = {
      parts: [{ overlap: ['passed'], [fault]: ['unreached'] }],
      ...more,
    };
    for (const report of [wholeTest(sketch), mergedTest(sketch, 2)]) {
      expect(report).toMatchObject({ exitCode, skippedFaults: exitCode === 0 ? [{ fault }] : [] });
      expect(testInvariants(report).leading).toContainEqual(
        expect.objectContaining({ invariant: 'sum', fault, result: 'not-tested' }),
      );
    }
  },
);

test('slow-holder is left out for a session lock, because that has no lease', () => {
  const whole = wholeTest({ parts: [{ overlap: ['passed'], 'slow-holder': [] }] });
  const lock = { system: 'postgres', names: ['7'], ends: 'with-session' } as const;
  const facts = { ...whole, lock, faults: ['overlap', 'slow-holder'], skippedFaults: [] };
  expect(withoutUnusedFaults(facts).skippedFaults).toMatchObject([
    { fault: 'slow-holder', reason: expect.stringContaining('session lock') as string },
  ]);
});

test('an unproven server fault that ends the test leaves the finished pause to the checklist', () => {
  const report = wholeTest({
    parts: [{ pause: ['passed'], 'lose-replica': ['unproven'], partition: [] }],
    unfinishedFaults: ['partition'],
    problems: [problem('not-finished')],
  });
  const results = [resultOfTest(report)];
  expect(report.exitCode).toBe(3);
  expect(codeSources('fence-checked', { results })).toMatchObject([{ state: 'ok' }]);
  // The lab cannot inject a partition, so no lab command is offered for it.
  expect(codeSources('fault-tests', { results }).map(({ state, need }) => [state, need])).toEqual([
    ['ok', undefined],
    ['missing', 'test'],
    ['missing', undefined],
  ]);
});

test.each([
  [['pause'], { overlap: 'passed', pause: 'interrupted' }],
  [[], { overlap: 'interrupted', pause: 'interrupted' }],
])('Ctrl-C with the unfinished faults %j gives %j', (unfinishedFaults, outcomes) => {
  const report = wholeTest(
    { parts: [{ overlap: ['passed'], pause: ['passed'] }], unfinishedFaults },
    true,
  );
  expect([report.exitCode, faultOutcomes(report)]).toEqual([130, outcomes]);
});

test('a waiter that the deadline cut short is not left out', () => {
  const report = wholeTest({
    parts: [{ overlap: ['passed'], waiter: ['unreached'] }],
    unfinishedFaults: ['waiter'],
    problems: [problem('not-finished')],
  });
  expect(faultOutcomes(report)).toEqual({ overlap: 'passed', waiter: 'inconclusive' });
});

test.each([
  ['bypassed', 'inconclusive'],
  ['unproven', 'passed'],
  ['unconfirmed', 'passed'],
  ['unchecked', 'passed'],
] as const)('after a pause trial that is %s, overlap is %s', (kind, overlap) => {
  expect(faultOutcomes(wholeTest({ parts: [{ overlap: ['passed'], pause: [kind] }] }))).toEqual({
    overlap,
    pause: 'inconclusive',
  });
});

test('a violation under one fault does not turn an untested one into a pass', () => {
  const report = wholeTest({ parts: [{ overlap: ['violated'], pause: ['unreached'] }] });
  expect(faultOutcomes(report)).toEqual({ overlap: 'failed', pause: 'inconclusive' });
});

test('a named fault needs a check of the data, unless it aborts the work', () => {
  const report = wholeTest({
    parts: [{ pause: ['passed'], crash: ['passed'] }],
    namedFaults: ['pause', 'crash'],
    serialOnly: [{ name: 'same', under: ['overlap'] }],
  });
  expect(report).toMatchObject({
    exitCode: 3,
    problems: [{ code: 'invariant-unchecked', faults: ['pause'] }],
  });
});

test('lock.mustRenew prevents a pass if the renewal was not tested, also in merged shards', () => {
  const parts = [{ pause: ['passed', 'passed'], 'slow-holder': ['unreached'] }] as const;
  const untested = {
    exitCode: 3,
    problems: [{ code: 'invariant-unchecked', faults: ['slow-holder'] }],
  };
  expect(wholeTest({ parts }).exitCode).toBe(0);
  expect(wholeTest({ parts, mustRenew: true })).toMatchObject(untested);
  expect(mergedTest({ parts, mustRenew: true }, 2)).toMatchObject(untested);
});

test('each combination of operations needs a conclusive trial, also in merged shards', () => {
  expect(
    mergedTest({ parts: [{ overlap: ['passed'] }, { overlap: ['unreached'] }] }, 2),
  ).toMatchObject({
    exitCode: 3,
    operations: [{ outcome: 'passed' }, { outcome: 'inconclusive' }],
  });
});

test('a stored pass that exercised no invariant is inconclusive', () => {
  const report = wholeTest({ parts: [{ crash: ['unchecked'] }] });
  expect(faultOutcomes({ ...report, problems: [], outcome: 'passed' })).toEqual({
    crash: 'inconclusive',
  });
});

test.each([
  ['tolerated', 'inconclusive'],
  ['passed', 'passed'],
] as const)('with a %s pause in another shard, a faulty waiter is %s', (pause, waiter) => {
  const merged = mergedTest({ parts: [{ pause: [pause], waiter: ['passed'] }] }, 2);
  const trials = merged.trials.map((one): TrialReport =>
    one.fault === 'pause'
      ? { ...one, need: 'lost-lease' }
      : { ...one, breaches: [{ code: 'no-lock', text: '' }] },
  );
  expect(faultOutcomes({ ...merged, trials })).toEqual({ pause: 'passed', waiter });
});

test.each([
  [{ endedTest: true }, 'passed'],
  [{}, 'inconclusive'],
] as const)('after a failed server with %j, the finished pause is %s', (more, pause) => {
  const report = wholeTest({
    parts: [{ pause: ['passed'], 'disk-stall': ['passed'] }],
    unfinishedFaults: ['disk-stall'],
    problems: [{ ...problem('service-failed'), ...more }],
  });
  expect(faultOutcomes(report)).toEqual({ pause, 'disk-stall': 'inconclusive' });
});

test.each([
  [[], 'held'],
  [[problem('proxy-bypassed')], 'inconclusive'],
])('beside an invariant on unwritten tables and %j, another one is %s', (problems, result) => {
  const whole = wholeTest({ parts: [{ pause: ['passed'] }], problems });
  const trials = whole.trials.map((one) => ({ ...one, unwritten: ['mail'] }));
  const report = withTestOutcome({ ...whole, trials }, { isInterrupted: false, undoFailed: false });
  expect(report.exitCode).toBe(3);
  expect(faultOutcomes(report)).toEqual({ pause: 'inconclusive' });
  expect(testInvariants(report).leading).toMatchObject([
    { invariant: 'sum', result },
    { invariant: 'mail', result: 'not-tested' },
  ]);
});

test('a fault that a violation kept from running is not called inapplicable', () => {
  const planned = wholeTest({
    parts: [{ pause: ['violated'], 'lock-request': ['passed'] }],
    unfinishedFaults: ['lock-request'],
  });
  const trials = planned.trials.filter(({ fault }) => fault === 'pause');
  const report = withTestOutcome(
    { ...planned, trials },
    { isInterrupted: false, undoFailed: false },
  );
  expect(report).toMatchObject({ exitCode: 1, skippedFaults: [] });
});
