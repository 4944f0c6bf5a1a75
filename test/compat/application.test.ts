/** The application files and trial IDs of earlier releases keep working. */
import { symlinkSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { afterAll, expect, test } from 'vitest';
import type { AppReport } from '../../src/chaos/model/app-report.ts';
import { Workspace } from './workspace.ts';

const workspace = new Workspace(['application']);
afterAll(() => workspace.close());
symlinkSync(
  fileURLToPath(new URL('../../node_modules', import.meta.url)),
  `${workspace.folder}/node_modules`,
);

const savedRun = (name: string): AppReport =>
  JSON.parse(workspace.read(`runs/${name}/run.json`)) as AppReport;

test.each([
  ['violated', { trial: 'pause:mail:12eb5a', invariant: 'one-mail', confirmed: true }],
  ['core-program', { invariant: 'one-mail' }],
  [
    'renewal',
    { trial: 'slow-holder:mail:12eb5a', invariant: 'lock-renewed', cause: { code: 'not-renewed' } },
  ],
])('the replay command in runs/%s reproduces its violation', async (name, expected) => {
  const command = savedRun(name).findings[0]?.replay.replace(/^fencepost /, '') ?? '';
  const { findings } = await workspace.json<AppReport>(command, 1);
  expect(findings.find(({ invariant }) => invariant === expected.invariant)).toMatchObject(
    expected,
  );
});

test('the trial IDs of a saved run are accepted', async () => {
  const ids = savedRun('shop').trials.map(({ id }) => id);
  const { trials, findings } = await workspace.json<AppReport>(
    `test shop/shop.yaml --lab --only ${ids.join()}`,
    1,
  );
  expect(new Set(trials.map(({ id }) => id))).toEqual(new Set(ids));
  expect(findings.map(({ invariant }) => invariant)).toContain('as-if-alone');
});

test('a tolerated violation does not fail the test', async () => {
  expect(await workspace.json('test tolerated.yaml --lab --only error:lock:700b5a')).toMatchObject({
    outcome: 'passed',
    findings: [{ invariant: 'one-mail' }],
  });
});

test('the other keys of an application file are valid', async () => {
  expect(await workspace.json('test shop/other-keys.yaml --dry-run')).toMatchObject({
    name: 'other-keys',
    faults: ['error'],
    invariants: expect.arrayContaining(['as-if-alone', 'one-sale']) as unknown,
  });
});

test('a checklist of 0.3.0 opens, and a saved test does not answer all its points', async () => {
  expect(await workspace.json('checklist shop/checklist.yaml --runs runs/shop', 3)).toMatchObject({
    verdict: 'unanswered',
  });
});
