/** What the gate makes of saved results, and of damage to them. */
import fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  decisionSpan,
  isDecided,
  waiverLines,
} from '../../../../src/release-gate/reports/decision.ts';
import { parseWaivers } from '../../../../src/release-gate/file/waivers-schema.ts';
import { waiverFor } from '../../../helpers/checklist.ts';
import {
  original,
  type Saved,
  daysLater,
  checks,
  judge,
  pick,
  set,
  reportOf,
  mainOf,
  setCells,
  setTrials,
  required,
  elsewhere,
  storedLimits,
  target,
} from './saved-evidence.ts';

const damages: Record<string, (saved: Saved, seed: number) => unknown> = {
  'remove a kind of result': (saved, seed) =>
    set(saved, { [pick(['audits', 'runs', 'tests'], seed) ?? '']: [] }),
  'remove a check': ({ audits: [audit] }, seed) =>
    set(audit, { checks: audit?.checks.toSpliced(seed % 3, 1) }),
  'remove the scripts of a fault': ({ runs: [run] }, seed) =>
    set(run, {
      cells: run?.cells.filter(({ situation }) => situation?.fault !== pick(required, seed)),
    }),
  'remove an execution': ({ runs: [run] }, seed) =>
    set(pick(run?.cells ?? [], seed), { main: undefined }),
  'remove the faults of an execution': (saved, seed) => set(mainOf(saved, seed), { faults: [] }),
  'remove its verdicts': (saved, seed) => set(mainOf(saved, seed), { invariants: [] }),
  'remove a proof': (saved, seed) =>
    set(pick(mainOf(saved, seed)?.faults ?? [], seed), { proven: false }),
  'remove a planned trial': ({ tests: [app] }, seed) => {
    const gone = pick(app?.trials.filter(({ pair }) => !pair) ?? [], seed);
    return set(app, { trials: app?.trials.filter((one) => one !== gone) });
  },
  'remove the digest of the code': ({ tests }) =>
    set(tests[0]?.origin?.source, { tree: undefined }),
  'remove the takeovers': (saved) => setTrials(saved, { takeover: false }),
  'remove what trials exercised': (saved) => setTrials(saved, { exercised: [] }),
  'age a result': (saved, seed) =>
    set(reportOf(saved, seed), { startedAt: daysLater(-7 - (seed % 900)) }),
  'age the audit': ({ audits }, seed) => set(audits[0], { at: daysLater(-7 - (seed % 900)) }),
  'change the code': (saved, seed) =>
    set(saved, { changedFile: pick(['setup.sql', 'wallet.yaml', 'payout.js'], seed) }),
  'relabel as the lab': (saved, seed) =>
    set(pick([...saved.audits, ...saved.runs, ...saved.tests], seed)?.deployment, { place: 'lab' }),
  'relabel as other servers': (saved, seed) =>
    set(reportOf(saved, seed)?.deployment, { target: elsewhere }),
  'relabel the audit': ({ audits }, seed) =>
    set(audits[0], { target: pick([elsewhere, 'etcd://other.example.com:2379'], seed) }),
  'relabel the run as etcd': (saved) => setCells(saved, { kind: 'etcd' }),
  'relabel the test as etcd': ({ tests }) => set(tests[0]?.lock, { system: 'etcd' }),
  'relabel a verdict': (saved, seed) =>
    set(mainOf(saved, seed)?.invariants[0], {
      verdict: pick(['violated', 'inconclusive', 'not-exercised'], seed),
    }),
  'relabel a violation as expected': (saved, seed) =>
    set(mainOf(saved, seed)?.invariants[0], { verdict: 'violated', expected: 'violated' }),
  'relabel the failover as planned': ({ runs }) =>
    runs
      .flatMap(({ cells }) => cells.flatMap(({ main }) => main?.faults ?? []))
      .filter(({ fault }) => fault === 'lose-primary')
      .map((one) => set(one, { fault: 'failover' })),
  'relabel the test as a replay': ({ tests }) => set(tests[0]?.origin, { only: 'pause:mail:1' }),
  'relabel the test as a sample': ({ tests }) => set(tests[0]?.origin, { isSample: true }),
  'add a file with the name of a passed one': ({ files }, seed) =>
    files.push([pick(files, seed)?.[0] ?? '', 'refund.yaml']),
  'relabel a result as that of another file': ({ files }, seed) =>
    set(pick(files, seed), { 1: 'other.yaml' }),
  'leave the failover to written steps of other code': (saved) => {
    setCells(saved, { situation: undefined, scenario: 'wallet' });
    return set(saved.tests[0]?.deployment, { place: 'lab' });
  },
  'leave a fault behind': (saved, seed) =>
    set(reportOf(saved, seed), { undoFailed: true, exitCode: 7 }),
};

test('the saved results are a clean pass', () => {
  expect(judge(original)).toMatchObject({
    verdict: 'passed',
    risks: [],
    notCounted: [],
    untestedFiles: [],
  });
});

test.each(Object.keys(damages))('no pass is left if you %s, alone or with other damage', (name) => {
  const others = fc.subarray(Object.keys(damages), { maxLength: 1 });
  const property = fc.property(fc.nat(), others, (seed, more) => {
    const saved = structuredClone(original);
    for (const one of [name, ...more]) {
      damages[one]?.(saved, seed);
      expect(judge(saved).verdict).not.toBe('passed');
    }
  });
  fc.assert(property, { numRuns: 20 });
});

test.each([
  ['live', 'passed'],
  ['lab', 'failed'],
])(
  'after a failure on the cluster, a pass of the same code on %s servers leaves it %s',
  (place, verdict) => {
    const [failed, later] = [structuredClone(original), structuredClone(original)];
    set(mainOf(failed, 0)?.invariants[0], { verdict: 'violated' });
    set(later.runs[0], { startedAt: daysLater(0.5), deployment: { place, target } });
    expect(judge({ ...original, runs: [...failed.runs, ...later.runs] }).verdict).toBe(verdict);
  },
);

/** With a waiver for each finding that it reports. */
const judgeWaived = (saved: Saved) => judge(saved, judge(saved).findings.map(waiverFor));

test.each(['etcd', 'redis'])('no waiver ships a file for %s that never ran', (kind) => {
  const report = judgeWaived({ ...original, files: [...original.files, ['mail', 'mail', [kind]]] });
  expect(report).toMatchObject({ verdict: 'unanswered', untestedFiles: [{ file: 'mail' }] });
  expect(decisionSpan(report).text).toContain('not tested: mail');
});

test('the file of another lock system needs a pass on that system', () => {
  const other = structuredClone(original.tests);
  set(other[0], { name: 'mail', lock: { ...other[0]?.lock, system: 'etcd' } });
  const files: Saved['files'] = [...original.files, ['mail', 'mail', ['etcd']]];
  const saved = { ...original, tests: [...original.tests, ...other], files };
  expect(judge(saved).verdict).toBe('passed');
  set(other[0]?.trials[0], { outcome: 'inconclusive', problem: { code: 'x', message: 'x' } });
  expect(judgeWaived(saved).verdict).toBe('unanswered');
});

test('no waiver ships a test that checked no data', () => {
  const saved = structuredClone(original);
  set(saved.tests[0], { verdicts: saved.tests[0]?.verdicts.filter(({ builtIn }) => builtIn) });
  expect(judgeWaived(saved)).toMatchObject({
    verdict: 'unanswered',
    untestedFiles: [{ file: 'payout-job', reason: expect.stringContaining('no data') as string }],
  });
});

test('no waiver replaces a failover that the lab can test', () => {
  const saved = structuredClone(original);
  const isPause = ({ fault }: { fault: string }) => fault === 'pause';
  const { trials = [], planned = [] } = saved.tests[0] ?? {};
  set(saved.tests[0], {
    faults: ['pause'],
    trials: trials.filter(isPause),
    planned: planned.filter(isPause),
  });
  const { verdict, points } = judgeWaived(saved);
  expect(verdict).toBe('unanswered');
  expect(points.at(-1)?.sources).toContainEqual(
    expect.objectContaining({ state: 'missing', need: 'test' }),
  );
});

const tolerated = {
  fault: 'pause',
  invariant: 'no-oversell',
  kind: 'sql',
  confirmed: true,
  tolerated: 'rare',
};

test('a tolerated violation leads the decision, and needs the waiver that is printed', () => {
  const saved = structuredClone(original);
  set(saved.tests[0], { findings: [tolerated] });
  const report = judge(saved);
  expect(report.points[7]?.areRisksAccepted).toBe(false);
  expect(decisionSpan(report).text).toMatch(
    /^Do not ship wallet yet: no-oversell was violated under pause/,
  );
  const printed = waiverLines(report).join('\n');
  const paste = (text: string) => judge(saved, parseWaivers(text, '', [], Date.parse(report.at)));
  const filled = printed.replaceAll('TODO', 'Payments');
  expect(decisionSpan(paste(filled)).text).toMatch(
    /^Ship wallet: no-oversell was violated under pause/,
  );
  for (const text of [
    printed,
    filled.replace(/scope: ".*?"/, 'scope: "*"'),
    filled.replace('/pause', '/cut'),
    filled.replace(/expires: \S+/, 'expires: 2020-01-01'),
  ])
    expect(paste(text).verdict, text).toBe('unanswered');
});

test('a limited test on the cluster is named, and its tolerated violation is a risk', () => {
  const limited = structuredClone(original.tests);
  set(limited[0], { runId: 'limited', startedAt: daysLater(0.5) });
  set(limited[0]?.origin, { only: 'pause:mail:1' });
  const saved = { ...original, tests: [...original.tests, ...limited] };
  expect(judge(saved)).toMatchObject({
    verdict: 'passed',
    notCounted: [expect.stringContaining('in run limited')],
  });
  set(limited[0], { findings: [tolerated] });
  expect(judge(saved)).toMatchObject({
    verdict: 'unanswered',
    findings: [{ id: 'tolerated-violation' }],
  });
});

test('the pass of a release without real pauses is a risk, as is any pass under a limit', () => {
  const saved = structuredClone(original);
  set(saved.tests[0]?.progress, { limitedFaults: storedLimits });
  const report = judge(saved);
  expect(report).toMatchObject({
    verdict: 'unanswered',
    findings: [{ id: 'untested-orderings', scope: 'payout-job' }],
  });
  const results = report.invariantResults.filter(({ subject }) => subject === 'payout-job');
  expect(new Set(results.map(({ isPartial }) => isPartial))).toEqual(new Set([true]));
  expect(judgeWaived(saved).verdict).toBe('passed');
});

test('a pass under a limit replaces neither a whole pass nor a failure', () => {
  const limited = structuredClone(original.tests);
  set(limited[0], { runId: 'limited', startedAt: daysLater(0.5) });
  set(limited[0]?.progress, { limitedFaults: ['pause'] });
  const saved = structuredClone({ ...original, tests: [...original.tests, ...limited] });
  expect(judge(saved).verdict).toBe('passed');
  set(saved.tests[0], { findings: [{ ...tolerated, tolerated: undefined }] });
  expect(judgeWaived(saved).verdict).toBe('failed');
});

test('the situations alone are not the whole test of a file without "faults"', () => {
  const report = judge(original, [], checks, { faults: undefined });
  expect(report.verdict).toBe('unanswered');
  expect(report.points.at(-1)?.sources).toContainEqual(
    expect.objectContaining({ source: 'test payout-job (overlap)', state: 'missing' }),
  );
});

test('a signature does not excuse two files with one name', () => {
  const files: Saved['files'] = [...original.files, ['wallet', 'refund.yaml']];
  expect(judge({ ...original, files }).verdict).toBe('unanswered');
});

test.each([
  [{ id: 'R09', severity: 'high' }, 'failed'],
  [{ id: 'S04', severity: 'high' }, 'failed'],
  [{ id: 'R12', severity: 'med' }, 'failed'],
  [{ id: 'R08', severity: 'low' }, 'unanswered'],
  [{ id: 'R16', severity: 'high' }, 'unanswered'],
  [{ id: 'R21', severity: 'med' }, 'unanswered'],
  [{ id: 'R09', severity: 'high', state: 'unknown' }, 'unanswered'],
] as const)(
  'the check %j, which no point lists, leaves it %s until it is waived',
  (check, verdict) => {
    const failed = { state: 'fail', text: 'found', ...check } as const;
    const audits = original.audits.map((one) => ({ ...one, checks: [...one.checks, failed] }));
    const saved = { ...original, audits };
    expect(judge(saved)).toMatchObject({ verdict, findings: [{ id: check.id }] });
    expect(judge(saved, [waiverFor({ id: check.id, scope: 'etcd://*' })]).verdict).toBe(verdict);
    expect(judge(saved, [waiverFor({ id: check.id, scope: 'redis*' })]).verdict).toBe('passed');
  },
);

test.each([
  ['violated', 'held', 'failed'],
  ['held', 'violated', 'passed'],
])('code that was %s, then changed and %s, and then restored has %s', (first, second, verdict) => {
  const [restored, changed] = [structuredClone(original), structuredClone(original)];
  set(mainOf(restored, 0)?.invariants[0], { verdict: first });
  set(mainOf(changed, 0)?.invariants[0], { verdict: second });
  set(changed.runs[0], {
    startedAt: daysLater(0.5),
    sources: { wallet: { paths: [], files: { 'edit.sql': '' } } },
  });
  const runs = [...restored.runs, ...changed.runs];
  expect(judge({ ...original, runs, changedFile: 'edit.sql' })).toMatchObject({
    verdict,
    risks: [],
  });
});

test('a failure decides, unless a test can still replace it', () => {
  const failed = structuredClone(original);
  set(mainOf(failed, 0)?.invariants[0], { verdict: 'violated' });
  const audited = (more: object) => {
    const saved = structuredClone(original);
    set(saved.audits[0]?.checks[0], { state: 'fail', severity: 'high', ...more });
    return saved;
  };
  const all = [
    failed,
    audited({}),
    { ...failed, changedFile: 'wallet.yaml' },
    audited({ assumesLease: true }),
  ];
  expect(all.map((one) => judge(one)).map((one) => [one.verdict, isDecided(one)])).toEqual([
    ['failed', true],
    ['failed', true],
    ['failed', false],
    ['failed', false],
  ]);
});

test('the table of invariants has the data of a violation', () => {
  const failed = structuredClone(original);
  set(mainOf(failed, 0)?.invariants[0], { verdict: 'violated', rows: [{ paid: '200' }] });
  const findings = judge(failed).coverage.flatMap(({ finding }) => finding ?? []);
  expect(findings).toEqual([expect.stringContaining('paid = 200')]);
});

test('with statements alone, only a waiver accepts that the program was not run', () => {
  const saved: Saved = { ...original, tests: [], files: [['wallet']] };
  expect(judge(saved)).toMatchObject({
    verdict: 'unanswered',
    isProgramUntested: true,
    findings: [{ id: 'untested-program', scope: 'statements-only' }],
  });
  expect(judgeWaived(saved).verdict).toBe('passed');
});

test('an audit, a run and a test on one cluster name it once, with each version', () => {
  expect(judge(original).servers).toEqual([`${target} (Redis 7.0.15, PostgreSQL 15.18)`]);
});

test('no waiver is offered for an unknown X01 while a test can settle it', () => {
  const unknown = { id: 'X01', severity: 'high', state: 'unknown', text: 'no profile' } as const;
  const audits = original.audits.map((one) => ({ ...one, checks: [...one.checks, unknown] }));
  const judgeWith = (changes: Partial<Saved>) =>
    judge({ ...original, audits, runs: [], files: [['payout-job']], ...changes }, [], {
      'fence-checked': ['X01'],
    });
  const stale = judgeWith({ changedFile: 'payout.js' });
  expect(stale.points[7]).toMatchObject({
    state: 'unanswered',
    sources: expect.arrayContaining([
      expect.objectContaining({ state: 'stale', text: 'changed, so repeat it', need: 'test' }),
    ]) as unknown,
  });
  const untested = judgeWith({ tests: [] });
  expect(untested.points[7]?.state).toBe('unanswered');
  for (const report of [stale, untested]) expect(waiverLines(report).join()).not.toContain('X01');
  expect(waiverLines(judgeWith({ tests: [], files: [] })).join()).toContain('X01');
});
