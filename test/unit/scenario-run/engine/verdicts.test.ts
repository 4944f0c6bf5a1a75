import { describe, expect, test } from 'vitest';
import { retryReasons } from '../../../../src/scenario-run/engine/scheduling.ts';
import {
  cellOutcome,
  judgeCell,
  judgeControl,
} from '../../../../src/scenario-run/engine/verdicts.ts';
import {
  reasonCodes,
  type ExecutionReport,
  type ControlReport,
  type InvariantReport,
} from '../../../../src/chaos/model/run-report.ts';
import type { Verdict } from '../../../../src/chaos/model/verdict.ts';
import { controlProblems } from '../../../../src/chaos/result/controls.ts';

function invariant(verdict: Verdict, expected: Verdict = 'held'): InvariantReport {
  return {
    invariant: 'no-stale-write-accepted',
    verdict,
    expected,
    reportOnly: false,
    exercised: 1,
    note: 'as the judge said',
    witness: [],
    witnessLines: [],
  };
}

function execution(...invariants: readonly InvariantReport[]): ExecutionReport {
  return {
    arm: 'main',
    folder: '.',
    tookMs: 1,
    steps: [],
    faults: [],
    invariants,
    problems: [],
    schedulerLagMs: 0,
  };
}

const red: ControlReport = { mutate: 'resource-accepts-any', result: 'went-red', note: '' };

describe('cell outcome', () => {
  test('is passed only when every invariant held and no evidence is missing', () => {
    expect(cellOutcome(execution(invariant('held')), [])).toBe('passed');
    expect(cellOutcome(execution(invariant('held')), ['the pause is not proven'])).toBe(
      'inconclusive',
    );
    expect(cellOutcome(execution(invariant('not-exercised')), [])).toBe('inconclusive');
    expect(cellOutcome(execution(invariant('inconclusive')), [])).toBe('inconclusive');
  });

  test('is failed on a violation even if evidence is missing', () => {
    expect(cellOutcome(execution(invariant('violated')), ['a fault is not proven'])).toBe('failed');
  });

  test('is inconclusive after a clock step, even with a violation', () => {
    const problems = ['the clock of ci-7 was shifted by 936 ms'];
    const set = (main: ExecutionReport): ExecutionReport => ({
      ...main,
      problems,
      clockStepMs: 936,
    });
    expect(cellOutcome(set(execution(invariant('violated'))), problems)).toBe('inconclusive');
    const control = {
      mutate: 'resource-accepts-any',
      expect: { 'no-stale-write-accepted': 'violated' },
    } as const;
    expect(judgeControl(control, set(execution(invariant('violated'))))).toMatchObject({
      result: 'inconclusive',
      note: problems[0],
    });
  });

  test('is inverted when a violation is expected', () => {
    expect(cellOutcome(execution(invariant('violated', 'violated')), [])).toBe('passed');
    expect(cellOutcome(execution(invariant('held', 'violated')), [])).toBe('failed');
    const unproven = {
      ...execution(invariant('held', 'violated')),
      problems: ['a fault is not proven'],
    };
    expect(cellOutcome(unproven, unproven.problems)).toBe('inconclusive');
    expect(cellOutcome(execution(invariant('inconclusive', 'violated')), [])).toBe('inconclusive');
  });

  test('is never passed after an early stop, but keeps an earlier violation', () => {
    const deadline = { outcome: 'inconclusive', problem: 'the deadline was over' } as const;
    const cut = { ...execution(), problems: [deadline.problem], cutShort: deadline.problem };
    expect(judgeCell(cut, [], deadline)).toEqual({
      outcome: 'inconclusive',
      problems: [deadline.problem],
    });
    expect(judgeCell(undefined, [], deadline).outcome).toBe('inconclusive');
    expect(judgeCell(execution(invariant('held')), [red], deadline).outcome).toBe('inconclusive');
    const violated = execution(invariant('violated'));
    expect(judgeCell(violated, [], deadline).outcome).toBe('failed');
    const pressed = { outcome: 'interrupted', problem: 'interrupted' } as const;
    expect(judgeCell(violated, [], pressed).outcome).toBe('interrupted');
  });

  test('ignores report-only invariants', () => {
    const told = { ...invariant('violated'), reportOnly: true };
    expect(cellOutcome(execution(invariant('held'), told), [])).toBe('passed');
  });
});

describe('controls', () => {
  const spec = {
    mutate: 'resource-accepts-any',
    expect: { 'no-stale-write-accepted': 'violated' },
  } as const;

  test('fail as expected only if their declared invariant is violated', () => {
    expect(judgeControl(spec, execution(invariant('violated'))).result).toBe('went-red');
    expect(judgeControl(spec, execution(invariant('held'))).result).toBe('stayed-green');
    expect(judgeControl(spec, execution(invariant('inconclusive'))).result).toBe('inconclusive');
    const other = { ...invariant('violated'), invariant: 'takeover' };
    expect(judgeControl(spec, execution(other)).result).toBe('inconclusive');
  });

  test('must include at least one expected failure per cell', () => {
    const prevented: ControlReport = { mutate: 'x', result: 'prevented', note: 'own node' };
    const main = execution(invariant('held'));
    expect(controlProblems(main, [red, prevented])).toEqual([]);
    expect(controlProblems(main, [prevented])).toHaveLength(1);
    expect(controlProblems(main, [])).toHaveLength(1);
    expect(controlProblems(main, [red, { ...red, result: 'stayed-green' }])).toHaveLength(1);
    expect(controlProblems(main, [{ ...red, result: 'not-run' }])).toHaveLength(1);
  });

  test('are not needed where an expected violation was found', () => {
    expect(controlProblems(execution(invariant('violated', 'violated')), [])).toEqual([]);
  });
});

describe('reason codes', () => {
  const retried = (verdict: Verdict): readonly string[] =>
    reasonCodes.flatMap((code) =>
      retryReasons({ ...execution(invariant(verdict)), reasons: [code] }, undefined),
    );

  test('only lag and a clock step cause a retry, and never after a violation', () => {
    expect(retried('held')).toEqual(['scheduler-lag', 'clock-step']);
    expect(retried('violated')).toEqual([]);
  });
});
