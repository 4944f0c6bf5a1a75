/** The screen of `test`: the invariants, then the finding, then each gap once. */
import { describe, expect, test } from 'vitest';
import { errorWarning } from '../../../../src/chaos/model/app-verdicts.ts';
import { gapsOfKind } from '../../../../src/chaos/model/test-gaps.ts';
import type { AppReport } from '../../../../src/chaos/model/app-report.ts';
import { plainPaint } from '../../../../src/base/platform/terminal/paint.ts';
import { appDocument } from '../../../../src/app-test/reports/document.ts';
import { gapDetails, gapLines } from '../../../../src/app-test/reports/gaps.ts';
import { appTestResults } from '../../../../src/app-test/reports/junit.ts';
import { testInvariants } from '../../../../src/app-test/reports/results.ts';
import { renderAppTerminal } from '../../../../src/app-test/reports/terminal.ts';
import { summary } from '../../../../src/app-test/reports/text.ts';
import { writeMarkdown } from '../../../../src/base/reports/writers/markdown.ts';
import { problem, wholeTest, type TestSketch } from '../../chaos/result/test-sketch.ts';

function reportOf(faults: TestSketch['parts'][number], more: Partial<TestSketch> = {}): AppReport {
  const verdicts = ['sum', 'mail'].map(
    (invariant) => ({ invariant, builtIn: false, verdict: 'held', trials: 1 }) as const,
  );
  return { ...wholeTest({ parts: [faults], ...more }), verdicts };
}

function screenOf(report: AppReport, verbose = false): string {
  return renderAppTerminal(report, plainPaint, 80, verbose);
}

function resultsOf(report: AppReport, invariant: string): Readonly<Record<string, string>> {
  const own = testInvariants(report).leading.filter((one) => one.invariant === invariant);
  return Object.fromEntries(own.map(({ fault, result }) => [fault, result]));
}

const pass = reportOf({ overlap: ['passed', 'passed', 'unreached'], pause: ['passed'] });

describe('an invariant under a fault', () => {
  test.each([
    [['passed'], 'held'],
    [['unchecked'], 'not-tested'],
    [['unreached'], 'not-tested'],
    [['unproven'], 'not-tested'],
    [['passed', 'unproven'], 'inconclusive'],
    [['passed', 'unconfirmed'], 'inconclusive'],
    [['passed', 'violated'], 'violated'],
  ] as const)('after the trials %j is %s', (trials, result) => {
    expect(resultsOf(reportOf({ overlap: ['passed'], pause: trials }), 'sum').pause).toBe(result);
  });

  test('is not tested if the trials checked only another one', () => {
    expect(resultsOf(pass, 'mail')).toEqual({ overlap: 'not-tested', pause: 'not-tested' });
  });

  test.each([
    ['ran to its end', {}, 'held'],
    ['did not check it', { exercised: ['sum'] }, 'not-tested'],
    ['does not say what it checked', { exercised: undefined }, 'not-tested'],
    ['has no proof of its fault', { evidence: [] }, 'not-tested'],
    ['ended early', { note: 'B did not take over' }, 'not-tested'],
    ['has a problem', { problem: problem('proxy-bypassed') }, 'not-tested'],
  ])('after a trial that violated another one and %s', (_, change, result) => {
    const report = reportOf({ pause: ['violated'] });
    const trials = report.trials.map((one) => ({ ...one, exercised: ['sum', 'mail'], ...change }));
    expect(resultsOf({ ...report, trials } as AppReport, 'mail')).toEqual({ pause: result });
    expect(resultsOf({ ...report, trials } as AppReport, 'sum')).toEqual({ pause: 'violated' });
  });

  test('has not held in a trial that did not inject the fault', () => {
    const report = reportOf({ 'lock-request': ['passed', 'passed'] });
    const [plain, faulted] = report.trials;
    const trials = [{ ...plain, actualFault: 'overlap', exercised: ['sum', 'mail'] }, faulted];
    expect(testInvariants({ ...report, trials } as AppReport).leading).toMatchObject([
      { invariant: 'sum', result: 'held', count: 1 },
      { invariant: 'mail', result: 'not-tested' },
    ]);
  });

  test('has not held if a problem concerns the whole test', () => {
    const report = reportOf({ overlap: ['passed'] }, { problems: [problem('proxy-bypassed')] });
    expect(resultsOf(report, 'sum')).toEqual({ overlap: 'inconclusive' });
  });

  test('is an accepted violation if the file tolerates it, and fails no JUnit case', () => {
    const report = reportOf({ pause: ['passed', 'tolerated'] });
    expect(resultsOf(report, 'mail')).toEqual({ pause: 'accepted' });
    expect(screenOf(report)).not.toMatch(/VIOLATED|FAILED/);
    const kinds = appTestResults(report).suites[0]?.cases.map(({ result }) => result?.kind);
    expect(kinds).not.toContain('failure');
  });
});

test('the last line counts the trials that ran, if none has a result', () => {
  const report = reportOf({ pause: ['unchecked', 'unchecked', 'unreached'] });
  for (const verbose of [false, true]) {
    const lastLine = summary(report, verbose);
    expect(lastLine).toMatch(/^INCONCLUSIVE · 3 trials, without a result for your invariants · /);
    expect(lastLine).not.toContain('more');
  }
});

describe('a pass', () => {
  test('begins with the invariants, and its counts add up to that of the last line', () => {
    const lines = screenOf(pass).trimEnd().split('\n');
    expect(lines.slice(2, 5)).toEqual([
      'invariant  pause       overlap',
      'sum        held        held',
      'mail       not tested  not tested',
    ]);
    expect(lines.at(-1)).toMatch(/^PASSED · 3 trials · /);
    expect(screenOf(pass, true)).toMatch(/pause: .*\(1 trial\)\n.*overlap: .*\(2 trials\)/);
  });

  test('names a fault that lacked permission in its column', () => {
    const skippedFaults = [{ fault: 'lose-primary', reason: 'no opt-in', lacksPermission: true }];
    expect(screenOf({ ...pass, skippedFaults })).toMatch(
      /^invariant +pause +primary loss +overlap\nsum +held +not permitted +held$/m,
    );
  });

  test.each([{ exercised: ['no-deadlock'] }, { actualFault: 'overlap' }])(
    'leaves a trial with %j out of the last line, as the table does',
    (change) => {
      const trials = pass.trials.map((one, at) => (at === 0 ? { ...one, ...change } : one));
      expect(screenOf({ ...pass, trials })).toMatch(/^PASSED · 2 trials · /m);
    },
  );

  test('counts the trials of all combinations of operations together', () => {
    const parts = [{ overlap: ['passed', 'passed'] }, { overlap: ['passed'] }] as const;
    expect(screenOf(reportOf({}, { parts }))).toContain('3 trials across 2 combinations');
  });

  test('says in its last line if the file has no invariant', () => {
    const lastLine = (report: AppReport) => screenOf(report).trimEnd().split('\n').at(-1);
    expect(lastLine({ ...pass, verdicts: [] })).toContain('no business invariant');
    expect(lastLine(pass)).not.toContain('no business invariant');
  });

  test('leaves its later gaps to --verbose', () => {
    const notCovered = Array.from({ length: 30 }, (_, at) => `Gap ${at} is open.`);
    const report = { ...pass, gaps: gapsOfKind('limit', notCovered) };
    expect(screenOf(report)).toContain('Gap 0 is open.');
    expect(screenOf(report)).toMatch(/Not shown: \d+ gaps\. See --verbose/);
    expect(screenOf(report, true)).toContain('Gap 29 is open.');
  });

  test('fits 24 lines with many warnings, and counts those that it leaves out', () => {
    const warnings = Array.from(
      { length: 20 },
      (_, at) => `thing ${at} ${'took long, '.repeat(9)}`,
    );
    const trials = pass.trials.map((trial) => ({ ...trial, warnings }));
    const report = { ...pass, trials, gaps: gapsOfKind('limit', ['A gap.', 'Another gap.']) };
    const screen = screenOf(report);
    expect(screen.trimEnd().split('\n').length).toBeLessThanOrEqual(24);
    expect(screen).toMatch(/^sum +held +held$/m);
    const hidden = Number(/Not shown: (\d+) warnings/.exec(screen)?.[1]);
    expect(hidden + (screen.match(/^Warning: /gm)?.length ?? 0)).toBe(warnings.length);
    expect(screenOf(report, true).match(/^Warning: /gm)).toHaveLength(warnings.length);
  });

  test('shows a crash before any other warning', () => {
    const others = Array.from({ length: 20 }, (_, at) => `thing ${at} took long`);
    const warnings = [...others, errorWarning('a crash')];
    const trials = pass.trials.map((trial) => ({ ...trial, warnings }));
    expect(/^Warning: .*/m.exec(screenOf({ ...pass, trials }))?.[0]).toContain('a crash');
  });

  test('keeps every invariant within 80 columns', () => {
    const names = Array.from({ length: 4 }, (_, at) => `a-rule-with-a-long-name-${at}`);
    const verdicts = names.map(
      (invariant) => ({ invariant, builtIn: false, verdict: 'held', trials: 1 }) as const,
    );
    const screen = screenOf({ ...pass, verdicts });
    expect(screen.split('\n').filter((line) => line.length > 80)).toEqual([]);
    expect(names.filter((name) => !screen.includes(name))).toEqual([]);
  });

  test('does not call a renewal that lost the lock a failure', () => {
    const answer = { verdict: 'not-exercised', trials: 1, causes: [] } as const;
    const answers = { client: answer, lostLease: answer, renewal: 'ineffective' } as const;
    const screen = screenOf({ ...pass, answers });
    expect(screen).toMatch(/^Renewal: /m);
    expect(screen).not.toContain('FAILED');
  });

  test('shows the hash of a script only with --verbose', () => {
    const report = {
      ...pass,
      gaps: gapsOfKind('limit', ['No trial delayed this write: EVAL e5997dba outbox.']),
    };
    expect(screenOf(report)).toContain('EVAL outbox');
    expect(screenOf(report, true)).toContain('EVAL e5997dba outbox');
  });
});

test('a failure shows the table first, and the finding before the gaps', () => {
  const report = {
    ...reportOf({ overlap: ['passed'], pause: ['violated'] }),
    gaps: gapsOfKind('limit', ['A gap.']),
  };
  const order = /pause\W+overlap\W+sum\W+VIOLATED\W+held[^]*After a lost lease[^]*A gap\./;
  expect(screenOf(report)).toMatch(order);
  expect(writeMarkdown(appDocument(report))).toMatch(order);
  expect(appTestResults(report).suites[0]?.cases[0]).toMatchObject({
    name: 'invariant sum under pause',
    result: { kind: 'failure' },
  });
});

test('a failure that scrolls ends with the invariants and its first finding, only in a terminal', () => {
  const report = reportOf({ overlap: ['violated'], pause: ['violated'], crash: ['violated'] });
  const lastScreen = screenOf(report).split('\n').slice(-24).join('\n');
  expect(lastScreen).toMatch(/sum: VIOLATED under overlap, pause, crash\n +mail: not tested/);
  expect(lastScreen).toMatch(/--only overlap:\S+\nVIOLATED sum .*\n$/);
  expect(renderAppTerminal(report, plainPaint, undefined)).not.toContain('Your invariants');
  expect(screenOf(pass)).not.toContain('Your invariants');
});

describe('the gaps', () => {
  const base = reportOf({ overlap: ['passed'] });

  test('of a pass include the other faults, unless the user chose the faults', () => {
    const progress = { ...base.progress, isDefault: true };
    expect(gapLines({ ...base, progress })).toEqual([expect.stringContaining('--fault all')]);
    expect(gapLines(base)).toEqual([]);
  });

  test('leave out a fault that the lock system cannot have', () => {
    const skipped = { fault: 'change-leader', reason: 'no leader', isInapplicable: true } as const;
    const report = { ...base, skippedFaults: [skipped] };
    expect(gapLines(report)).toEqual([]);
    expect(gapDetails(report)).toEqual(['change-leader does not apply: no leader.']);
  });

  test('give a reason once for all its faults', () => {
    const skippedFaults = ['waiter', 'slow-holder'].map((fault) => ({ fault, reason: 'too long' }));
    expect(gapLines({ ...base, skippedFaults })).toEqual(['waiter, slow-holder: too long.']);
  });

  test.each(['passed', 'violated'] as const)(
    'first say why no-errors is not tested under a fault, in a test that has %s',
    (outcome) => {
      const scope = { operations: [], callers: 'one', ignored: [], errorInvariants: ['mail'] };
      const report = {
        ...reportOf({ pause: [outcome] }),
        scope,
        gaps: gapsOfKind('limit', ['A gap.']),
      };
      expect(gapLines(report as AppReport)).toEqual([
        expect.stringMatching(/^mail is not checked after a fault/),
        'A gap.',
      ]);
    },
  );

  test('join trials with the same note', () => {
    const missed = { fault: 'waiter', outcome: 'not-reached', note: 'no wait' } as const;
    const trials = [...base.trials, ...base.trials].map((trial) => ({ ...trial, ...missed }));
    expect(gapLines({ ...base, trials })).toEqual(['2 cases of waiter: no wait.']);
  });

  test('are sorted by their kind, whatever they say', () => {
    const kinds = ['method', 'limit', 'trial'] as const;
    const report = { ...base, gaps: kinds.map((kind, at) => ({ kind, text: `${at}.` })) };
    expect([gapLines(report), gapDetails(report)]).toEqual([['1.'], ['0.', '2.']]);
  });
});
