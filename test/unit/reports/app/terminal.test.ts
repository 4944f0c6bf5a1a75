/** The screen of `test`: the invariants, then the finding, then each gap once. */
import { describe, expect, test } from 'vitest';
import { SweepGaps } from '../../../../src/app-test/sweep/sweep-gaps.ts';
import type { FinishedTrial } from '../../../../src/app-test/strategies/strategy.ts';
import type { AppReport } from '../../../../src/domain/run/app-report.ts';
import { plainPaint } from '../../../../src/platform/terminal/paint.ts';
import { appDocument } from '../../../../src/reports/app/document.ts';
import { gapLines } from '../../../../src/reports/app/gaps.ts';
import { appTestResults } from '../../../../src/reports/app/junit.ts';
import { testInvariants } from '../../../../src/reports/app/results.ts';
import { renderAppTerminal } from '../../../../src/reports/app/terminal.ts';
import { writeMarkdown } from '../../../../src/reports/writers/markdown.ts';
import { problem, wholeTest, type TestSketch } from '../../domain/result/test-sketch.ts';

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

describe('a pass', () => {
  test('begins with the invariants, whose counts add up to that of the last line', () => {
    const lines = screenOf(pass).trimEnd().split('\n');
    expect(lines.slice(2, 5)).toEqual([
      '  fault    what happens                      sum              mail',
      '  overlap  two instances run at once         held (2 trials)  not tested',
      '  pause    the holder stalls past its lease  held (1 trial)   not tested',
    ]);
    expect(lines.at(-1)).toMatch(/^PASSED · 3 trials · /);
  });

  test('fits 24 lines, and leaves the other gaps to --verbose', () => {
    const notCovered = Array.from({ length: 30 }, (_, at) => `Gap ${at} is open.`);
    const report = { ...pass, notCovered };
    expect(screenOf(report).trimEnd().split('\n')).toHaveLength(24);
    expect(screenOf(report)).toMatch(/\d+ more: see --verbose/);
    expect(screenOf(report, true)).toContain('Gap 29 is open.');
  });

  test('keeps every invariant within 80 columns', () => {
    const names = Array.from({ length: 6 }, (_, at) => `a-rule-with-a-long-name-${at}`);
    const verdicts = names.map(
      (invariant) => ({ invariant, builtIn: false, verdict: 'held', trials: 1 }) as const,
    );
    const screen = screenOf({ ...pass, verdicts });
    expect(screen.split('\n').filter((line) => line.length > 80)).toEqual([]);
    expect(names.filter((name) => !screen.includes(name))).toEqual([]);
    expect(screen).toContain('overlap: two instances run at once');
  });

  test('does not call a renewal that lost the lock a failure', () => {
    const answer = { verdict: 'not-exercised', trials: 1, causes: [] } as const;
    const answers = { client: answer, lostLease: answer, renewal: 'ineffective' } as const;
    const screen = screenOf({ ...pass, answers });
    expect(screen).toMatch(/^Renewal: /m);
    expect(screen).not.toContain('FAILED');
  });

  test('shows the hash of a script only with --verbose', () => {
    const report = { ...pass, notCovered: ['No trial delayed this write: EVAL e5997dba outbox.'] };
    expect(screenOf(report)).toContain('EVAL outbox');
    expect(screenOf(report, true)).toContain('EVAL e5997dba outbox');
  });
});

test('a failure shows the violated fault first, and the finding before the gaps', () => {
  const report = {
    ...reportOf({ overlap: ['passed'], pause: ['violated'] }),
    notCovered: ['A gap.'],
  };
  const order = /pause .* VIOLATED.*\n.*overlap .* held[^]*After a lost lease[^]*A gap\./;
  expect(screenOf(report)).toMatch(order);
  expect(writeMarkdown(appDocument(report))).toMatch(order);
  expect(appTestResults(report).suites[0]?.cases[0]).toMatchObject({
    name: 'invariant sum under pause',
    result: { kind: 'failure' },
  });
});

describe('the gaps', () => {
  const base = reportOf({ overlap: ['passed'] });

  test('give a reason once for all its faults, with the remedy', () => {
    const skippedFaults = ['waiter', 'slow-holder'].map((fault) => ({
      fault,
      reason: `the lease of 2m is too long to wait for by default (use --fault ${fault})`,
    }));
    expect(gapLines({ ...base, skippedFaults })).toEqual([
      'waiter, slow-holder: the lease of 2m is too long to wait for by default. To wait, run another test with --fault waiter,slow-holder.',
    ]);
  });

  test('join trials that differ only in the output of an instance', () => {
    const notes = ['14:34:54', '14:34:55'].map(
      (time) => `instance B did not wait for the lock (exit code 0, output: ${time} (busy))`,
    );
    const trials = base.trials.flatMap((trial) =>
      notes.map((note) => ({ ...trial, fault: 'waiter', outcome: 'not-reached', note }) as const),
    );
    const notCovered = notes.map((note) => `waiter, db UPDATE: ${note}.`);
    expect(gapLines({ ...base, trials, notCovered })).toEqual([
      '2 cases of waiter: the program does not wait for a busy lock.',
    ]);
  });

  test('keep a limit that the user can raise, and leave out the pairs that cannot occur', () => {
    const sweep = new SweepGaps();
    const single = { report: { takeover: true }, outcome: {} } as FinishedTrial;
    sweep.noteLimit(2, 5, 'pause pair', '--max-pairs');
    sweep.noteUnreached(
      'pause',
      [single],
      base.trials.map(({ point }) => point),
    );
    expect(sweep.notCovered).toHaveLength(2);
    expect(gapLines({ ...base, notCovered: sweep.notCovered })).toEqual([sweep.notCovered[0]]);
  });
});
