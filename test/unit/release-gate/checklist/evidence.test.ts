/** The fixtures are a saved audit, run and test of correct code on one Sentinel cluster. */
import { readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { gunzipSync } from 'node:zlib';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { judgeChecklist } from '../../../../src/release-gate/checklist/judge.ts';
import { readSavedAudits } from '../../../../src/release-gate/file/saved-audit.ts';
import { resultOfRun } from '../../../../src/chaos/result/of-run.ts';
import { resultOfTest } from '../../../../src/chaos/result/of-test.ts';
import type { AppReport } from '../../../../src/chaos/model/app-report.ts';
import type { CellReport, RunReport } from '../../../../src/chaos/model/run-report.ts';
import { decisionSpan } from '../../../../src/release-gate/reports/checklist.ts';
import { evidenceOf } from '../../../helpers/checklist.ts';
import { pointIds, type PointId } from '../../../../src/locks/model/audit/point-ids.ts';

const pathOf = (name: string) =>
  fileURLToPath(new URL(`../../../fixtures/gate/${name}`, import.meta.url));
const read = (name: string): unknown =>
  JSON.parse(gunzipSync(readFileSync(pathOf(name))).toString());
const fileOf = (name: string, file = name, kinds: string[] = []) => ({
  name,
  file,
  kinds,
  isApplication: name !== 'wallet',
  isSource: () => file === name,
});
const original = {
  audits: await readSavedAudits(pathOf('audit.json')),
  runs: [read('run.json.gz') as RunReport],
  tests: [read('test.json.gz') as AppReport],
  changedFile: '',
  files: [['wallet'], ['payout-job']] as Parameters<typeof fileOf>[],
};
type Saved = typeof original;

const dayMs = 86_400_000;
const { at = '', target } = original.audits[0] ?? {};
const daysLater = (days: number) => new Date(Date.parse(at) + days * dayMs).toISOString();
const checks: Partial<Record<PointId, string[]>> = { isolation: ['R04'], failover: ['S02', 'S03'] };
const answer = {
  who: 'Payments',
  when: '2026-01-01',
  expires: '2099-01-01',
  text: 'reviewed',
  link: undefined,
  satisfied: true,
};

/** Every point is signed, because a signature must not hide a gap either. */
function judge({ audits, runs, tests, changedFile, files: folder }: Saved, acceptsRisks = false) {
  const points = new Map(
    pointIds.map((id) => [
      id,
      {
        checks: checks[id] ?? [],
        scenarios: [],
        maxAgeMs: 7 * dayMs,
        answer: { ...answer, acceptsRisks },
      },
    ]),
  );
  return judgeChecklist(
    { file: '', service: 'wallet', lock: { system: 'redis-sentinel', target }, points },
    evidenceOf({
      audits,
      results: [...runs.map((one) => resultOfRun(one)), ...tests.map(resultOfTest)],
      files: folder.map((one) => fileOf(...one)),
      changeSince: ({ files }) =>
        changedFile in files ? { known: true, text: 'changed' } : undefined,
      nowMs: Date.parse(daysLater(1)),
    }),
  );
}

const pick = <T>(items: readonly T[], seed: number) => items[seed % items.length];
const set = (part: object | undefined, changes: object) => Object.assign(part ?? {}, changes);
const reportOf = ({ runs, tests }: Saved, seed: number) => pick([...runs, ...tests], seed);
const mainOf = ({ runs }: Saved, seed: number) =>
  pick(
    runs.flatMap(({ cells }) => cells.filter(({ main }) => main?.faults.length)),
    seed,
  )?.main;
const setCells = ({ runs }: Saved, changes: Partial<CellReport>) =>
  runs.flatMap(({ cells }) => cells).map((cell) => set(cell, changes));
const setTrials = ({ tests }: Saved, changes: object) =>
  tests.flatMap(({ trials }) => trials).map((trial) => set(trial, changes));
const required = ['pause', 'lose-primary'];
const elsewhere = 'redis+sentinel://other.example.com:26379/main';

// A result without a fingerprint is a risk of its own.
set(original.runs[0]?.sources?.['wallet'], { tree: 'digest' });
set(original.tests[0]?.origin?.source, { tree: 'digest' });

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

test.each(Object.keys(damages))(
  'no clean pass is left if you %s, alone or with other damage',
  (name) => {
    const others = fc.subarray(Object.keys(damages), { maxLength: 1 });
    const property = fc.property(fc.nat(), others, (seed, more) => {
      const saved = structuredClone(original);
      for (const one of [name, ...more]) {
        damages[one]?.(saved, seed);
        expect(judge(saved)).not.toMatchObject({ verdict: 'passed', risks: [] });
      }
    });
    fc.assert(property, { numRuns: 20 });
  },
);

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

test.each([
  ['etcd', 'passed', 0],
  ['redis', 'passed', 1],
])('a file for %s that never ran leaves it %s with %i risks', (kind, verdict, count) => {
  const report = judge({ ...original, files: [...original.files, ['mail', 'mail', [kind]]] });
  expect([report.verdict, report.risks.length]).toEqual([verdict, count]);
  expect(report.untestedFiles).toMatchObject([{ file: 'mail' }]);
  expect(decisionSpan(report).text).toContain('not tested: mail');
});

test('a signature does not excuse two files with one name', () => {
  const files: Saved['files'] = [...original.files, ['wallet', 'refund.yaml']];
  expect(judge({ ...original, files }).verdict).toBe('unanswered');
});

test.each([
  [{ id: 'R09', severity: 'high' }, 'failed'],
  [{ id: 'S04', severity: 'high' }, 'failed'],
  [{ id: 'R12', severity: 'med' }, 'failed'],
  [{ id: 'R08', severity: 'low' }, 'passed'],
  [{ id: 'R16', severity: 'high' }, 'passed'],
  [{ id: 'R21', severity: 'med' }, 'passed'],
  [{ id: 'R09', severity: 'high', state: 'waived' }, 'passed'],
] as const)('the failed check %j, which no point lists, leaves it %s', (check, verdict) => {
  const failed = { state: 'fail', text: 'found', ...check } as const;
  const audits = original.audits.map((one) => ({ ...one, checks: [...one.checks, failed] }));
  const report = judge({ ...original, audits }, true);
  expect(report.verdict).toBe(verdict);
  if (verdict === 'passed') expect(report.risks).toEqual([expect.stringContaining(check.id)]);
});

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

test('the table of invariants has the data of a violation', () => {
  const failed = structuredClone(original);
  set(mainOf(failed, 0)?.invariants[0], { verdict: 'violated', rows: [{ paid: '200' }] });
  const findings = judge(failed).coverage.flatMap(({ finding }) => finding ?? []);
  expect(findings).toEqual([expect.stringContaining('paid = 200')]);
});

test('with statements alone, a signature does not hide that the program was not run', () => {
  const report = judge({ ...original, tests: [], files: [['wallet']] });
  expect(report).toMatchObject({
    verdict: 'passed',
    isProgramUntested: true,
    risks: [expect.any(String)],
    acceptedRisks: [],
  });
});

test.each([true, false])(
  'an answer with acceptsRisks: %s decides on the risks of its point',
  (accepts) => {
    const { risks, acceptedRisks, points } = judge(
      { ...original, tests: [], files: [['wallet']] },
      accepts,
    );
    expect([acceptedRisks, points.at(-1)?.areRisksAccepted]).toEqual([
      accepts ? risks : [],
      accepts,
    ]);
  },
);

test('an audit, a run and a test on one cluster name it once, with each version', () => {
  expect(judge(original).servers).toEqual([`${target} (Redis 7.0.15, PostgreSQL 15.18)`]);
});
