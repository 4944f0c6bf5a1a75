import { describe, expect, test } from 'vitest';
import { judgeChecklist } from '../../../../src/release-gate/checklist/judge.ts';
import type {
  Answer,
  SavedAudit,
  PointResult,
  PointSources,
} from '../../../../src/release-gate/model/checklist.ts';
import type { CellReport, RunOutcome, RunReport } from '../../../../src/chaos/model/run-report.ts';
import { evidenceOf, waiverFor } from '../../../helpers/checklist.ts';
import { resultOfRun } from '../../../../src/chaos/result/of-run.ts';
import type { Waiver } from '../../../../src/locks/model/audit/waiver.ts';
import type { PointId } from '../../../../src/locks/model/audit/point-ids.ts';

const nowMs = Date.parse('2026-12-10T12:00:00Z');
const dayMs = 86_400_000;
const at = (daysAgo: number): string => new Date(nowMs - daysAgo * dayMs).toISOString();

const answer: Answer = {
  who: 'Orders team',
  when: '2026-12-01',
  expires: '2026-12-31',
  text: 'looked through all services',
  link: undefined,
  satisfied: true,
};

function audit(state: SavedAudit['checks'][number]['state'], daysAgo = 1, more = {}): SavedAudit {
  const check = { id: 'R04', severity: 'high', state, text: 'as found', ...more } as const;
  return { target: 'redis://h:1', at: at(daysAgo), failOn: 'med', checks: [check] };
}

type SavedRun = RunReport & { customWorkerScenarios: string[] };

const invariant = (name: string) => ({
  invariant: name,
  verdict: 'held' as const,
  expected: 'held' as const,
  reportOnly: false,
  exercised: 1,
  note: '',
  witness: [],
  witnessLines: [],
});
const fault = (name: string, proven = true) => ({
  id: name,
  fault: name,
  target: 'A',
  beganAtMs: 0,
  proven,
  evidence: [{ source: 'kernel', fact: '', proves: '', holds: proven }],
});
const main = (faults: readonly string[], proven = true): NonNullable<CellReport['main']> => ({
  arm: 'main',
  folder: 'main',
  tookMs: 1,
  steps: [],
  faults: faults.map((name) => fault(name, proven)),
  invariants: ['takeover', 'no-foreign-release', 'no-stale-write-accepted'].map(invariant),
  problems: [],
  schedulerLagMs: 0,
});

function run(outcome: RunOutcome, daysAgo = 1, execution?: CellReport['main']): SavedRun {
  const verdict = outcome === 'failed' ? 'violated' : 'held';
  const cell: CellReport = {
    scenario: 'paused-holder-resumes',
    title: '',
    column: 'redis',
    protocol: 'redis-fenced',
    target: 'redis://h:1',
    round: 1,
    outcome,
    problems: [],
    controls: [{ mutate: 'no-fence', result: 'went-red', note: '' }],
    main: execution ?? { ...main([]), invariants: [{ ...invariant('sum'), verdict }] },
  };
  return {
    schemaVersion: 1,
    runId: `run-${daysAgo}`,
    tool: '0',
    startedAt: at(daysAgo),
    tookMs: 1,
    seed: '1',
    planHash: '',
    outcome,
    exitCode: 0,
    undoFailed: false,
    cells: [cell],
    notApplicable: [],
    customWorkerScenarios: [cell.scenario],
  };
}

function point(
  id: PointId,
  given: Partial<PointSources>,
  { audits = [], runs = [] }: { audits?: SavedAudit[]; runs?: SavedRun[] } = {},
): PointResult {
  const sources = { checks: [], scenarios: [], maxAgeMs: 7 * dayMs, answer: undefined, ...given };
  const checklist = { file: 'c.yaml', service: 'orders', points: new Map([[id, sources]]) };
  const results = runs.map((one) => resultOfRun(one, one.customWorkerScenarios));
  const report = judgeChecklist(checklist, evidenceOf({ audits, results, nowMs }));
  const found = report.points.find((one) => one.id === id);
  if (found === undefined) throw new Error(`no point ${id}`);
  return found;
}

const states = (of: PointResult) => [of.state, ...of.sources.map(({ state }) => state)];
const check = { checks: ['R04'] };
const scenario = { scenarios: ['paused-holder-resumes'] };

describe('a checklist point', () => {
  test('is unanswered without sources', () => {
    expect(states(point('isolation', {}))).toEqual(['unanswered', 'missing']);
  });

  test.each([
    ['passed', 'answered', 'ok'],
    ['failed', 'failed', 'contradicted'],
    ['inconclusive', 'unanswered', 'missing'],
  ] as const)('with scenario outcome %s is %s', (outcome, state, source) => {
    expect(states(point('fence-source', scenario, { runs: [run(outcome)] }))).toEqual([
      state,
      source,
    ]);
  });

  test.each([
    ['pass', 'answered', 'ok'],
    ['fail', 'failed', 'contradicted'],
    ['unknown', 'unanswered', 'unknown'],
  ] as const)('with check result %s is %s', (said, state, source) => {
    expect(states(point('isolation', check, { audits: [audit(said)] }))).toEqual([state, source]);
  });

  test("does not fail on a finding below the audit's --fail-on level", () => {
    const audits = [audit('fail', 1, { severity: 'low' })];
    expect(states(point('isolation', check, { audits }))).toEqual(['answered', 'below-threshold']);
  });

  test('ignores a stale pass but counts a stale failure', () => {
    const old = (of: SavedAudit) => states(point('isolation', check, { audits: [of] }));
    expect(old(audit('pass', 8))).toEqual(['unanswered', 'stale']);
    expect(old(audit('fail', 8))).toEqual(['failed', 'contradicted']);
    const late = point('fence-source', scenario, { runs: [run('passed', 8)] });
    expect(states(late)).toEqual(['unanswered', 'stale']);
  });

  test('uses the newest audit of each target and the newest run', () => {
    const audits = [audit('pass', 1), audit('fail', 2)];
    expect(point('isolation', check, { audits }).state).toBe('answered');
    const other = { ...audit('fail', 2), target: 'redis://other:1' };
    expect(point('isolation', check, { audits: [...audits, other] }).state).toBe('failed');
    const runs = [run('failed', 3), run('passed', 1)];
    expect(point('fence-source', scenario, { runs }).state).toBe('answered');
  });

  test.each([
    ['fail', '2026-12-10', 'answered'],
    ['unknown', '2026-12-10', 'answered'],
    ['fail', '2026-12-09', 'failed'],
  ] as const)(
    'with the result %s, and a waiver until %s in its audit, is %s',
    (said, expires, state) => {
      const waiver = { owner: 'Storage', reason: 'see OPS-88', expires };
      expect(point('isolation', check, { audits: [audit(said, 1, { waiver })] }).state).toBe(state);
      expect(point('isolation', check, { audits: [audit(said, 8, { waiver })] }).state).not.toBe(
        'answered',
      );
    },
  );

  test('accepts no sign-off for an unknown result or for missing evidence', () => {
    const unknown = { audits: [audit('unknown')] };
    expect(point('isolation', { ...check, answer }, unknown).state).toBe('unanswered');
    expect(point('isolation', { ...check, answer }).state).toBe('unanswered');
    expect(point('fence-source', { ...scenario, answer }).state).toBe('unanswered');
  });

  test('fails when evidence contradicts the sign-off', () => {
    const failed = { audits: [audit('fail')] };
    expect(point('isolation', { ...check, answer }, failed).state).toBe('failed');
  });

  test('reports missing evidence if none of its checks applies', () => {
    const audits = [audit('not-applicable')];
    expect(states(point('isolation', check, { audits }))).toEqual([
      'unanswered',
      'idle',
      'missing',
    ]);
  });

  test.each([
    { who: 'Your Name' },
    { text: 'What you checked, and the result' },
    { text: 'TODO' },
    { text: '[tbd] ask ops' },
    { text: '???' },
  ])('is not answered by the example %j', (example) => {
    expect(point('writers', { answer: { ...answer, ...example } }).state).toBe('unanswered');
  });

  test('fails if the answer is not satisfied', () => {
    const no = { ...answer, satisfied: false };
    expect(states(point('writers', { answer: no }))).toEqual(['failed', 'contradicted']);
  });

  test('is unanswered from the day after its answer expires', () => {
    const last = { ...answer, expires: '2026-12-10' };
    expect(point('writers', { answer: last }).state).toBe('answered');
    const ended = { ...answer, expires: '2026-12-09' };
    expect(states(point('writers', { answer: ended }))).toEqual(['unanswered', 'stale']);
  });

  test('requires a sign-off in addition to evidence if it is manual', () => {
    const given = { audits: [audit('pass')] };
    expect(states(point('failover', check, given))).toEqual(['unanswered', 'ok', 'missing']);
    expect(point('failover', { ...check, answer }, given).state).toBe('answered');
  });

  test('can select a matrix column by name', () => {
    const runs = [run('passed')];
    const on = (column: string) =>
      point('fence-source', { scenarios: [`paused-holder-resumes@${column}`] }, { runs }).state;
    expect([on('redis'), on('etcd')]).toEqual(['answered', 'unanswered']);
  });
});

describe('the fault tests', () => {
  const covered = (execution: CellReport['main']) =>
    point('fault-tests', scenario, { runs: [run('passed', 1, execution)] });

  test('are answered when every kind of fault is proven', () => {
    for (const failover of ['lose-primary', 'change-leader', 'partition']) {
      expect(covered(main(['pause', failover])).state).toBe('answered');
    }
  });

  test.each(['owner', 'fence-checked', 'fault-tests'] as const)(
    'answer %s only with a custom worker or a sign-off',
    (id) => {
      const custom = run('passed', 1, main(['pause', 'lose-primary']));
      const builtIn = { runs: [{ ...custom, customWorkerScenarios: [] }], audits: [audit('pass')] };
      expect(point(id, { ...check, ...scenario }, builtIn).state).toBe('unanswered');
      expect(point(id, check, builtIn).state).toBe('unanswered');
      expect(point(id, { ...scenario, answer }, builtIn).state).toBe('answered');
      expect(point(id, scenario, { runs: [custom] }).state).toBe('answered');
      // This run passed, but did not test the point's invariant.
      expect(point(id, scenario, { runs: [run('passed')] }).state).toBe('unanswered');
    },
  );

  test('are unanswered if a fault is missing or unproven, and name the missing fault', () => {
    const found = covered(main(['pause', 'failover']));
    expect(found.state).toBe('unanswered');
    expect(found.sources.at(-2)).toMatchObject({
      text: 'no run of your own code covers failover',
    });
    expect(covered(main(['pause', 'lose-primary'], false)).state).toBe('unanswered');
  });
});

test('failed takes precedence over unanswered, and twelve answers without a test need a waiver', () => {
  const judge = (points: ReadonlyMap<PointId, PointSources>, waivers: Waiver[] = []) =>
    judgeChecklist({ file: '', service: '', points }, evidenceOf({ nowMs, waivers })).verdict;
  const sources = { checks: [], scenarios: [], maxAgeMs: 1 };
  expect(judge(new Map())).toBe('unanswered');
  const no = { ...sources, answer: { ...answer, satisfied: false } };
  expect(judge(new Map([['writers', no]]))).toBe('failed');
  const ids = judgeChecklist(
    { file: '', service: '', points: new Map() },
    evidenceOf({ nowMs }),
  ).points.map(({ id }) => id);
  expect(ids).toHaveLength(12);
  const signed = new Map(ids.map((id) => [id, { ...sources, answer }]));
  expect(judge(signed)).toBe('unanswered');
  expect(judge(signed, [waiverFor({ id: 'untested-program', scope: 'no-test' })])).toBe('passed');
});
