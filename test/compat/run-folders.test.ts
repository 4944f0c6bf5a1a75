/** The run folders of every release open with all their values, and their plans can be replayed. */
import { readdirSync } from 'node:fs';
import { dirname } from 'node:path';
import { afterAll, describe, expect, test } from 'vitest';
import type { AppReport } from '../../src/chaos/model/app-report.ts';
import type { RunReport } from '../../src/chaos/model/run-report.ts';
import type { StoredTestReport } from '../../src/chaos/store/migrate-test-report.ts';
import { Workspace } from './workspace.ts';

const workspace = new Workspace(['generated', 'application', 'core', 'statements']);
afterAll(() => workspace.close());

/** Leaves out `timeline`, which repeated `steps`, and `scriptOnly`, which has its own test. */
const readJson = (file: string): unknown =>
  JSON.parse(workspace.read(file), (key, value: unknown) =>
    ['timeline', 'scriptOnly'].includes(key) ? undefined : value,
  );
const reports = readdirSync(workspace.folder, { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('/run.json'))
  .map((file) => ({
    folder: dirname(file),
    stored: readJson(file) as StoredTestReport & { seal?: object },
  }));

describe.each(reports.filter(({ stored }) => stored.shard === undefined))(
  '$folder',
  ({ folder, stored }) => {
    test('keeps every stored value', async () => {
      const { notCovered, findings, ...same } = stored;
      delete same.seal;
      const shown = await workspace.json<AppReport>(`report ${folder}`);
      expect(shown).toMatchObject(same);
      if (notCovered === undefined) return;
      expect(shown.gaps.map(({ text }) => text)).toEqual(notCovered);
      expect(shown.findings).toMatchObject(
        findings.map(({ interleaving: _sentences, ...rest }) => rest),
      );
    });

    test.each(['table', 'md', 'html', 'junit'])('is shown as %s', async (format) => {
      const { code, stdout } = await workspace.run(`report ${folder} -o ${format}`);
      expect(code).toBe(0);
      if (format === 'junit') expect(stdout.includes('<failure')).toBe(stored.exitCode === 1);
      else expect(stdout).toMatch(stored.exitCode === 0 ? /passed/i : /failed|violat/i);
    });
  },
);

test('the sentences of a schedule of 0.1.0 become steps', async () => {
  const { findings } = await workspace.json<AppReport>('report runs/violated');
  expect(findings[0]?.steps.slice(2, 5)).toEqual([
    { instance: 'A', text: 'was paused before POST /send' },
    { instance: 'A', text: 'lost the lock: its lease expired' },
    { instance: 'B', text: 'acquired busy:42' },
  ]);
  expect(findings[0]?.steps).toHaveLength(13);
});

test('the timeline of 0.1.0 becomes events', async () => {
  const { cells } = await workspace.json<RunReport>('report runs/built-in');
  const { steps = [], events = [] } = cells[0]?.main ?? {};
  expect(events).not.toEqual([]);
  expect(events.map(({ text }) => text)).toEqual(steps.map(({ text }) => text));
});

test('the twin fields of 0.10.0 leave one field each', async () => {
  const shown = await workspace.json<AppReport>('report runs/replayed');
  expect(shown).not.toHaveProperty('notCovered');
  expect(shown.findings[0]).not.toHaveProperty('interleaving');
  expect(shown.findings[0]?.steps).toContainEqual(
    expect.objectContaining({ instance: 'B', text: 'acquired busy:42' }),
  );
});

test('the situations of which 0.11.0 ran only the script are limited', async () => {
  const { progress } = await workspace.json<AppReport>('report runs/core-program');
  expect(progress.limitedFaults).toEqual(['pause', 'lose-replica', 'lose-primary']);
});

test('a core run of 0.10.0 shows that its servers have a leader', async () => {
  const { cells } = await workspace.json<RunReport>('report runs/etcd');
  expect(cells.map(({ hasLeader }) => hasLeader)).toEqual([true, true, true]);
  expect((await workspace.run('report runs/etcd -o table')).stdout).toContain('leader loss');
});

test.each([
  ['runs/shards', 0, 'passed', 18],
  ['runs/tolerated', 1, 'violated', 4],
  ['runs/worker-shards', 3, 'inconclusive', 7],
])('the shards in %s are merged with exit %i', async (folder, code, outcome, trialCount) => {
  const merged = await workspace.json<AppReport>(`report ${folder}`, code);
  expect([merged.outcome, merged.trials.length]).toEqual([outcome, trialCount]);
});

test.each([
  'runs/built-in/plan.json',
  'runs/core/plan.json',
  'runs/etcd/plan.json',
  'runs/four-scenarios/plan.json',
  'runs/wallet/plan.json',
  'shard-plan.json',
])('%s keeps its hash', async (file) => {
  const { hash, seed } = readJson(file) as { hash: string; seed: string };
  expect(await workspace.json(`run --plan ${file} --lab --dry-run`)).toMatchObject({
    hash,
    seed,
  });
});

test('a history of a core run is checked again', async () => {
  expect(
    await workspace.json('check runs/core/paused-holder-resumes-redis/history.jsonl'),
  ).toMatchObject({ histories: [{ verdict: 'held' }] });
});
