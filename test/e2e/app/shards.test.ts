/** One sharded test of a real program, merged by `report` and used by `checklist`. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { stringify } from 'yaml';
import { readMergedRuns } from '../../../src/chaos/shards/saved.ts';
import type { TrialShard } from '../../../src/chaos/shards/trials.ts';
import type { AppReport, Finding } from '../../../src/chaos/model/app-report.ts';
import { mergeShards } from '../../../src/chaos/shards/merge.ts';
import { fencepost } from '../../helpers/fencepost.ts';
import { mailer } from '../../helpers/app-harness.ts';
import { codeSources } from '../../helpers/checklist.ts';
import { resultOfTest } from '../../../src/chaos/result/of-test.ts';
import type { PointId } from '../../../src/locks/model/audit/point-ids.ts';
import { partial } from '../../helpers/partial.ts';

const folder = mkdtempSync(join(tmpdir(), 'fencepost-shards-'));
const mergeTrialShards = (all: readonly TrialShard[]): AppReport => mergeShards(all) as AppReport;
let shards: [TrialShard, TrialShard, TrialShard];
let merged: AppReport;

async function runShard(index: number) {
  const args = [
    '--lab',
    '--shard',
    `${index}/3`,
    '--out',
    join(folder, `job-${index}`),
    '-o',
    'json',
  ];
  const { code, stdout, stderr } = await fencepost(['test', join(folder, 'app.yaml'), ...args], {
    XDG_STATE_HOME: join(folder, `state-${index}`),
  });
  expect(code, stdout + stderr).toBe(0);
  return JSON.parse(stdout) as TrialShard;
}

beforeAll(async () => {
  writeFileSync(join(folder, 'app.yaml'), stringify(mailer('', { env: { LEASE_MS: '4000' } })));
  shards = await Promise.all([runShard(1), runShard(2), runShard(3)]);
  merged = mergeTrialShards(shards);
});
afterAll(() => {
  rmSync(folder, { recursive: true });
});

const states = (id: PointId, ...tests: AppReport[]) =>
  codeSources(id, { results: tests.map(resultOfTest) }).map(({ state }) => state);

test('the two points, their real pauses and four pairs run once each, although a shard is empty', async () => {
  expect(shards.map(({ outcome }) => outcome)).toContain('empty');
  const { code, stdout } = await fencepost(['report', folder, '-o', 'json']);
  const ids = (JSON.parse(stdout) as AppReport).trials.map(({ id }) => id);
  expect([code, ids.length, new Set(ids).size]).toEqual([0, 8, 8]);
});

test('a missing shard is inconclusive in the report and in the checklist', async () => {
  const { code, stdout } = await fencepost([
    'report',
    join(folder, 'job-1'),
    join(folder, 'job-3'),
    '-o',
    'junit',
  ]);
  expect(code).toBe(3);
  expect(stdout).toContain('<error message="shard 2/3 is missing"');
  for (const job of ['job-1', 'job-2', 'job-3'])
    expect(states('owner', ...(readMergedRuns(join(folder, job)) as AppReport[]))).toEqual([
      'missing',
    ]);
});

test('a duplicate, other inputs, or a trial that no shard ran is inconclusive', () => {
  const [first, ...rest] = shards;
  const changed = (change: object) =>
    mergeTrialShards([...rest, { ...first, shard: { ...first.shard, ...change } }]);
  expect(mergeTrialShards([first, ...shards])).toMatchObject({
    exitCode: 3,
    problems: [{ code: 'shard-duplicated' }],
  });
  for (const change of [{ fingerprint: 'other' }, { planned: ['pause:db:3fa2c1'] }])
    expect(changed(change)).toMatchObject({
      exitCode: 3,
      problems: [{ code: 'shard-mismatched' }],
    });
});

test('shards that are all empty do not pass', () => {
  const empty = shards.map((one) => ({ ...one, trials: [], shard: { ...one.shard, planned: [] } }));
  expect(mergeTrialShards(partial<typeof shards>(empty))).toMatchObject({
    exitCode: 3,
    problems: [{ code: 'no-work' }],
  });
});

test('the checklist credits only what the trials tested', () => {
  expect(states('owner', merged)).toEqual(['ok']);
  expect(states('fence-checked', merged)).toEqual(['ok']);
  expect(states('fault-tests', merged)).toEqual(['ok', 'missing']);
  expect(states('idempotence', merged)).toEqual([]);
  expect(
    states('owner', { ...merged, trials: merged.trials.filter(({ pair }) => pair === undefined) }),
  ).toEqual(['unknown']);
  expect(
    states('fence-checked', {
      ...merged,
      verdicts: merged.verdicts.filter(({ builtIn }) => builtIn),
    }),
  ).toEqual(['idle', 'missing']);
  expect(states('fence-checked', { ...merged, trials: merged.trials.slice(1) })).toEqual([
    'missing',
  ]);
  expect(states('owner', { ...merged, startedAt: '2020-01-01T00:00:00Z' })).toEqual(['stale']);
  expect(states('owner', { ...merged, origin: { example: true } })).toEqual([]);
});

test.each([
  ['different-locks', 'contradicted', 'unknown'],
  ['no-lock', 'unknown', 'contradicted'],
  [undefined, 'ok', 'ok'],
] as const)(
  'an overlap with the cause %s makes scope %s and writers %s',
  (code, scope, writers) => {
    const finding = {
      steps: [] as Finding['steps'],
      fault: 'overlap',
      invariant: 'sum',
      kind: 'sql',
      confirmed: true,
    } as Finding;
    const findings = code === undefined ? [] : [{ ...finding, cause: { code, text: '' } }];
    const outcome = code === undefined ? 'passed' : 'violated';
    const overlap: AppReport = {
      ...merged,
      ...{
        faults: ['overlap'],
        progress: { ...merged.progress, parts: [], namedFaults: [], expectedTrials: [] },
        planned: [],
        findings,
        origin: { example: false, distinctB: true },
      },
      trials: merged.trials.map((one) => ({
        ...one,
        fault: 'overlap',
        outcome,
        violations: findings,
      })),
    };
    expect([...states('scope', overlap), ...states('writers', overlap)]).toEqual([scope, writers]);
    expect(states('scope', { ...overlap, origin: { example: false } })).not.toEqual(['ok']);
  },
);

test('the checklist shows an accepted risk with its reason', () => {
  const finding = {
    steps: [] as Finding['steps'],
    fault: 'pause',
    invariant: 'one-mail',
    kind: 'sql',
    confirmed: true,
  } as Finding;
  const accepted = {
    ...merged,
    findings: [{ ...finding, tolerated: 'a second mail is harmless' }],
  };
  expect(codeSources('fence-checked', { results: [resultOfTest(accepted)] })).toMatchObject([
    { state: 'tolerated', text: expect.stringContaining('a second mail is harmless') as string },
  ]);
});

test('a violation outranks a missing shard, and only a complete test clears it', () => {
  const finding = {
    steps: [] as Finding['steps'],
    fault: 'pause',
    invariant: 'one-mail',
    kind: 'at-most-once',
    confirmed: true,
  } as Finding;
  const failed = mergeTrialShards([
    { ...shards[0], startedAt: '2020-01-01T00:00:00Z', findings: [finding] },
  ]);
  const replay = { ...merged, origin: { example: false, only: 'pause:mail:3fa2c1' } };
  expect(failed.exitCode).toBe(1);
  expect(states('fence-checked', failed, replay)).toEqual(['contradicted']);
  expect(states('fence-checked', failed, merged)).toEqual(['ok']);
  const late = { ...shards[1], startedAt: new Date().toISOString(), findings: [finding] };
  const around = mergeTrialShards([{ ...shards[0], startedAt: failed.startedAt }, late]);
  expect(states('fence-checked', merged, around)).toEqual(['contradicted']);
});
