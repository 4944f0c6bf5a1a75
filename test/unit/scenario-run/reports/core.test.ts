import { expect, test } from 'vitest';
import { withRunOutcome } from '../../../../src/chaos/result/of-run.ts';
import { coreSituations, isCoreRun } from '../../../../src/chaos/model/core.ts';
import type {
  CellReport,
  InvariantReport,
  NotApplicable,
  RunReport,
} from '../../../../src/chaos/model/run-report.ts';
import { plainPaint } from '../../../../src/base/platform/terminal/paint.ts';
import { rowsOf } from '../../../../src/chaos/reports/recap.ts';
import { renderCore } from '../../../../src/scenario-run/reports/core-terminal.ts';
import { runDocument } from '../../../../src/scenario-run/reports/document.ts';
import { coreResults } from '../../../../src/scenario-run/reports/core.ts';
import {
  causeLines,
  nextStep,
  resultSentences,
} from '../../../../src/scenario-run/reports/recap.ts';
import { coreRows } from '../../../helpers/core-table.ts';

const coreScenarios = Object.values(coreSituations).map(({ scenario }) => scenario);
const [pause = '', replica = '', primary = ''] = coreScenarios;
const others = Array.from({ length: 8 }, (_, at) => `mutual-exclusion:level-${at + 1}`).join(', ');
const long = 'a long explanation '.repeat(40);

function cell(
  scenario: string,
  outcome: CellReport['outcome'],
  first: Partial<InvariantReport> = {},
): CellReport {
  const problems = outcome === 'inconclusive' ? [long] : [];
  const invariants = Array.from({ length: 9 }, (_, at): InvariantReport => ({
    invariant: `mutual-exclusion:level-${at}`,
    verdict: 'held',
    expected: 'held',
    reportOnly: false,
    exercised: 1,
    note: long,
    witness: [],
    witnessLines: [],
    ...(at === 0 && first),
  }));
  const main = { arm: 'main', folder: '.', tookMs: 0, schedulerLagMs: 0, invariants, problems };
  return {
    scenario,
    title: 't',
    column: 'redis',
    kind: 'redis',
    protocol: 'redis-fenced',
    target: 'redis://h:1',
    round: 1,
    outcome,
    problems,
    main: { ...main, steps: [], faults: [] },
    controls: [{ mutate: 'm', result: 'went-red', note: '' }],
  };
}

function reportOf(cells: readonly CellReport[], rest: Partial<NotApplicable> = {}): RunReport {
  const notApplicable = coreScenarios
    .filter((name) => cells.every(({ scenario }) => scenario !== name))
    .map((scenario) => ({ scenario, title: 't', column: 'redis', reason: 'the reason', ...rest }));
  const header = { runId: 'r', tool: '0', startedAt: '', tookMs: 1, seed: '1', planHash: '' };
  return withRunOutcome({
    schemaVersion: 1,
    ...header,
    isCore: true,
    undoFailed: false,
    cells,
    notApplicable,
  });
}

function firstRow(report: RunReport): readonly string[] | undefined {
  return coreRows(report)[0]?.slice(1);
}

test('an invariant is held only with complete evidence, in every round', () => {
  const cells = [
    cell(pause, 'inconclusive'),
    cell(replica, 'passed'),
    { ...cell(replica, 'unreachable'), round: 2, main: undefined },
    cell(primary, 'passed', { verdict: 'violated', expected: 'violated' }),
  ];
  expect(firstRow(reportOf(cells))).toEqual(['inconclusive', 'unreachable', 'violated *']);
});

test('a missing permission differs from a fault that the system cannot have', () => {
  const cells = [cell(pause, 'passed')];
  expect(firstRow(reportOf(cells))).toEqual(['held', 'not applicable', 'not applicable']);
  const denied = reportOf(cells, { lacksPermission: true, requested: true });
  expect(firstRow(denied)).toEqual(['held', 'not permitted', 'not permitted']);
  expect(renderCore(denied, plainPaint, 200).at(-1)).toContain(
    `left out: ${replica}, ${primary} ·`,
  );
});

test('long explanations are shortened to one screen, and each situation keeps its own', () => {
  const report = reportOf([
    cell(pause, 'failed', { verdict: 'violated' }),
    cell(replica, 'inconclusive'),
    cell(primary, 'failed', { expected: 'violated' }),
  ]);
  expect(firstRow(report)).toEqual(['VIOLATED', 'inconclusive', 'held']);
  const lines = renderCore(report, plainPaint, 80);
  expect(rowsOf(lines)).toBe(lines.length);
  expect(lines.length).toBeLessThanOrEqual(22);
  const notes = lines.flatMap((line) => /^(?:Pause(?=:)|Replica|Primary)/.exec(line) ?? []);
  expect(notes).toEqual(['Pause', 'Replica', 'Primary']);
});

test('a violation that several situations share is spelled out once', () => {
  const broken = (name: string, note: string) =>
    cell(name, 'failed', { verdict: 'violated', note });
  const report = reportOf([
    broken(pause, 'sum 9'),
    broken(replica, 'sum 9'),
    broken(primary, 'sum 8'),
  ]);
  expect(
    coreResults(report)[0]
      ?.notes.flat()
      .map(({ text }) => text),
  ).toEqual([
    'Pause: mutual-exclusion:level-0 was violated: sum 9.',
    'Replica loss: the same as for "Pause".',
    'Primary loss: mutual-exclusion:level-0 was violated: sum 8.',
  ]);
});

test('a run of an earlier version, or one shard of a run, has the ordinary report', () => {
  const report = reportOf([cell(pause, 'passed')]);
  expect(isCoreRun(report)).toBe(true);
  expect(isCoreRun({ ...report, shard: {} })).toBe(false);
  expect(isCoreRun({ ...report, isCore: undefined })).toBe(false);
});

test('the end of a matrix says for each system what broke, and counts only what held throughout', () => {
  const onEtcd = (one: CellReport): CellReport => ({
    ...one,
    column: 'etcd',
    kind: 'etcd',
    hasLeader: true,
  });
  const report = reportOf([
    cell(pause, 'passed'),
    cell(replica, 'passed'),
    cell(primary, 'passed', { verdict: 'violated', expected: 'violated' }),
    onEtcd(cell(pause, 'failed', { verdict: 'violated' })),
    onEtcd(cell(replica, 'inconclusive', { verdict: 'inconclusive' })),
  ]);
  expect(resultSentences(report)).toEqual([
    {
      text: `On redis: violated as expected in primary loss: mutual-exclusion:level-0; held throughout: ${others}`,
      tone: 'warn',
    },
    {
      text: 'On etcd: VIOLATED in pause: mutual-exclusion:level-0',
      tone: 'bad',
    },
  ]);
  expect(renderCore(report, plainPaint).slice(-22).join('\n')).toMatch(/On redis: .*\nOn etcd: /s);
});

test('a verdict of a scenario without complete evidence is not listed as held', () => {
  const report = reportOf([cell(pause, 'passed'), cell(replica, 'inconclusive')]);
  expect(resultSentences({ ...report, isCore: undefined })).toEqual([
    { text: 'On redis: held: none; no verdict for 1 scenario', tone: 'warn' },
  ]);
});

test('an invariant that one situation does not check, or may not test, is not listed as held', () => {
  const rest = [cell(replica, 'passed'), cell(primary, 'passed')];
  const partial = reportOf([cell(pause, 'passed', { invariant: 'takeover' }), ...rest]);
  expect(resultSentences(partial)[0]?.text).toBe(`On redis: held throughout: ${others}`);
  const denied = reportOf([cell(pause, 'passed')], { lacksPermission: true });
  expect(resultSentences(denied)[0]?.text).not.toContain('held');
});

test("the user's invariant comes first, and takes no meaning or advice from a built-in namesake", () => {
  const own = { invariant: 'fence-strictly-grows', origin: 'custom', verdict: 'violated' } as const;
  const broken = cell(replica, 'failed', own);
  const report = reportOf([cell(pause, 'passed'), broken]);
  expect(coreResults(report)[0]?.results[0]).toMatchObject({
    invariant: own.invariant,
    meaning: undefined,
  });
  expect(nextStep(report, broken)).toEqual([]);
});

test.each([
  ['mutual-exclusion:effect', /reject stale writes/],
  ['fence-strictly-grows', /token from the database/],
  ['effect-at-most-once', /idempotency key/],
  ['no-foreign-release', /Check the owner/],
])('the next step after a violation of %s fits it', (invariant, remedy) => {
  const broken = cell(pause, 'failed', { invariant, verdict: 'violated' });
  expect(nextStep(reportOf([broken]), broken)[0]?.text).toMatch(remedy);
});

test('a resource that refused the stale write is not told to begin doing so', () => {
  const broken = cell(pause, 'failed', {
    invariant: 'mutual-exclusion:service',
    verdict: 'violated',
  });
  const events = [
    { kind: 'request', channel: 'resource', outcome: 'fail', text: 'write', position: 0 },
  ] as const;
  const saved = { ...broken, main: broken.main && { ...broken.main, events } };
  expect(nextStep(reportOf([broken]), broken)[0]?.text).toContain('reject stale writes');
  expect(nextStep(reportOf([saved]), saved)[0]?.text).toContain('fencepost audit');
});

test('no next step is invented for an unknown invariant, or without a verdict', () => {
  const broken = cell(pause, 'failed', { invariant: 'own-rule', verdict: 'violated' });
  expect(nextStep(reportOf([broken]), broken)).toEqual([]);
  expect(nextStep(reportOf([cell(pause, 'inconclusive')]), undefined)).toEqual([]);
  expect(nextStep(reportOf([cell(pause, 'passed')]), undefined)[0]?.text).toContain('test init');
});

test('the reason why an invariant should hold is not given as the cause of its violation', () => {
  const found = { verdict: 'violated', because: 'as planned', note: 'as seen' } as const;
  const causeOf = (expected: 'held' | 'violated') =>
    causeLines(cell(pause, 'failed', { ...found, expected }))[0]?.text;
  expect(causeOf('held')).toContain('as seen');
  expect(causeOf('violated')).toContain('as planned');
});

test('statements that fail without a fault say so first, and always get a next step', () => {
  const broken = (fault: string | undefined): CellReport => ({
    ...cell(`shop.${fault ?? 'in-turn'}`, 'failed', { verdict: 'violated', origin: 'custom' }),
    situation: { scenario: 'shop', fault },
  });
  const report = { ...reportOf([broken(undefined), broken('pause')]), notApplicable: [] };
  expect(coreResults(report)[0]?.notes[0]?.[0]?.text).toContain('even without a fault');
  expect(nextStep(report, report.cells[0])[0]?.text).toContain('fixing-violations.md');
});

test('the page has no sentences about the result before its table', () => {
  const report = reportOf(coreScenarios.map((name) => cell(name, 'passed')));
  const [first] = runDocument(report, () => undefined).blocks;
  expect(first?.kind === 'section' && first.blocks[0]?.kind).toBe('table');
});
